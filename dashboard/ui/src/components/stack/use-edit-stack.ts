import { useEffect, useEffectEvent } from "react";
import { useLocation } from "wouter";
import { useOperation } from "../../data/use-operation.ts";

interface EditStack {
  readonly start: () => void;
  readonly isBusy: boolean;
  readonly error: string;
}

/**
 * Opens a running stack, or one of its revisions, in the editor of the deploy page. The editor always gets the whole stack, because a deploy with
 * pruning removes every service that is missing from the file.
 */
export function useEditStack(stack: string, revision?: number): EditStack {
  const [, navigate] = useLocation();
  const { start, cancel, isBusy, error } = useOperation(`Edit ${stack}`);
  const cancelEditing = useEffectEvent(cancel);
  useEffect(() => () => cancelEditing(), []);
  const edit = async (signal: AbortSignal): Promise<void> => {
    await (await import("./edit-stack.ts")).loadIntoEditor(stack, revision, signal);
    navigate("/deploy");
  };
  return { start: () => void start(edit), isBusy, error };
}
