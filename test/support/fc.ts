/**
 * Property tests with a seed: CI sees the same inputs each time, `./scripts/test --full` new ones.
 * A failure prints its seed; `FC_SEED` runs it again.
 */

import fc from "fast-check";
import { FULL } from "./full.ts";

const given = process.env["FC_SEED"];

if (given !== undefined || !FULL) fc.configureGlobal({ seed: Number(given ?? 1) });

export default fc;
