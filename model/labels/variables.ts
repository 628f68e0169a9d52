import type { Labels } from "../cluster/meta.ts";
import { variablesLabel } from "./stack.ts";

/**
 * The state of a variable that a compose file uses. A variable that is unset or empty is `default` if the file provides
 * for that case, as in `${NAME:-}`, and otherwise `blank`.
 */
export type VariableState = "set" | "default" | "blank";

export function parseVariables(labels: Labels): ReadonlyMap<string, VariableState> {
  const entries = labels[variablesLabel]?.split(",") ?? [];
  return new Map(
    entries.map((entry) => {
      const [name = "", state] = entry.split(":");
      return [name, state === "default" || state === "blank" ? state : "set"];
    }),
  );
}

export function formatVariables(states: ReadonlyMap<string, VariableState>): string {
  return [...states]
    .map(([name, state]) => (state === "set" ? name : `${name}:${state}`))
    .sort()
    .join(",");
}
