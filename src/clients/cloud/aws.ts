/** Calls of Amazon's query APIs, signed; answers are read as XML. */

import { parseXml, XmlElement } from "@rgrove/parse-xml";
import { RequestSigner } from "aws4";
import { formatTime } from "#lib/time.ts";
import type { AwsCredentials } from "./aws-credentials.ts";
import { awsUrl } from "./aws-url.ts";
import { type Asking, askCloud, CloudRefusal } from "./request.ts";

export interface AwsAccess {
  readonly region: string;
  /** Of all services; "" = Amazon's own. */
  readonly endpoint: string;
  readonly credentials: AwsCredentials;
}

/** Number of the API that a service speaks. */
const VERSIONS = { ec2: "2016-11-15", autoscaling: "2011-01-01" } as const;

export class AwsApi {
  readonly #access: AwsAccess;

  constructor(access: AwsAccess) {
    this.#access = access;
  }

  /** The answer's root. Rejects with the service's own code and message. */
  async call(
    service: keyof typeof VERSIONS,
    parameters: Readonly<Record<string, string>>,
    asking: Asking,
  ): Promise<XmlElement> {
    const { region, endpoint, credentials } = this.#access;
    const url = new URL(endpoint || awsUrl(service, region));
    const path = url.pathname.endsWith("/") ? url.pathname : `${url.pathname}/`;
    const body = new URLSearchParams({ Version: VERSIONS[service], ...parameters }).toString();
    const held = await credentials.get(asking);
    const signer = new RequestSigner(
      {
        service,
        region,
        host: url.host,
        path,
        method: "POST",
        body,
        headers: { "Content-Type": "application/x-www-form-urlencoded; charset=utf-8" },
      },
      held,
    );
    const seconds = Math.trunc(asking.clock.now().ms / 1000);
    signer.datetime = formatTime(seconds * 1000, 0).replace(/[:-]/g, "");
    const { headers = {} } = signer.sign();
    const sent = Object.entries(headers).flatMap(([name, value]) =>
      /^(host|content-length)$/i.test(name) ? [] : [[name, String(value)] as const],
    );
    const request = { server: url.origin, path, method: "POST", body } as const;
    try {
      const answer = await askCloud({ ...request, headers: Object.fromEntries(sent) }, asking);
      return rootOf(answer.text);
    } catch (error) {
      throw error instanceof CloudRefusal ? toldBy(service, error) : error;
    }
  }
}

function rootOf(text: string): XmlElement {
  const { root } = parseXml(text);
  if (root === null) throw new Error("the answer is no XML");
  return root;
}

/** `Code` and `Message` stand in the middle of an error's XML. */
function toldBy(service: string, error: CloudRefusal): Error {
  const inside = (tag: string): string => error.body.split(`<${tag}>`)[1]?.split("<")[0] ?? "";
  const [code, message] = [inside("Code"), inside("Message")];
  return code === "" ? error : new Error(`${service}: ${code}: ${message}`);
}

/** Elements below an element, found by the names on the way. */
export function xmlAt(element: XmlElement, ...path: readonly string[]): readonly XmlElement[] {
  return path.reduce<readonly XmlElement[]>(
    (found, name) =>
      found.flatMap(({ children }) =>
        children.filter(
          (child): child is XmlElement => child instanceof XmlElement && child.name === name,
        ),
      ),
    [element],
  );
}

/** The text of the first element there; "" when there is none. */
export function xmlTextAt(element: XmlElement, ...path: readonly string[]): string {
  return xmlAt(element, ...path)[0]?.text ?? "";
}
