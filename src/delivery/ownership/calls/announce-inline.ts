/**
 * `announce-inline`: one page of changes to the inline topics that the caller runs, each with a
 * fingerprint of its handlers.
 */

import { WireError } from "#cluster/ports.ts";
import {
  defineCall,
  wireCount,
  wireFlag,
  wireList,
  wireRecord,
  wireText,
} from "#cluster/rpc/define-call.ts";
import type { Announcement, AnnouncementResponse } from "../owners/announcements.ts";

/** Sanity limit, far above the size of a real page. */
const TOPICS_MAX = 100_000;

export const announceInline = defineCall<Announcement, AnnouncementResponse>({
  number: 9,
  name: "announce-inline",
  parseRequest(input) {
    const raw = wireRecord(input, "announcement");
    const { after } = raw;
    return {
      boot: wireText(raw["boot"], "boot"),
      after: after === -1 ? -1 : wireCount(after, "after"),
      upTo: wireCount(raw["upTo"], "upTo"),
      topics: wireList(raw["topics"], "topics", TOPICS_MAX).map((item) => {
        const [topic, fingerprint, ...rest] = wireList(item, "topic", 2);
        if (rest.length > 0) throw new WireError("topic: two parts expected");
        return [wireText(topic, "topic"), wireText(fingerprint, "fingerprint")] as const;
      }),
    };
  },
  parseAnswer(input) {
    const raw = wireRecord(input, "announcement");
    return { taken: wireFlag(raw["taken"], "taken"), digest: wireText(raw["digest"], "digest") };
  },
});
