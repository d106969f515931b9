/** Links to the form that edits or creates a handler, or to the script of an inline handler. */

import { shortTopic } from "../alerts/alert.ts";
import { linkTo } from "../components/route.ts";

export function editLink(topic: string, id = ""): string {
  const task = shortTopic(topic);
  return task === topic ? linkTo("handlers", { topic, id }) : linkTo("editor", { id: task });
}
