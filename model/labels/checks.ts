import { parseDurationMs } from "../../base/duration.ts";
import { invalid } from "../../base/error.ts";
import { parseJsonList } from "../../base/text/shell-words.ts";
import type { Labels } from "../cluster/meta.ts";
import { isJob } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";

/*
 * The labels of the `ready` and `primary` checks. Unlike a health check, these checks never stop a container. A check
 * has no host name, because it can reach only the task itself.
 */

export const checkNames = ["ready", "primary"] as const;
export type CheckName = (typeof checkNames)[number];

export type Probe =
  | { readonly kind: "http"; readonly port: number; readonly path: string }
  | { readonly kind: "tcp"; readonly port: number }
  | { readonly kind: "command"; readonly args: readonly string[] };

export interface Check {
  readonly probe: Probe;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** The number of consecutive failures after which a passing check fails. */
  readonly retries: number;
}

export type Checks = { readonly [Name in CheckName]?: Check };

const probeKinds = ["http", "tcp", "command"] as const;
export const checkSettings = [...probeKinds, "interval", "timeout", "retries"] as const;
type Setting = (typeof checkSettings)[number];

function getCheckLabel(name: CheckName, setting: Setting): string {
  return `skein.${name}.${setting}`;
}

export const checkLabels: readonly string[] = checkNames.flatMap((name) =>
  checkSettings.map((setting) => getCheckLabel(name, setting)),
);

/** The labels that decide what a check runs or connects to. */
export const probeLabels: readonly string[] = checkNames.flatMap((name) =>
  probeKinds.map((kind) => getCheckLabel(name, kind)),
);

const defaultIntervalMs = { ready: 2_000, primary: 1_000 } as const;
const defaultTimeoutMs = 3_000;
const defaultRetries = 3;
const durationLimitsMs = { min: 100, max: 3_600_000 } as const;
const maxRetries = 100;

/** Throws INVALID with the name of the offending label. */
export function parseChecks(labels: Labels): Checks {
  const [ready, primary] = checkNames.map((name) => parseCheck(labels, name));
  return { ...(ready && { ready }), ...(primary && { primary }) };
}

/** Throws INVALID with the name of the offending label. */
export function validateChecks(spec: ServiceSpec): void {
  const label = isJob(spec) ? checkLabels.find((name) => name in spec.Labels) : undefined;
  if (label !== undefined) throw invalid(`label ${label}: a job cannot have checks; use replicated or global mode`);
  parseChecks(spec.Labels);
}

function parseCheck(labels: Labels, name: CheckName): Check | undefined {
  const getLabel = (setting: Setting): string => getCheckLabel(name, setting);
  const [kind, otherKind] = probeKinds.filter((candidate) => getLabel(candidate) in labels);
  if (kind === undefined) {
    const setting = checkSettings.find((candidate) => getLabel(candidate) in labels);
    if (setting === undefined) return undefined;
    throw invalid(`label ${getLabel(setting)} requires one of the labels ${probeKinds.map(getLabel).join(", ")}`);
  }
  if (otherKind !== undefined)
    throw invalid(`label ${getLabel(otherKind)} cannot be combined with ${getLabel(kind)}; remove one of the labels`);
  return {
    probe: probeParsers[kind](getLabel(kind), labels[getLabel(kind)] ?? ""),
    intervalMs: parseDuration(labels, getLabel("interval")) ?? defaultIntervalMs[name],
    timeoutMs: parseDuration(labels, getLabel("timeout")) ?? defaultTimeoutMs,
    retries: parseRetries(labels, getLabel("retries")) ?? defaultRetries,
  };
}

const probeParsers: Readonly<Record<Probe["kind"], (label: string, value: string) => Probe>> = {
  http(label, value) {
    // The path becomes part of the request line, so it must not contain spaces or control characters.
    const [, port, path = "/"] = /^:?(\d{1,5})(\/[!-~]*)?$/.exec(value) ?? [];
    if (isPort(port)) return { kind: "http", port: Number(port), path };
    throw invalid(
      `label ${label}: ${JSON.stringify(value)} is not a port and a URL-encoded path, such as ":8080/ready"; the check always connects to the task itself`,
    );
  },
  tcp(label, value) {
    const [, port] = /^:?(\d{1,5})$/.exec(value) ?? [];
    if (isPort(port)) return { kind: "tcp", port: Number(port) };
    throw invalid(
      `label ${label}: ${JSON.stringify(value)} is not a port, such as 5432; the check always connects to the task itself`,
    );
  },
  command(label, value) {
    // As in a health check, a string is a shell command, and a list needs no shell. `[ "$A" = b ]` is a string.
    const args = parseJsonList(value) ?? (/^\s*\["/.test(value) ? undefined : ["/bin/sh", "-c", value]);
    if (value.trim() === "" || args === undefined || (args[0] ?? "") === "" || args.some((arg) => arg.includes("\0")))
      throw invalid(`label ${label} must be a shell command, or a JSON list such as ["pg_isready","-q"]`);
    if (args[0] === "CMD" || args[0] === "CMD-SHELL")
      throw invalid(`label ${label}: remove "${args[0]}"; write a shell command as a string, or a list of arguments`);
    return { kind: "command", args };
  },
};

function isPort(text: string | undefined): boolean {
  return Number(text) >= 1 && Number(text) <= 65_535;
}

function parseDuration(labels: Labels, label: string): number | undefined {
  if (labels[label] === undefined) return undefined;
  const ms = parseDurationMs(labels[label]);
  if (ms !== undefined && ms >= durationLimitsMs.min && ms <= durationLimitsMs.max) return Math.round(ms);
  throw invalid(`label ${label}: "${labels[label]}" is not a duration from 100ms to 1h, such as 5s`);
}

function parseRetries(labels: Labels, label: string): number | undefined {
  const value = labels[label];
  if (value === undefined) return undefined;
  if (/^[1-9]\d*$/.test(value) && Number(value) <= maxRetries) return Number(value);
  throw invalid(`label ${label}: "${value}" is not a number from 1 to ${maxRetries}`);
}

/** Whether the spec has a ready check or a health check. The managers cannot see a health check of the image. */
export function hasReadinessSignal({ Labels, TaskTemplate }: ServiceSpec): boolean {
  const [healthCheck = "NONE"] = TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
  return healthCheck !== "NONE" || probeKinds.some((kind) => getCheckLabel("ready", kind) in Labels);
}
