import { parseDurationMs } from "../base/duration.ts";
import { invalid } from "../base/error.ts";
import { limits, times } from "../base/limit.ts";
import { affinityLabels } from "./affinity.ts";
import { autoscaleLabels } from "./autoscale.ts";
import type { Labels } from "./meta.ts";
import { isMinAvailable, minAvailableLabel } from "./min-available.ts";
import { publishIpv6Label } from "./publish-ipv6.ts";
import { isPublishOn, publishOnLabel } from "./publish-on.ts";
import { scheduleLabels } from "./schedule.ts";
import { stoppedLabel } from "./service-stop.ts";
import { stickyLabel } from "./sticky.ts";
import { volumeAffinityLabel } from "./volume-affinity.ts";

/*
 * Service labels for settings that Docker's API lacks. They are always read from the current service, so a label change
 * also applies to running tasks.
 */

/** Restart backoff settings for tasks that fail repeatedly. */
export interface BackOff {
  readonly isOn: boolean;
  /** The upper bound of the restart delay. */
  readonly maxDelayMs: number;
  /**
   * A task that ran this long is not in a crash loop. Defaults to the restart policy's window, or to a built-in value.
   */
  readonly stableAfterMs?: number;
}

export function backOffOf(labels: Labels): BackOff {
  const stableAfterMs = parseDurationMs(labels[known.stableAfter]);
  return {
    isOn: !["off", "false"].includes(labels[known.backOff] ?? "on"),
    maxDelayMs: parseDurationMs(labels[known.maxDelay]) ?? times.restartDelayMaxMs,
    ...(stableAfterMs === undefined ? {} : { stableAfterMs }),
  };
}

/** The policy for tasks whose node is down. */
export type OnLost =
  /**
   * Replace the task after `afterMs` (immediately by default). If the node returns with the task still running, the
   * task is kept and its replacement is removed.
   */
  | { readonly kind: "replace"; readonly afterMs: number }
  /** Do not replace the task until the node returns or is removed. */
  | { readonly kind: "keep" }
  /** Like `keep`, but a slot's next task also never starts until the previous task is confirmed to have stopped. */
  | { readonly kind: "fence" };

export function onLostOf(labels: Labels): OnLost {
  const kind = labels[known.onLost];
  if (kind === "keep" || kind === "fence") return { kind };
  return { kind: "replace", afterMs: parseDurationMs(labels[known.lostAfter]) ?? 0 };
}

/** Service label: `auto` rebalances the tasks when a node joins or returns. */
export const rebalanceLabel = "skein.rebalance";

/**
 * Service label: `always` pulls the image tag for every task, as Docker Swarm does. `missing` pulls only if the image
 * is not on the node. By default, each node pulls the tag once per service version.
 */
export const pullLabel = "skein.pull";

/** Service label: `true` publishes the ports even on nodes where a host process is listening on them. */
export const takePortsLabel = "skein.take-ports";

/** Returns whether the label is a Skein service label. */
export function isServiceLabel(label: string): boolean {
  return rules.has(label) || checkedElsewhere.includes(label);
}

/** Throws INVALID for a `skein.*` label with an unknown name or an invalid value. */
export function validateServiceLabels(labels: Labels): void {
  for (const [label, value] of Object.entries(labels)) {
    const rule = rules.get(label);
    if (label.startsWith(ours)) refuseLongLabel(`label ${label}`, value, rule?.lengthMax);
    if (rule !== undefined && !rule.accepts(value)) throw invalid(`label ${label}: "${value}" is not ${rule.wanted}`);
    if (rule !== undefined || !label.startsWith(ours) || checkedElsewhere.includes(label)) continue;
    const names = [...rules.keys(), ...checkedElsewhere].sort();
    throw invalid(`label ${label} is unknown; valid labels are ${names.join(", ")}`);
  }
  const onLost = labels[known.onLost];
  if (labels[known.lostAfter] !== undefined && (onLost === "keep" || onLost === "fence")) {
    throw invalid(`label ${known.lostAfter} cannot be combined with ${known.onLost}=${onLost}`);
  }
  if (labels[known.rebalance] === "auto" && onLost === "fence") {
    throw invalid(
      `label ${known.rebalance}: auto briefly runs two tasks of a slot, so it conflicts with ${known.onLost}=fence`,
    );
  }
}

/** Throws INVALID if a label value is too long. Called before the value is parsed. */
export function refuseLongLabel(what: string, value: string, lengthMax: number = limits.labelLengthMax): void {
  if (value.length > lengthMax) {
    throw invalid(`${what} is too long: ${value.length} characters (maximum: ${lengthMax})`);
  }
}

const known = {
  rebalance: rebalanceLabel,
  backOff: "skein.restart.backoff",
  maxDelay: "skein.restart.max-delay",
  stableAfter: "skein.restart.stable-after",
  onLost: "skein.on-lost",
  lostAfter: "skein.lost-after",
} as const;

interface Rule {
  readonly wanted: string;
  readonly lengthMax?: number;
  readonly accepts: (value: string) => boolean;
}

const oneOf = (...words: readonly string[]): Rule => ({
  wanted: `one of ${words.join(", ")}`,
  accepts: (value) => words.includes(value),
});
const duration: Rule = {
  wanted: "a duration such as 30s or 5m",
  lengthMax: limits.quantityLengthMax,
  accepts: (value) => parseDurationMs(value) !== undefined,
};

const rules: ReadonlyMap<string, Rule> = new Map(
  Object.entries({
    [known.rebalance]: oneOf("auto", "off"),
    [pullLabel]: oneOf("always", "missing"),
    [known.backOff]: oneOf("on", "off", "true", "false"),
    [known.maxDelay]: duration,
    [known.stableAfter]: duration,
    [known.onLost]: oneOf("replace", "keep", "fence"),
    [known.lostAfter]: duration,
    [stoppedLabel]: oneOf("true", "false"),
    [stickyLabel]: oneOf("client-ip", "off"),
    [publishIpv6Label]: oneOf("auto", "relay"),
    [takePortsLabel]: oneOf("true", "false"),
    [publishOnLabel]: {
      wanted: "a list of node addresses or subnets such as 127.0.0.1,10.0.0.0/8",
      accepts: isPublishOn,
    },
    [minAvailableLabel]: {
      wanted: "a number of tasks such as 2, or a percentage such as 50%",
      accepts: isMinAvailable,
    },
  }),
);

/** The prefix reserved for Skein's labels. An unknown label with this prefix is treated as a typo. */
export const ours = "skein.";
/** Labels that are validated elsewhere, because their valid values depend on other parts of the spec. */
const checkedElsewhere: readonly string[] = [
  ...affinityLabels,
  ...autoscaleLabels,
  ...scheduleLabels,
  volumeAffinityLabel,
];
