/**
 * The tables defined in this module. Their names are stored on disk and must not change. Tables
 * that depend on higher-level modules are defined there, and `daemon/wire.ts` registers them.
 */

import type { AnyTableCodec } from "../store.ts";
import { alertHistory } from "./alert-history.ts";
import { marks } from "./marks.ts";
import { nodeSnapshots } from "./node-snapshots.ts";
import { silences } from "./silences.ts";
import { topicEvents } from "./topic-events.ts";

export const KINDS: readonly AnyTableCodec[] = [
  topicEvents,
  silences,
  nodeSnapshots,
  marks,
  alertHistory,
];
