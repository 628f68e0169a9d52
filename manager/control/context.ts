import type { Instant } from "../../base/clock.ts";
import type { Id } from "../../base/id.ts";
import type { Voter } from "./quorum.ts";

/** The inputs of a command other than the cluster state. */
export interface Context {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
  /** The Raft voters. A demotion must not cause loss of quorum. */
  readonly voters: readonly Voter[];
}
