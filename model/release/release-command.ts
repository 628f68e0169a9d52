import type { Labels } from "../cluster/meta.ts";
import { parseLabel } from "../labels/table/read.ts";
import type { ServiceSpec, TaskSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";

/** Service labels for the release command. This command runs once with the new image, before any task is replaced. */
export const releaseLabels = {
  command: "skein.release.command",
  entrypoint: "skein.release.entrypoint",
  timeout: "skein.release.timeout",
  waitFor: "skein.release.wait-for",
} as const;

export interface ReleaseCommand {
  /** Replaces the service's command, as in `docker compose run`. */
  readonly args: readonly string[];
  readonly entrypoint?: readonly string[];
  readonly timeoutMs: number;
  /** The services that must be running before the command starts. */
  readonly waitFor: readonly string[];
}

/** Throws INVALID with the name of the offending label. */
export function parseReleaseCommand(labels: Labels): ReleaseCommand | undefined {
  const args = parseLabel(labels, releaseLabels.command);
  if (args === undefined) {
    const unexpectedLabel = Object.values(releaseLabels).find((label) => labels[label] !== undefined);
    if (unexpectedLabel !== undefined)
      throw invalid(`label ${unexpectedLabel} requires the label ${releaseLabels.command}`);
    return undefined;
  }
  if (args.length === 0)
    throw invalid(`label ${releaseLabels.command} is empty; set a command such as "./migrate up", or remove the label`);
  const entrypoint = parseLabel(labels, releaseLabels.entrypoint);
  return {
    args,
    ...(entrypoint !== undefined && { entrypoint }),
    timeoutMs: parseLabel(labels, releaseLabels.timeout),
    waitFor: parseLabel(labels, releaseLabels.waitFor) ?? [],
  };
}

/** Whether both specs have the same release command and entrypoint. */
export function hasSameReleaseCommand(left: ServiceSpec, right: ServiceSpec): boolean {
  return [releaseLabels.command, releaseLabels.entrypoint].every((label) => left.Labels[label] === right.Labels[label]);
}

/** Returns the spec of the task that runs the release command. `spec` is the spec of the service's new tasks. */
export function buildReleaseTaskSpec(
  spec: TaskSpec,
  { args, entrypoint }: Pick<ReleaseCommand, "args" | "entrypoint">,
): TaskSpec {
  // Drop the resource reservations and the per-node replica limit. The old tasks are still running, so these settings
  // could prevent this task from being scheduled on any node.
  const { Reservations: _, ...Resources } = spec.Resources ?? {};
  const { MaxReplicas: __, ...Placement } = spec.Placement ?? {};
  return {
    ...spec,
    ContainerSpec: {
      ...spec.ContainerSpec,
      // The Docker Engine clears the image's entrypoint if the given entrypoint is a single empty string.
      ...(entrypoint !== undefined && { Command: entrypoint.length === 0 ? [""] : entrypoint }),
      Args: args,
      // Disable the health check. It tests the service's server process, and that process does not run in this
      // container.
      Healthcheck: { Test: ["NONE"] },
    },
    Resources,
    Placement,
    RestartPolicy: { Condition: "none" },
    Networks: (spec.Networks ?? []).map(({ Aliases: _aliases, ...network }) => network),
  };
}
