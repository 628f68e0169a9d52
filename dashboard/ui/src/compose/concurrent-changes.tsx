import { applyPatch, createPatch } from "diff";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { getStackPath as getApiPath } from "../../../../client/stack/revisions.ts";
import { Callout } from "../components/resource/callout.tsx";
import { describeAction } from "../components/stack/revision-text.tsx";
import { useCluster } from "../data/live.ts";
import { getStackPath } from "../data/navigation.ts";
import { useFetch } from "../data/use-fetch.ts";
import { createDraft } from "./deploy-draft.ts";
import { type Draft, listServiceRevisions, type ServiceRevisions } from "./draft.ts";

/** Describes the changes to the stack that the draft does not contain. Returns "" if there are none. */
export function useConcurrentChanges(stack: string, { origin }: Draft): string {
  const current = listServiceRevisions(useCluster()).filter(([name]) => name === stack);
  // A stack without a name has no revisions either.
  const path = `${getApiPath(stack || "-")}/revisions` as const;
  const { data: history = [] } = useFetch(path, current.join());
  if (origin === undefined) return "";
  const newer = history.findLast(
    ({ Kind, Number: number }) => Kind === "deploy" && number > (origin.revision ?? number),
  );
  if (newer !== undefined)
    return `This file is that of revision ${origin.revision}, but revision ${newer.Number} (${describeAction(newer)}) is newer.`;
  const toRevisions = (services: ServiceRevisions): ReadonlyMap<string, number> =>
    new Map(services.flatMap(([name, service, revision]) => (name === stack ? [[service, revision]] : [])));
  const [before, after] = [toRevisions(origin.services ?? current), toRevisions(current)];
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (name) => before.get(name) !== after.get(name),
  );
  return changed.length === 0 ? "" : `Stack ${stack} has changed since you started this draft: ${changed.join(", ")}.`;
}

interface NoticeProps {
  readonly stack: string;
  readonly text: string;
  /** Absent if the draft did not start as an export. */
  readonly onMerge: (() => void) | undefined;
}

export function ConcurrentChangesNotice({ stack, text, onMerge }: NoticeProps): ReactNode {
  return (
    <Callout level="blocked">
      <b>{text}</b> Deploying this file can undo those changes.{" "}
      <Link href={`${getStackPath(stack)}/history`}>View the history</Link>{" "}
      {onMerge && (
        <button type="button" className="small" onClick={onMerge}>
          Add those changes to my draft
        </button>
      )}
    </Callout>
  );
}

/** Repeats the user's edits on a new export of the stack. */
export async function mergeDraft(stack: string, draft: Draft, signal: AbortSignal): Promise<Draft> {
  const current = await createDraft({ stack }, signal);
  const patch = createPatch("", draft.origin?.exported ?? "", draft.text, "", "", { context: 2 });
  const text = applyPatch(current.text, patch);
  if (text === false)
    throw new Error(
      "The changes cannot be merged, because you have edited or replaced the same lines. Add the changes from the plan to your text, or select Discard draft to load the current stack.",
    );
  return { ...draft, text, ...(current.origin && { origin: current.origin }) };
}
