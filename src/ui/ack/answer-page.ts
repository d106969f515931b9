/**
 * The script of the server-rendered acknowledgement page (`src/http/ack/`). It shows times in the
 * reader's time zone and retries form submissions on a bad connection. The forms also work without
 * it.
 *
 * The function is serialized into the page, so it must not reference anything outside itself.
 */

export function answerPage(): void {
  const [RETRY_S, PATIENCE_MS, ANSWER_MS] = [3, 1_500, 10_000];
  let isSending = false;

  const inOwnTime = (): void => {
    const today = new Date().toDateString();
    for (const time of document.querySelectorAll("time")) {
      const at = new Date(time.dateTime);
      const hour = at.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
      const { word } = time.dataset;
      const day = at.toLocaleDateString("en-GB", { weekday: "long" });
      if (at.toDateString() === today) time.textContent = word ? `at ${hour}` : hour;
      else time.textContent = word ? `on ${day} at ${hour}` : `${day}, ${hour}`;
    }
  };

  /** Returns false if the HTML is not an acknowledgement page, such as a proxy's error page. */
  const show = (html: string): boolean => {
    const page = new DOMParser().parseFromString(html, "text/html");
    const main = page.querySelector("main.take");
    if (main === null) return false;
    document.querySelector("main")?.replaceWith(main);
    document.title = page.title;
    inOwnTime();
    return true;
  };

  const ask = async (body?: URLSearchParams): Promise<boolean> => {
    const how = body === undefined ? {} : { method: "POST", body };
    try {
      const answer = await fetch("", { ...how, signal: AbortSignal.timeout(ANSWER_MS) });
      return answer.status < 500 && show(await answer.text());
    } catch {
      return false;
    }
  };

  const showWaiting = (): void => {
    const waiting = document.querySelector<HTMLTemplateElement>("#waiting");
    const footer = document.querySelector("footer");
    if (waiting === null || footer?.querySelector("[data-again]") !== null) return;
    footer.replaceChildren(waiting.content.cloneNode(true));
    inOwnTime();
  };

  /** Resolves after the retry delay, or when the user presses the retry button. */
  const pause = (): Promise<void> =>
    new Promise((done) => {
      let left = RETRY_S;
      const next = document.querySelector("[data-next]");
      const tick = (): void => {
        if (next !== null) next.textContent = left > 0 ? `Retrying in ${left} s.` : "";
        if (left-- > 0) return;
        clearInterval(timer);
        done();
      };
      const timer = setInterval(tick, 1_000);
      tick();
      document.querySelector("[data-again]")?.addEventListener("click", () => {
        left = 0;
        tick();
      });
    });

  const send = async (body: URLSearchParams): Promise<void> => {
    isSending = true;
    const patience = setTimeout(showWaiting, PATIENCE_MS);
    while (!(await ask(body))) {
      showWaiting();
      await pause();
    }
    clearTimeout(patience);
    isSending = false;
    document.querySelector<HTMLElement>("[data-answer]")?.focus();
  };

  document.addEventListener("submit", (event) => {
    event.preventDefault();
    if (isSending || !(event.target instanceof HTMLFormElement)) return;
    const said = new FormData(event.target, event.submitter);
    const words = [...said].map(([name, value]): [string, string] => [name, String(value)]);
    void send(new URLSearchParams(words));
  });
  document.addEventListener("click", ({ target }) => {
    const names = document.querySelector<HTMLElement>("#hand");
    if (!(target instanceof HTMLElement) || !target.matches("[data-hand]") || names === null)
      return;
    names.hidden = !names.hidden;
    target.setAttribute("aria-expanded", String(!names.hidden));
    names.querySelector("button")?.focus();
  });
  // The page is stale after the phone was locked, so reload it.
  document.addEventListener("visibilitychange", () => {
    const isTyping = document.activeElement instanceof HTMLInputElement;
    if (!document.hidden && !isSending && !isTyping) void ask();
  });
  inOwnTime();
}
