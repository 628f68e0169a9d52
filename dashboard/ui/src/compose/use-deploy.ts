import { useState } from "react";
import { useLocation, useSearch } from "wouter";
import type { StackDeployResponse } from "../../../../model/stack/api.ts";
import { getRevisionPath } from "../components/stack/revision-text.tsx";
import { getDrafts } from "../data/drafts.ts";
import { live } from "../data/live.ts";
import { setNotice } from "../data/notice.ts";
import { useOperation } from "../data/use-operation.ts";
import { type DeployPlan, planDraft, submitDraft } from "./deploy-draft.ts";
import { type Draft, type DraftSubject, getEditorPath, listServiceRevisions } from "./draft.ts";

export interface Deploy {
  readonly draft: Draft;
  /** Set while the plan is shown instead of the editor. */
  readonly plan: DeployPlan | undefined;
  /** Set if the managers have accepted the deploy without a new revision. */
  readonly response: StackDeployResponse | undefined;
  readonly isBusy: boolean;
  readonly error: string;
  readonly setDraft: (draft: Draft) => void;
  /** Runs a step that changes nothing in the cluster, and shows its error. */
  readonly attempt: (work: (signal: AbortSignal) => Promise<void>) => void;
  readonly preview: () => void;
  readonly submit: () => void;
  readonly closePlan: () => void;
}

/** The steps from a draft to a revision. The plan has its own URL, so that the browser's Back button closes it. */
export function useDeploy(subject: DraftSubject, initial: Draft): Deploy {
  const [draft, setDraftState] = useState(initial);
  const [reviewed, setReviewed] = useState<Pick<Deploy, "plan" | "response"> & { readonly draft: Draft }>();
  const [attempted, setAttempted] = useState<Draft>();
  const { start, cancel, isBusy, error } = useOperation("Deploy");
  const [, navigate] = useLocation();
  const path = getEditorPath(subject);
  const isPlanUrl = new URLSearchParams(useSearch()).get("step") === "plan";
  const { plan, response } = (isPlanUrl && reviewed?.draft === draft && reviewed) || {};

  const setDraft = (changed: Draft): void => {
    cancel();
    const origin =
      changed.origin ?? (changed.text === "" ? undefined : { services: listServiceRevisions(live.snapshot()) });
    const next = { ...changed, ...(origin && { origin }) };
    setDraftState(next);
    getDrafts().write(path, next);
  };
  const attempt: Deploy["attempt"] = (work) => {
    setAttempted(draft);
    void start((signal) => work(signal).catch((reason) => signal.aborted || Promise.reject(reason)));
  };
  const preview = async (signal: AbortSignal): Promise<void> => {
    setReviewed({ draft, plan: await planDraft(draft, signal), response: undefined });
    navigate(`${path}${path.includes("?") ? "&" : "?"}step=plan`, { replace: isPlanUrl });
  };
  const submit = async (signal: AbortSignal): Promise<void> => {
    const current = await planDraft(draft, signal);
    setReviewed({ draft, plan: current, response: undefined });
    if (JSON.stringify(current.changes) !== JSON.stringify(plan?.changes))
      throw new Error("The stack has changed since this plan was created. Review the updated plan.");
    const accepted = await submitDraft(draft, signal);
    getDrafts().remove(path);
    const [{ stack }, { Revision: revision, Changes }] = [current, accepted];
    const kept = Changes.flatMap(({ Name, KeptImage }) => (KeptImage === undefined ? [] : [Name]));
    if (kept.length > 0)
      setNotice(`No newer image was pulled for ${kept.join(", ")}, because the registry lookup failed.`);
    if (revision === undefined) return setReviewed({ draft, plan: current, response: accepted });
    // If the revision fails, its page leads back to this input.
    getDrafts().write(getEditorPath({ stack, revision }), { ...draft, stack, origin: { revision } });
    navigate(getRevisionPath(stack, revision), { replace: true });
  };
  return {
    ...{ draft, plan, response, isBusy, setDraft, attempt },
    error: attempted === draft ? error : "",
    preview: () => attempt(preview),
    submit: () => {
      setAttempted(draft);
      void start(submit);
    },
    closePlan: () => {
      cancel();
      setAttempted(undefined);
      navigate(path, { replace: true });
    },
  };
}
