/**
 * `push-tasks`: replicates changed cluster tasks and templates. The callee responds once it has
 * applied them.
 */

import { pushDefinitions } from "./payloads/definition-payloads.ts";
import { readTask } from "./payloads/task-payloads.ts";

export const pushTasks = pushDefinitions(14, "push-tasks", readTask);
