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
 * Service labels for settings that Docker's API does not have. They are read from the service's row each time, so that
 * a changed label also counts for running tasks.
 */

/** How the delay before a restart grows with repeated failures. */
export interface BackOff {
  readonly isOn: boolean;
  /** The delay does not grow beyond this. */
  readonly maxDelayMs: number;
  /**
   * A task that ran this long is not in a crash loop. If undefined, the restart policy's window counts, or the default.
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

/** What happens to tasks whose node is down. */
export type OnLost =
  /**
   * Replaced after `afterMs`, by default at once. If the node returns with the task running, that task stays, and its
   * replacement is removed.
   */
  | { readonly kind: "replace"; readonly afterMs: number }
  /** Never replaced until the node returns or is removed. */
  | { readonly kind: "keep" }
  /** Like `keep`. In addition, a slot's next task never starts before the previous one is known to have stopped. */
  | { readonly kind: "fence" };

export function onLostOf(labels: Labels): OnLost {
  const kind = labels[known.onLost];
  if (kind === "keep" || kind === "fence") return { kind };
  return { kind: "replace", afterMs: parseDurationMs(labels[known.lostAfter]) ?? 0 };
}

/** Label on a service: `auto` spreads its tasks again when a node joins or returns. */
export const rebalanceLabel = "skein.rebalance";

/**
 * Label on a service: `always` pulls the image's tag for every task, as Docker Swarm does; `missing` only if the image
 * is not on the node. Without the label, each node pulls the tag once for each version of the service.
 */
export const pullLabel = "skein.pull";

/** Label on a service: `true` publishes its ports even on nodes where a process of the host listens on them. */
export const takePortsLabel = "skein.take-ports";

/** Whether this is one of Skein's labels for services. */
export function isServiceLabel(label: string): boolean {
  return rules.has(label) || checkedElsewhere.includes(label);
}

/** Throws INVALID for a label of Skein's whose name is unknown or whose value is invalid. */
export function validateServiceLabels(labels: Labels): void {
  for (const [label, value] of Object.entries(labels)) {
    const rule = rules.get(label);
    if (label.startsWith(ours)) refuseLongLabel(`label ${label}`, value, rule?.lengthMax);
    if (rule !== undefined && !rule.accepts(value)) throw invalid(`label ${label}: "${value}" is not ${rule.wanted}`);
    if (rule !== undefined || !label.startsWith(ours) || checkedElsewhere.includes(label)) continue;
    const names = [...rules.keys(), ...checkedElsewhere].sort();
    throw invalid(`label ${label} is not known; there are ${names.join(", ")}`);
  }
  const onLost = labels[known.onLost];
  if (labels[known.lostAfter] !== undefined && (onLost === "keep" || onLost === "fence")) {
    throw invalid(`label ${known.lostAfter} has no meaning beside ${known.onLost}=${onLost}`);
  }
  if (labels[known.rebalance] === "auto" && onLost === "fence") {
    throw invalid(`label ${known.rebalance}: auto runs two tasks of a slot for a moment, ${known.onLost}=fence never`);
  }
}

/** Throws INVALID for a label's value that is too long. Called before the value is parsed. */
export function refuseLongLabel(what: string, value: string, lengthMax: number = limits.labelLengthMax): void {
  if (value.length > lengthMax) {
    throw invalid(`${what} has ${value.length} characters, and at most ${lengthMax} can mean anything: shorten it`);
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
    [publishOnLabel]: { wanted: "addresses or subnets of nodes such as 127.0.0.1,10.0.0.0/8", accepts: isPublishOn },
    [minAvailableLabel]: {
      wanted: "a number of tasks such as 2, or a share of them such as 50%",
      accepts: isMinAvailable,
    },
  }),
);

/** The prefix of Skein's labels. An unknown name with this prefix is a typing error, not somebody else's label. */
export const ours = "skein.";
/** Labels that are checked elsewhere, because their valid values depend on more than labels. */
const checkedElsewhere: readonly string[] = [
  ...affinityLabels,
  ...autoscaleLabels,
  ...scheduleLabels,
  volumeAffinityLabel,
];
