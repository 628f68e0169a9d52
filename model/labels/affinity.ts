import type { Labels } from "../cluster/meta.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import { parseLabel } from "./table/read.ts";

/** A service's affinity and anti-affinity rules, parsed from its labels. */
export interface Affinity {
  /** Hard constraints that must be met to place a task. */
  readonly needs: readonly AffinityTerm[];
  /** Soft preferences, used to rank the eligible nodes. */
  readonly prefers: readonly AffinityTerm[];
  /** If true, nodes are ranked by the reserved fraction of their resources. The task count is used to break ties. */
  readonly byReserved: boolean;
}

/** `service==db` matches nodes that run a task of db. `service!=db` matches nodes that do not. */
export interface AffinityTerm {
  /**
   * The service names that the term may refer to, most likely first. Within a stack there can be two names, because the
   * user may write the name with or without the stack prefix.
   */
  readonly names: readonly string[];
  readonly isTogether: boolean;
}

/** Parses the affinity labels, if present. Throws INVALID with the name of the offending label. */
export function parseAffinity(labels: Labels): Affinity | undefined {
  if (affinityLabels.every((label) => labels[label] === undefined)) return undefined;
  return {
    needs: parseTerms(labels, affinityLabel),
    prefers: parseTerms(labels, preferLabel),
    byReserved: parseLabel(labels, rankLabel) === "reserved",
  };
}

/** Throws INVALID with the name of the offending label if the affinity rules can never be satisfied. */
export function validateAffinity({ Name, Labels }: Pick<ServiceSpec, "Name" | "Labels">): void {
  const { needs = [], prefers = [] } = parseAffinity(Labels) ?? {};
  if (Math.max(needs.length, prefers.length) > limits.affinityTermsMax) {
    const label = needs.length > prefers.length ? affinityLabel : preferLabel;
    throw invalid(`label ${label}: at most ${limits.affinityTermsMax} services can be listed`);
  }
  const selfReference = needs.find((term) => term.isTogether && term.names.includes(Name));
  if (selfReference !== undefined)
    throw invalid(
      `label ${affinityLabel}: service==${Name} refers to the service itself, so its tasks could never be scheduled`,
    );
}

/** Returns the names of the services that must not share a node with this service. */
export function getAntiAffinityNames({ needs }: Affinity): readonly string[] {
  return needs.filter(({ isTogether }) => !isTogether).flatMap(({ names }) => names);
}

const affinityLabel = "skein.affinity";
const preferLabel = "skein.prefer";
const rankLabel = "skein.rank";
const affinityLabels: readonly string[] = [affinityLabel, preferLabel, rankLabel];
export const stackLabel = "com.docker.stack.namespace";

function parseTerms(labels: Labels, label: typeof affinityLabel | typeof preferLabel): readonly AffinityTerm[] {
  const stack = labels[stackLabel];
  return (parseLabel(labels, label) ?? []).map(({ name, isTogether }) => ({
    names: stack === undefined ? [name] : [`${stack}_${name}`, name],
    isTogether,
  }));
}
