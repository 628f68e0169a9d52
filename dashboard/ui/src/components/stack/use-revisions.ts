import { getStackPath } from "../../../../../client/stack/revisions.ts";
import type { StackRevisionDetails, StackRevisionSummary } from "../../../../../model/stack/api.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { usePolling } from "../../data/use-polling.ts";

/** A revision can finish, or fail after its success, without a change to any service. The live updates are not enough. */
export const revisionPollIntervalMs = 2_000;

/** Oldest first. */
export function useRevisions(stack: string): FetchState<readonly StackRevisionSummary[]> {
  return usePolling(`${getStackPath(stack)}/revisions`, "", revisionPollIntervalMs);
}

export function useRevision(stack: string, number: number): FetchState<StackRevisionDetails> {
  return usePolling(`${getStackPath(stack)}/revisions/${number}`, "", revisionPollIntervalMs);
}
