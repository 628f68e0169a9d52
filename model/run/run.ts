import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { runRequestSchema } from "../parse/run-request.ts";
import type { Parsed } from "../parse/schema.ts";
import { buildReleaseTaskSpec } from "../release/release-command.ts";
import type { TaskSpec } from "../service/spec.ts";

/** The state of a one-off task, which `skein service run` creates. */
export interface TaskRun {
  /** Only this user may attach to the task. */
  readonly user: string;
  /** The task is removed at this time, unless its client's manager renews the lease. Absent for a detached task. */
  readonly expiresAt?: Instant;
  /** Set until the client has attached to the container. The command must not start earlier, or output would be lost. */
  readonly awaitsClient?: true;
}

/** The body of `POST /skein/v1/services/{id}/run`. */
export type RunRequest = Parsed<typeof runRequestSchema>;

export const runLeaseMs = 60_000;

/** Marks the container of a one-off task. */
const runLabel = "skein.run";

export function isRunSpec({ ContainerSpec }: TaskSpec): boolean {
  return ContainerSpec.Labels?.[runLabel] !== undefined;
}

/** Returns the service's task spec with the request's process settings. */
export function applyRunRequest(spec: TaskSpec, request: RunRequest): TaskSpec {
  const { Args, Entrypoint, Env = [], User, TTY = false, OpenStdin = false } = request;
  const getName = (entry: string): string | undefined => entry.split("=", 1)[0];
  const replacedNames = new Set(Env.map(getName));
  const keptEnv = (spec.ContainerSpec.Env ?? []).filter((entry) => !replacedNames.has(getName(entry)));
  const ContainerSpec = {
    ...spec.ContainerSpec,
    // As in `docker run`, a new entrypoint also discards the arguments of the previous entrypoint.
    ...(Entrypoint !== undefined && { Command: Entrypoint.length === 0 ? [""] : Entrypoint, Args: [] }),
    ...(Args !== undefined && { Args }),
    ...(Env.length > 0 && { Env: [...keptEnv, ...Env] }),
    ...(User !== undefined && { User }),
    TTY,
    OpenStdin,
  };
  return { ...spec, ContainerSpec };
}

/** Returns the spec of a one-off task. `serviceSpec` is the spec of the service's replicas. */
export function buildRunTaskSpec(serviceSpec: TaskSpec, request: RunRequest): TaskSpec {
  const requested = applyRunRequest(serviceSpec, request);
  const { Args, Labels } = requested.ContainerSpec;
  const spec = buildReleaseTaskSpec(requested, { args: Args ?? [] });
  // With the replica's hostname, a client such as `psql -h db` would connect to its own container.
  const container = omit(spec.ContainerSpec, Args === undefined ? ["Hostname", "Args"] : ["Hostname"]);
  return {
    ...spec,
    ContainerSpec: { ...container, Labels: { ...Labels, [runLabel]: "true" } },
    // A logged dump would fill the node's disk, and users with the view role could read it.
    ...(request.Detach !== true && { LogDriver: { Name: "none" } }),
  };
}
