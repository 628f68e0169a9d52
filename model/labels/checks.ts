import { assertPresent } from "../../base/assert.ts";
import type { Labels } from "../cluster/meta.ts";
import { isJob } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import { parseLabel } from "./table/read.ts";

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
const checkSettings = [...probeKinds, "interval", "timeout", "retries"] as const;
type Setting = (typeof checkSettings)[number];

function getCheckLabel<Key extends Setting>(name: CheckName, setting: Key): `skein.${CheckName}.${Key}` {
  return `skein.${name}.${setting}`;
}

export const checkLabels: readonly string[] = checkNames.flatMap((name) =>
  checkSettings.map((setting) => getCheckLabel(name, setting)),
);

/** The labels that decide what a check runs or connects to. */
export const probeLabels: readonly string[] = checkNames.flatMap((name) =>
  probeKinds.map((kind) => getCheckLabel(name, kind)),
);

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
    probe: assertPresent(parseLabel(labels, getCheckLabel(name, kind)), "the check's probe"),
    intervalMs: parseLabel(labels, getCheckLabel(name, "interval")),
    timeoutMs: parseLabel(labels, getCheckLabel(name, "timeout")),
    retries: parseLabel(labels, getCheckLabel(name, "retries")),
  };
}

/** Whether the spec has a ready check or a health check. The managers cannot see a health check of the image. */
export function hasReadinessSignal({ Labels, TaskTemplate }: ServiceSpec): boolean {
  const [healthCheck = "NONE"] = TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
  return healthCheck !== "NONE" || probeKinds.some((kind) => getCheckLabel("ready", kind) in Labels);
}
