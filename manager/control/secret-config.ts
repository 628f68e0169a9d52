import type { CommandResult } from "../../model/cluster/command.ts";
import { type Labels, newMeta } from "../../model/cluster/meta.ts";
import { getIngressSecretNames } from "../../model/http/ingress.ts";
import type { Config, Secret, SecretOrConfigSpec } from "../../model/service/secret.ts";
import { invalid, SkeinError } from "../../model/shared/error.ts";
import type { Draft } from "../store/draft.ts";
import { nameKey, referenceKey } from "../store/index.ts";
import { done, requireCurrentVersion, requireRow } from "./check.ts";
import type { Context } from "./context.ts";
import { isSameStackObject } from "./service/stack.ts";

/**
 * Secrets and configs are created, updated and removed in the same way. They differ only in whether their content can
 * be read back.
 */
export type SecretOrConfigKind = "secret" | "config";

export function createSecretOrConfig(
  draft: Draft,
  kind: SecretOrConfigKind,
  spec: SecretOrConfigSpec,
  context: Context,
): CommandResult {
  const [existing] = draft.find(kind, "name", nameKey(spec.Name));
  if (existing !== undefined) {
    const isAlreadyDeployed = isSameStackObject(existing.spec, spec) && isSameContent(existing.spec, spec);
    if (!isAlreadyDeployed) throw new SkeinError("PAYLOAD_EXISTS", { kind, name: spec.Name });
    relabel(draft, kind, existing, spec.Labels);
    return { id: existing.id, warnings: [] };
  }
  const meta = newMeta(context.now);
  if (kind === "secret") {
    const id = context.mint<"secret">();
    draft.put("secret", { id, meta, spec });
    return { id, warnings: [] };
  }
  const id = context.mint<"config">();
  draft.put("config", { id, meta, spec });
  return { id, warnings: [] };
}

export const changedContentError = "only updates to Labels are allowed";

export function updateSecretOrConfig(
  draft: Draft,
  kind: SecretOrConfigKind,
  command: { readonly id: string; readonly version: number; readonly spec: SecretOrConfigSpec },
): CommandResult {
  const row = requireRow(draft, kind, command.id);
  if (!isSameStackObject(row.spec, command.spec)) requireCurrentVersion(draft, kind, row, command.version);
  const { Data = row.spec.Data, Templating = row.spec.Templating, ...requested } = command.spec;
  if (requested.Name !== row.spec.Name || !isSameContent(row.spec, { ...requested, Data, Templating }))
    throw invalid(changedContentError);
  relabel(draft, kind, row, requested.Labels);
  return done;
}

type SecretOrConfigContent = {
  readonly [Field in "Driver" | "Templating" | "Data"]?: SecretOrConfigSpec[Field] | undefined;
};

export function isSameContent(existing: SecretOrConfigContent, requested: SecretOrConfigContent): boolean {
  const serialize = ({ Driver, Templating }: SecretOrConfigContent): string => JSON.stringify([Driver, Templating]);
  return existing.Data === requested.Data && serialize(existing) === serialize(requested);
}

function relabel(draft: Draft, kind: SecretOrConfigKind, { id, spec }: Secret | Config, labels: Labels): void {
  if (JSON.stringify(labels) === JSON.stringify(spec.Labels)) return; // Skips the write so that no event is emitted.
  if (kind === "secret") draft.put("secret", { ...requireRow(draft, "secret", id), spec: { ...spec, Labels: labels } });
  else draft.put("config", { ...requireRow(draft, "config", id), spec: { ...spec, Labels: labels } });
}

export function removeSecretOrConfig(draft: Draft, kind: SecretOrConfigKind, id: string): CommandResult {
  const row = requireRow(draft, kind, id);
  if (
    kind === "secret" &&
    getIngressSecretNames(draft.ingress()?.settings ?? {})
      .map(nameKey)
      .includes(nameKey(row.spec.Name))
  )
    throw invalid(`secret '${row.spec.Name}' is in use by the ingress settings`);
  const services = [
    ...draft.find("service", kind, id),
    ...draft.find("service", "routeReference", referenceKey(kind, row.spec.Name)),
  ];
  const users = [...new Set(services.map((service) => service.spec.Name))].sort();
  if (users.length > 0) {
    const noun = users.length === 1 ? "service" : "services";
    throw invalid(`${kind} '${row.spec.Name}' is in use by the following ${noun}: ${users.join(", ")}`);
  }
  draft.drop(kind, id);
  return done;
}
