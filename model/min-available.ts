import { modeOf } from "./service.ts";
import type { ServiceSpec } from "./service-spec.ts";

/** Service label: the number of tasks that must keep running during planned disruptions, such as `2` or `50%`. */
export const minAvailableLabel = "skein.min-available";

/**
 * Returns the required number of running tasks, or 0 without the label. Percentages are rounded up, and the result is
 * capped at the replica count.
 */
export function minAvailableOf({ Labels, Mode }: Pick<ServiceSpec, "Labels" | "Mode">): number {
  const mode = modeOf(Mode);
  const asked = amountOf(Labels[minAvailableLabel] ?? "0");
  if (mode.kind !== "replicated" || asked === undefined) return 0;
  return Math.min(mode.replicas, asked.isShare ? Math.ceil((mode.replicas * asked.value) / 100) : asked.value);
}

/**
 * Returns whether all replicas must stay available, so that a task can be stopped only after its replacement is
 * running.
 */
export function isAllNeeded(spec: Pick<ServiceSpec, "Labels" | "Mode">): boolean {
  const mode = modeOf(spec.Mode);
  return mode.kind === "replicated" && mode.replicas > 0 && minAvailableOf(spec) === mode.replicas;
}

export function isMinAvailable(text: string): boolean {
  return amountOf(text) !== undefined;
}

interface Amount {
  readonly value: number;
  /** Whether `value` is a percentage of the replicas. */
  readonly isShare: boolean;
}

function amountOf(text: string): Amount | undefined {
  const [, digits, percent] = /^(\d{1,9})(%?)$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const amount = { value: Number(digits), isShare: percent === "%" };
  return amount.isShare && amount.value > 100 ? undefined : amount;
}
