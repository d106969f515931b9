/**
 * A node that cannot go on.
 *
 * The cause is the script, the data or a bug of this program (see `cause`). The task is stopped;
 * state of other tasks is untouched; retrying the same input fails again. Errors of single points
 * are not thrown: they are counted and logged, and the point is dropped (`NodeContext.error`).
 */
export class NodeError extends Error {
  override name = "NodeError";
  /** Name of the node, e.g. `combine4`. */
  readonly node: string;

  constructor(node: string, cause: unknown) {
    super(`${node}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
    this.node = node;
  }
}
