import type { Node } from "../model/node/node.ts";
import { Load } from "./load.ts";

/**
 * A node and its load. The load is updated as tasks are placed, so that each placement accounts for the previous
 * placements.
 */
export class Host {
  node: Node;
  readonly load: Load;
  /** The host's index in per-host arrays. */
  readonly number: number;

  constructor(node: Node, load = new Load(), number = 0) {
    this.node = node;
    this.load = load;
    this.number = number;
  }
}
