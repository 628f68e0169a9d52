import type { Command, CommandResult } from "../../../../model/cluster/command.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import type { SiteCertificate } from "../../../../model/http/certificate.ts";
import type { Ingress, IngressUpdate } from "../../../../model/http/ingress.ts";
import { ingressId } from "../../../../model/http/ingress.ts";
import type { AddressStatus, ManagedName } from "../../../../model/http/public-dns.ts";
import { respondWithWarningList } from "../../../api/command-route.ts";
import { done } from "../../../control/check.ts";
import type { CommandTable } from "../../../control/commands/definition.ts";
import type { Context } from "../../../control/context.ts";
import type { Draft } from "../../../store/draft.ts";
import { readIngressUpdate } from "../api/settings-routes.ts";
import { saveManagedName, savePublicAddresses } from "./dns-names.ts";
import { expirePlaceholders } from "./placeholder-expiry.ts";
import { describeIngressUpdate, updateIngress } from "./settings.ts";

type IngressCommand =
  | { readonly kind: "updateIngress"; readonly update: IngressUpdate }
  /** Sent by the leader to store the ingress keys. Existing keys are never overwritten. */
  | { readonly kind: "createIngressKeys"; readonly keys: Pick<Ingress, "acmeAccount" | "internalCa"> }
  /** Only the leader sends this command. */
  | { readonly kind: "expirePlaceholders" }
  /** The leader sends these two commands for health-driven DNS. */
  | { readonly kind: "savePublicAddresses"; readonly statuses: readonly AddressStatus[] }
  | { readonly kind: "saveManagedName"; readonly state: ManagedName }
  | {
      /** Stores certificates. Only the leader sends this command. */
      readonly kind: "saveCertificates";
      readonly saved: readonly Omit<SiteCertificate, "meta">[];
      readonly removed: readonly string[];
    };

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly ingress: IngressCommand;
  }
}

export const commands: CommandTable<IngressCommand> = {
  updateIngress: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/ingress",
        role: "admin",
        parse: (call) => ({ update: readIngressUpdate(call) }),
        respond: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: {
      table: "ingress",
      action: "ingress update",
      getSubject: () => "",
      getDetails: ({ update }) => describeIngressUpdate(update),
    },
    apply: (draft, { update }, context) => updateIngress(draft, update, context),
  },
  createIngressKeys: { access: "admin", audit: "none", apply: createIngressKeys },
  expirePlaceholders: {
    access: "admin",
    audit: "none",
    apply: (draft, _, context) => expirePlaceholders(draft, context),
  },
  saveCertificates: { access: "admin", audit: "none", apply: saveCertificates },
  savePublicAddresses: {
    access: "admin",
    audit: "none",
    apply: (draft, { statuses }) => savePublicAddresses(draft, statuses),
  },
  saveManagedName: { access: "admin", audit: "none", apply: (draft, { state }) => saveManagedName(draft, state) },
};

function createIngressKeys(
  draft: Draft,
  { keys }: Command & { kind: "createIngressKeys" },
  { now }: Context,
): CommandResult {
  const row = draft.ingress() ?? { id: ingressId, meta: newMeta(now), settings: {} };
  draft.put("ingress", { ...keys, ...row });
  return done;
}

function saveCertificates(
  draft: Draft,
  { saved, removed }: Command & { kind: "saveCertificates" },
  { now }: Context,
): CommandResult {
  for (const row of saved) draft.put("certificate", { ...row, meta: draft.certificate(row.id)?.meta ?? newMeta(now) });
  for (const id of removed) draft.drop("certificate", id);
  return done;
}
