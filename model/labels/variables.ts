import type { Labels } from "../cluster/meta.ts";
import { variablesLabel } from "./stack.ts";

/**
 * The state of a variable that a compose file uses. A variable that is unset or empty is `default` if the file provides
 * for that case, as in `${NAME:-}`, and otherwise `blank`.
 */
export type VariableState = "set" | "default" | "blank";

/** An `env_file` is recorded like a variable, which is set if the file has any values. No variable has this prefix. */
export const envFilePrefix = "env_file/";

/** Omits the directory, which can differ between the runs of a pipeline. */
export function toEnvFileVariable(path: string): string {
  return envFilePrefix + path.replace(/^.*[/\\]/s, "").replaceAll(/[^\w.-]/g, "_");
}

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
