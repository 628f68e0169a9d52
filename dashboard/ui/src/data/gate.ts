import { useSyncExternalStore } from "react";
import type { Loss } from "../../../../model/cluster/loss.ts";

/* The writes that the leader has refused, and that wait for the user to accept their losses. */

interface Prompt {
  readonly losses: readonly Loss[];
  readonly respond: (isAccepted: boolean) => void;
}

let prompts: readonly Prompt[] = [];
const listeners = new Set<() => void>();

/** Opens the dialog for the losses, and throws unless the user accepts them. The signal closes the dialog. */
export async function confirmLosses(losses: readonly Loss[], signal: AbortSignal | undefined): Promise<void> {
  signal?.throwIfAborted();
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const [prompt, decline] = [{ losses, respond: resolve }, (): void => resolve(false)];
  signal?.addEventListener("abort", decline);
  setPrompts([...prompts, prompt]);
  const isAccepted = await promise;
  signal?.removeEventListener("abort", decline);
  setPrompts(prompts.filter((each) => each !== prompt));
  if (!isAccepted) throw new Error("Canceled. Nothing was changed.");
}

export function useLossPrompt(): Prompt | undefined {
  return useSyncExternalStore(subscribe, () => prompts[0]);
}

function setPrompts(next: readonly Prompt[]): void {
  prompts = next;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}
