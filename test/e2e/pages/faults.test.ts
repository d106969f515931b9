/**
 * Tests the UI against a three-member cluster under faults: bad responses, a failed member,
 * concurrent edits, a background tab and an expired session.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser, Page } from "playwright-core";
import { browserMissing, openBrowser } from "#scripts/lab/browser.ts";
import { addAdmin } from "#scripts/lab/lab.ts";
import { anonymousFetch } from "#scripts/lab/operator.ts";
import { until } from "#test/support/until.ts";
import { getJson, TestCluster } from "../../../scripts/lab/cluster-lab.ts";

const missing = browserMissing();
const HOUR_MS = 3_600_000;
const WITH_USERS = ["env", "KAPACITOR_HTTP_AUTH_ENABLED=true", "KAPACITOR_AUTH_ENABLED=true"];

type Fault = "hangs" | "breaks off" | "comes late";

/** A proxy between the browser and a member that can inject faults. */
class FaultyProxy {
  target = "";
  fault: Fault | undefined;
  /** Faults apply only to requests whose URL contains this string. */
  where = "";
  /** By default, the proxy adds the operator token. */
  isAnonymous = false;
  readonly #server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    idleTimeout: 0,
    fetch: (request) => this.#forward(request),
  });

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}`;
  }

  close(): Promise<void> {
    return this.#server.stop(true);
  }

  async #forward(request: Request): Promise<Response> {
    const { pathname, search } = new URL(request.url);
    const { method, headers } = request;
    headers.delete("accept-encoding");
    const body = method === "GET" ? {} : { body: await request.text() };
    const isAffected = pathname.startsWith("/kapacitor") && request.url.includes(this.where);
    const fault = isAffected ? this.fault : undefined;
    if (fault === "hangs") return new Promise<never>(() => {});
    if (fault === "comes late") await Bun.sleep(3000);
    try {
      const whole = { method, headers, ...body, decompress: false };
      const send = this.isAnonymous ? anonymousFetch : fetch;
      const answer = await send(`${this.target}${pathname}${search}`, whole);
      return fault === "breaks off" ? broken(answer) : answer;
    } catch {
      return new Response("no member answers", { status: 502 });
    }
  }
}

/** Truncates the response body without signalling an error. */
async function broken(answer: Response): Promise<Response> {
  const text = await answer.text();
  return new Response(text.slice(0, text.length / 2));
}

describe.skipIf(missing !== undefined)(`the UI under faults ${missing ?? ""}`, () => {
  let cluster: TestCluster;
  let browser: Browser;
  const proxy = new FaultyProxy();
  let second = 0;

  const raise = (host: string, level: "OK" | "CRITICAL", members = cluster.members) =>
    cluster.write(
      `m,host=${host} v=${level === "OK" ? 0 : 3} ${1_800_000_000 + ++second}000000000\n`,
      members,
    );
  const row = (page: Page, host: string) => page.getByRole("link", { name: `${host} is CRITICAL` });
  const api = async (place: number, method: string, path: string, body: object) => {
    const url = `${cluster.at(place).process.url}/kapacitor/v1${path}`;
    const answer = await fetch(url, { method, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
  };

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([TestCluster.open(), openBrowser()]);
    proxy.target = cluster.at(0).process.url;
    await raise("db0", "CRITICAL");
  });
  afterAll(() => Promise.all([browser?.close(), cluster?.close(), proxy.close()]));

  test("the page warns about stale data and recovers when responses hang or are truncated", async () => {
    const page = await browser.newPage();
    await page.goto(`${proxy.url}/#alerts?by=-`);
    await row(page, "db0").waitFor();
    const faults: readonly (readonly [Fault, says: RegExp])[] = [
      ["hangs", /This data is \d+ s old|Kapacitor is not responding/],
      ["breaks off", /Kapacitor is not responding/],
    ];
    for (const [fault, says] of faults) {
      proxy.fault = fault;
      await raise(fault.replace(" ", "_"), "CRITICAL");
      await page.locator(".disconnected", { hasText: says }).waitFor();
      await row(page, "db0").waitFor();
      proxy.fault = undefined;
      await row(page, fault.replace(" ", "_")).waitFor();
      await page.locator(".disconnected").waitFor({ state: "detached" });
    }
    proxy.fault = "comes late";
    await raise("late", "CRITICAL");
    await row(page, "late").waitFor();
    proxy.fault = undefined;
    await page.close();
  });

  test("concurrent edits of a task show a diff, and the user chooses a version", async () => {
    const dbrps = [{ db: "telegraf", rp: "autogen" }];
    const script = "stream|from().measurement('x')";
    await api(0, "POST", "/tasks", { id: "both", type: "stream", cluster: true, dbrps, script });
    const page = await browser.newPage();
    await page.goto(`${proxy.url}/#editor?id=both`);
    const write = async (text: string): Promise<void> => {
      await page.getByRole("textbox", { name: "Script" }).click();
      await page.keyboard.press("Control+a");
      await page.keyboard.press("Backspace");
      await page.keyboard.insertText(text);
    };
    await page.getByText("measurement").waitFor();
    // Block polling, so that the page does not see the other user's change.
    [proxy.fault, proxy.where] = ["hangs", "script-format=raw"];
    await write(`// mine\n${script}`);
    await api(0, "PATCH", "/tasks/both", { script: `// theirs\n${script}` });
    await page.getByRole("button", { name: "Save", exact: true }).click();
    [proxy.fault, proxy.where] = [undefined, ""];
    await page.getByRole("button", { name: "Save changes" }).click();
    const other = page.getByRole("alert", { name: "Edit conflict" });
    await other.getByText("- // theirs").waitFor();
    await other.getByText("+ // mine").waitFor();
    const stored = async () =>
      ((await getJson(cluster.at(0).process, "tasks/both")) as { readonly script: string }).script;
    expect(await stored()).toContain("theirs");
    await page.getByRole("button", { name: "Keep my changes" }).click();
    await page.getByRole("button", { name: "Save changes" }).click();
    await until("it is saved", async () => (await stored()).includes("mine"));
    await page.close();
  });

  test("a background tab keeps its count up to date, and refreshes when it is shown", async () => {
    const page = await browser.newPage();
    await page.clock.install();
    await page.goto(`${proxy.url}/#alerts?by=-`);
    await row(page, "db0").waitFor();
    const hide = (isHidden: boolean) =>
      page.evaluate(`Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));`);
    await hide(true);
    const counted = async () => Number(/^\((\d+)\) /.exec(await titleOf(page))?.[1] ?? 0);
    await until("the title counts", async () => (await counted()) > 0);
    const before = await counted();
    await raise("db0", "OK");
    await raise("night1", "CRITICAL");
    await raise("night2", "CRITICAL");
    await page.clock.fastForward(HOUR_MS);
    await until("the title counts the new ones", async () => {
      await page.clock.runFor(1000);
      return (await counted()) === before + 1;
    });
    await hide(false);
    await row(page, "night2").waitFor();
    await page.getByRole("heading", { name: /^Resolved/ }).waitFor();
    await page.close();
  });

  test("when a member fails, the next one shows the same alerts and names the failed member", async () => {
    const page = await browser.newPage();
    await page.goto(`${proxy.url}/#alerts?q=night1`);
    await row(page, "night1").waitFor();
    await cluster.at(0).process.kill("SIGKILL");
    await page.getByText("Kapacitor is not responding").waitFor();
    expect(await row(page, "night1").count()).toBe(1);
    proxy.target = cluster.at(1).process.url;
    await page.getByText("Kapacitor is not responding").waitFor({ state: "detached" });
    await page.getByRole("link", { name: /^127.0.0.1:\d+ / }).waitFor();
    await raise("night1", "OK", cluster.members.slice(1));
    await page.getByRole("heading", { name: /^Resolved/ }).waitFor();
    await page.close();
  });

  test("signing in after the session expires returns to the same page", async () => {
    const { process } = cluster.at(2);
    await process.kill();
    process.launch = WITH_USERS;
    await process.start();
    addAdmin(process.url, "ann", "long-secret");
    proxy.target = process.url;
    proxy.isAnonymous = true;
    const page = await browser.newPage();
    const signIn = async (): Promise<void> => {
      await page.getByLabel("Username").fill("ann");
      await page.getByLabel("Password").fill("long-secret");
      await page.getByRole("button", { name: "Sign in" }).click();
    };
    // Open the URL that a notification links to.
    await page.goto(`${proxy.url}/#event?topic=t&id=night2`);
    await signIn();
    await page.getByRole("heading", { name: "night2 is CRITICAL" }).waitFor();
    await page.context().clearCookies();
    await page.getByText("Your session has expired").waitFor();
    await signIn();
    await page.getByRole("heading", { name: "night2 is CRITICAL" }).waitFor();
    await page.getByRole("button", { name: "Silence" }).click();
    expect(await page.locator(".silence .go code").textContent()).toContain("-user ann");
    await page.close();
  });
});

async function titleOf(page: Page): Promise<string> {
  return String(await page.evaluate("document.title"));
}
