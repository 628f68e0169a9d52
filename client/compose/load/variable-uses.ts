import type { Labels } from "../../../model/cluster/meta.ts";
import { variablesLabel } from "../../../model/labels/stack.ts";
import { formatVariables, parseVariables, type VariableState } from "../../../model/labels/variables.ts";
import type { Diagnostics, SourceLocation } from "../source-location.ts";
import { withBases } from "./profile.ts";

/* Records which variables each service depends on, so that the leader can refuse a deploy that has lost one of them. */

/** The key for volumes, networks, secrets and configs, which any service may use. */
const sharedKey = "";

export function recordVariable({ path, source }: SourceLocation, name: string, state: VariableState): void {
  const [section, service, ...field] = path;
  // A count is no loss, wherever it comes from.
  if (section === "name" || name === "COMPOSE_PROJECT_NAME" || /^(deploy\.replicas|scale)$/.test(field.join(".")))
    return;
  const key = section === "services" ? String(service) : sharedKey;
  source.variableUses.set(key, addUse(source.variableUses.get(key) ?? new Map(), name, state));
}

/** Returns the states of the variables for each service that uses any. */
export function listVariableUses(
  keys: readonly string[],
  diagnostics: Diagnostics,
): ReadonlyMap<string, ReadonlyMap<string, VariableState>> {
  const entries = keys.map((key) => {
    const uses = new Map<string, VariableState>();
    for (const each of [sharedKey, ...withBases([diagnostics.originalServiceKeys.get(key) ?? key], diagnostics)])
      for (const [name, state] of diagnostics.variableUses.get(each) ?? []) addUse(uses, name, state);
    return [key, uses] as const;
  });
  return new Map(entries.filter(([, uses]) => uses.size > 0));
}

/** A file that has only some of the recorded variables, such as an export, keeps the record for the original file. */
export function withVariablesLabel(
  labels: Labels,
  uses: ReadonlyMap<string, VariableState> = new Map(),
  deployed: Labels = {},
): Labels {
  const known = parseVariables(deployed);
  const isKnown = [...uses].every(([name, state]) => known.get(name) === state);
  const record = isKnown ? deployed[variablesLabel] : formatVariables(uses);
  return record === undefined ? labels : { ...labels, [variablesLabel]: record };
}

/** One use without a default leaves a field blank, whatever the other uses do. */
function addUse(uses: Map<string, VariableState>, name: string, state: VariableState): Map<string, VariableState> {
  return uses.get(name) === "blank" ? uses : uses.set(name, state);
}
