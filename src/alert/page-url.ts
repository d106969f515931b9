/**
 * Addresses of the web pages for people who read a message: `[http] public-url` leads to them. The pages give themselves the
 * same ones (`ui/components/route.ts`).
 *
 * The URL is added when a notification is sent, because one event can be in several topics.
 */

/** The page of one alert; empty without a public address. */
export function alertAddress(publicUrl: string, topic: string, id: string): string {
  return addressOf(publicUrl, "event", { topic, id });
}

/** The list of a topic's alerts; empty without a public address. */
export function topicAddress(publicUrl: string, topic: string): string {
  const value = /[\s"]/.test(topic) ? `"${topic.replaceAll('"', "")}"` : topic;
  return addressOf(publicUrl, "alerts", { q: `topic=${value}` });
}

/** The page of rotas; empty without a public address. */
export function oncallAddress(publicUrl: string): string {
  return publicUrl === "" ? "" : `${publicUrl.replace(/\/*$/, "/")}#oncall`;
}

function addressOf(
  publicUrl: string,
  page: string,
  query: Readonly<Record<string, string>>,
): string {
  if (publicUrl === "") return "";
  // Chats take these for markup.
  const words = String(new URLSearchParams(query)).replaceAll("_", "%5F").replaceAll("*", "%2A");
  return `${publicUrl.replace(/\/*$/, "/")}#${page}?${words}`;
}
