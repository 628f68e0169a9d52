import type { Instant } from "../../base/clock.ts";
import type { CommandEnvelope } from "../cluster/command.ts";
import type { StackFailure } from "./api.ts";

export const stackActionKinds = ["stop", "start", "restart"] as const;
export type StackActionKind = (typeof stackActionKinds)[number];

/** The latest `stack stop`, `start` or `restart`. It changes no version, so it is not a revision. */
export interface StackAction {
  readonly kind: StackActionKind;
  readonly state: "running" | "succeeded" | "failed" | "cancelled";
  readonly startedAt: Instant;
  /** The services in the order of their dependencies. */
  readonly groups: readonly (readonly ActionTarget[])[];
  /** The index of the next group. */
  readonly step: number;
  /** The start of the current wait. */
  readonly stepAt: Instant;
  /** The limit for each wait, or 0 for no limit. */
  readonly timeoutMs: number;
  /** Each step is authorized and audited for this user. */
  readonly author: Pick<CommandEnvelope, "by" | "askedFrom" | "caller">;
  readonly warnings: readonly string[];
  readonly error?: string;
  readonly failure?: StackFailure;
}

export interface ActionTarget {
  readonly name: string;
  /** The services of earlier groups that must have stopped or started first. */
  readonly after: readonly string[];
  /** Set if the action leaves the service alone. */
  readonly skipReason?: string;
}
