/** The address at which a handler is changed, or made for a topic that has none: its page, or the script that contains it. */

import { shortTopic } from "../alerts/alert.ts";
import { linkTo } from "../components/route.ts";

export function mendLink(topic: string, id = ""): string {
  const task = shortTopic(topic);
  return task === topic ? linkTo("handlers", { topic, id }) : linkTo("editor", { id: task });
}
