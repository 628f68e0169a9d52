import type { TaskRun } from "../run/run.ts";

/** The job that a task does for its service. A canary becomes a replica when its update is promoted. */
export type TaskRole =
  | { readonly kind: "replica" }
  | CanaryRole
  /** Runs the service's release command. */
  | { readonly kind: "release"; readonly timeoutMs: number }
  /** A one-off task. */
  | ({ readonly kind: "run" } & TaskRun);

/** Runs the new spec alongside the replicas. */
export interface CanaryRole {
  readonly kind: "canary";
  readonly receivesTraffic: boolean;
}

export const replicaRole: TaskRole = { kind: "replica" };

interface HasRole {
  readonly role: TaskRole;
}

/** Whether the task runs a release command or a one-off command, instead of the service's own command. */
export function isCommand({ role }: HasRole): boolean {
  return role.kind === "release" || role.kind === "run";
}

/** Returns the state of a one-off task, and undefined for any other task. */
export function getRun({ role }: HasRole): TaskRun | undefined {
  return role.kind === "run" ? role : undefined;
}
