/**
 * An address that refuses connections: a port that is reserved for the test process and never
 * bound.
 */

import { freePort } from "../../scripts/lab/lab.ts";

export const NOBODY_PORT = await freePort("127.0.0.1");
export const NOBODY = `http://127.0.0.1:${NOBODY_PORT}`;
