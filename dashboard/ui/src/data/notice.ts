import { useSyncExternalStore } from "react";

/* A warning that outlives the dialog or page that caused it, and stays until the user dismisses it. */

let notice = "";
const listeners = new Set<() => void>();

export function setNotice(text: string): void {
  notice = text;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function useNotice(): string {
  return useSyncExternalStore(subscribe, () => notice);
}
