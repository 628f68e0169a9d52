import { omit } from "../../../../base/collections.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { Ingress, IngressUpdate } from "../../../../model/http/ingress.ts";
import type { AddressStatus, ManagedName } from "../../../../model/http/public-dns.ts";
import { invalid } from "../../../../model/shared/error.ts";
import { done } from "../../../control/check.ts";
import type { Draft } from "../../../store/draft.ts";
import { describeMissingAddresses, labelCommand } from "../public-dns/targets.ts";

/** One withdrawal takes several requests per name, and Cloudflare limits the request rate. */
const maxNames = 50;

export function applyNameChanges(
  before: readonly string[],
  { addedNames = [], removedNames = [] }: IngressUpdate,
): readonly string[] {
  const unknown = removedNames.find((name) => !before.includes(name));
  if (unknown !== undefined)
    throw invalid(`${unknown} is not a listed DNS name: run "skein ingress inspect" to list the names`);
  const names = [...new Set([...before.filter((name) => !removedNames.includes(name)), ...addedNames])];
  if (names.length > maxNames)
    throw invalid(`at most ${maxNames} DNS names are allowed: point other hosts at a listed name with CNAME records`);
  return names;
}

/** Returns warnings. */
export function checkNameChanges(view: View, { addedNames = [], removedNames = [] }: IngressUpdate): readonly string[] {
  const warnings = removedNames
    .filter((name) => !addedNames.includes(name))
    .map((name) => `${name} is no longer updated: any A and AAAA records remain at the DNS provider`);
  if (addedNames.length === 0) return warnings;
  warnings.push('the records are updated in the background: run "skein ingress inspect" in a minute to check them');
  const missing = describeMissingAddresses(view);
  if (missing !== undefined) warnings.push(`${missing}: run "${labelCommand}"`);
  if (view.cluster()?.schedulesSuspendedAt !== undefined)
    warnings.push(
      'DNS updates are suspended, because the cluster was restored from a backup: unless this is a drill, run "skein swarm resume"',
    );
  const nodes = [...view.nodes()];
  if (nodes.length > 1 && nodes.filter(({ manager }) => manager !== undefined).length < 3)
    warnings.push(
      "the address of a failed manager cannot be withdrawn, because the cluster would lose quorum: use three managers, a floating IP or a load balancer",
    );
  return warnings;
}

export function dropUnlistedNames(row: Ingress): Ingress {
  const { dnsNames } = row.settings;
  if (dnsNames === undefined) return omit(row, ["managedNames", "publicAddresses"]);
  return { ...row, managedNames: row.managedNames?.filter(({ name }) => dnsNames.includes(name)) ?? [] };
}

export function savePublicAddresses(draft: Draft, publicAddresses: readonly AddressStatus[]): CommandResult {
  const row = draft.ingress();
  if (row?.settings.dnsNames !== undefined) draft.put("ingress", { ...row, publicAddresses });
  return done;
}

export function saveManagedName(draft: Draft, state: ManagedName): CommandResult {
  const row = draft.ingress();
  if (row?.settings.dnsNames?.includes(state.name) !== true) return done;
  const others = row.managedNames?.filter(({ name }) => name !== state.name) ?? [];
  draft.put("ingress", { ...row, managedNames: [...others, state] });
  return done;
}
