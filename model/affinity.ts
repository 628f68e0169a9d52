import { invalid } from "../base/error.ts";
import { limits } from "../base/limit.ts";
import type { Labels } from "./meta.ts";
import type { ServiceSpec } from "./service-spec.ts";

/** A service's affinity and anti-affinity rules, parsed from its labels. */
export interface Affinity {
  /** Hard constraints that must be met to place a task. */
  readonly needs: readonly Term[];
  /** Soft preferences, used to rank the eligible nodes. */
  readonly prefers: readonly Term[];
  /** Rank nodes by the fraction of reserved resources first, then by task count. */
  readonly byReserved: boolean;
}

/** `service==db` matches nodes that run a task of db. `service!=db` matches nodes that do not. */
export interface Term {
  /** Candidate service names, most likely first. The stack prefix is optional within a stack. */
  readonly names: readonly string[];
  readonly isTogether: boolean;
}

/** Parses the affinity labels, if present. Throws INVALID with the name of the offending label. */
export function affinityOf(labels: Labels): Affinity | undefined {
  if (affinityLabels.every((label) => labels[label] === undefined)) return undefined;
  const rank = labels[rankLabel] ?? "tasks";
  if (rank !== "tasks" && rank !== "reserved")
    throw invalid(`label ${rankLabel}: '${rank}' must be one of tasks, reserved`);
  return { needs: termsOf(labels, needLabel), prefers: termsOf(labels, preferLabel), byReserved: rank === "reserved" };
}

/** Throws INVALID with the name of the offending label if the affinity rules can never be satisfied. */
export function validateAffinity({ Name, Labels }: Pick<ServiceSpec, "Name" | "Labels">): void {
  const { needs = [], prefers = [] } = affinityOf(Labels) ?? {};
  if (Math.max(needs.length, prefers.length) > limits.affinityTermsMax) {
    const label = needs.length > prefers.length ? needLabel : preferLabel;
    throw invalid(`label ${label}: at most ${limits.affinityTermsMax} services can be listed`);
  }
  const own = needs.find((term) => term.isTogether && term.names.includes(Name));
  if (own !== undefined)
    throw invalid(
      `label ${needLabel}: service==${Name} refers to the service itself, so its tasks could never be scheduled`,
    );
}

/** Returns the names of the services that must not share a node with this service. */
export function namesApart({ needs }: Affinity): readonly string[] {
  return needs.filter(({ isTogether }) => !isTogether).flatMap(({ names }) => names);
}

const needLabel = "skein.affinity";
const preferLabel = "skein.prefer";
const rankLabel = "skein.rank";
export const affinityLabels: readonly string[] = [needLabel, preferLabel, rankLabel];
export const stackLabel = "com.docker.stack.namespace";
const pattern = /^service(==|!=)([A-Za-z0-9][\w.-]*)$/;

function termsOf(labels: Labels, label: string): readonly Term[] {
  const stack = labels[stackLabel];
  const texts = labels[label]?.split(",").map((text) => text.replaceAll(/\s/g, "")) ?? [];
  return texts.map((text) => {
    const [, operator, name = ""] = pattern.exec(text) ?? [];
    if (operator === undefined)
      throw invalid(`label ${label}: '${text}' must have the form service==NAME or service!=NAME`);
    return { names: stack === undefined ? [name] : [`${stack}_${name}`, name], isTogether: operator === "==" };
  });
}
