import type { Service } from "../../model/api/responses.ts";
import type { StackRevisionDetails } from "../../model/stack/api.ts";
import type { Api } from "../api/api.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import { findLastRevision } from "./revisions.ts";

export interface HeldRevision {
  readonly stack: string;
  readonly revision: StackRevisionDetails;
}

/** Returns the stack revision that has started this service's canary tasks or failed release command. That revision may have failed since. */
export async function findHeldRevision(api: Api, { Spec, UpdateStatus }: Service): Promise<HeldRevision | undefined> {
  const stack = Spec.Labels[namespaceLabel];
  const revision = stack === undefined ? undefined : await findLastRevision(api, stack);
  if (stack === undefined || revision === undefined) return undefined;
  const hasCausedFailure = revision.Failure?.Service === Spec.Name && UpdateStatus?.Phase !== undefined;
  return hasCausedFailure || listHeldNames(revision).includes(Spec.Name) ? { stack, revision } : undefined;
}

/** Returns the revision that continues now, provided that it has all of the promoted services, and waits for no others. */
export function findResumedRevision(promoted: ReadonlyMap<string, HeldRevision | undefined>): HeldRevision | undefined {
  const [first] = promoted.values();
  const held = first === undefined ? [] : listHeldNames(first.revision);
  return held.length === promoted.size && held.every((name) => promoted.has(name)) ? first : undefined;
}

function listHeldNames({ Services }: StackRevisionDetails): readonly string[] {
  return Services.filter(({ State }) => State === "held").map(({ Name }) => Name);
}
