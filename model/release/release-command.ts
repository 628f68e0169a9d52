import { parseDurationMs } from "../../base/duration.ts";
import { invalid } from "../../base/error.ts";
import { parseJsonList, parseShellWords } from "../../base/text/shell-words.ts";
import type { Labels } from "../cluster/meta.ts";
import type { ServiceSpec, TaskSpec } from "../service/spec.ts";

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

const defaultTimeout = "10m";

/** Throws INVALID with the name of the offending label. */
export function parseReleaseCommand(labels: Labels): ReleaseCommand | undefined {
  const command = labels[releaseLabels.command];
  if (command === undefined) {
    const unexpectedLabel = Object.values(releaseLabels).find((label) => labels[label] !== undefined);
    if (unexpectedLabel !== undefined)
      throw invalid(`label ${unexpectedLabel} requires the label ${releaseLabels.command}`);
    return undefined;
  }
  const args = parseArguments(releaseLabels.command, command);
  if (args.length === 0)
    throw invalid(`label ${releaseLabels.command} is empty; set a command such as "./migrate up", or remove the label`);
  const { [releaseLabels.entrypoint]: entrypoint, [releaseLabels.timeout]: timeout = defaultTimeout } = labels;
  const timeoutMs = parseDurationMs(timeout) ?? 0;
  if (timeoutMs < 1_000)
    throw invalid(`label ${releaseLabels.timeout}: "${timeout}" is not a duration of at least 1s, such as 30s or 5m`);
  return {
    args,
    ...(entrypoint !== undefined && { entrypoint: parseArguments(releaseLabels.entrypoint, entrypoint) }),
    timeoutMs,
    waitFor: parseServiceNames(labels[releaseLabels.waitFor] ?? ""),
  };
}

/** Accepts both forms of a command in a compose file: a string, which is split using shell rules, or a JSON array. */
function parseArguments(label: string, text: string): readonly string[] {
  const args = /^\s*\[\s*["\]]/.test(text) ? parseJsonList(text) : parseShellWords(text);
  if (args !== undefined && !args.some((arg) => arg.includes("\0"))) return args;
  throw invalid(`label ${label} is not a valid command; check its quotes, or use a JSON list such as ["migrate","up"]`);
}

function parseServiceNames(text: string): readonly string[] {
  const names = text.trim() === "" ? [] : text.split(",").map((name) => name.trim());
  if (names.every((name) => /^[a-z\d][\w.-]*$/i.test(name))) return names;
  throw invalid(`label ${releaseLabels.waitFor}: "${text}" is not a list of service names such as db,cache`);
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
