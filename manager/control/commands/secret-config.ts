import type { CreateResponse } from "../../../model/api/responses.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { parseSecretOrConfigSpec, validateSecretOrConfigSpec } from "../../../model/parse/secret-spec.ts";
import type { SecretOrConfigSpec } from "../../../model/service/secret.ts";
import { asId, type ConfigId, type SecretId } from "../../../model/shared/id.ts";
import { type ApiResponse, type Call, json } from "../../api/call.ts";
import { getIdParameter, respondNoContent, respondOk } from "../../api/command-route.ts";
import { requireCreatedId } from "../../api/convert/meta.ts";
import { readJson } from "../../api/http/body.ts";
import { parseObjectVersion } from "../../api/http/query.ts";
import { findConfig, findSecret } from "../../api/rows.ts";
import { notFoundError } from "../../authz/rbac/errors.ts";
import { requireOwnLabels, requireOwnStack } from "../../authz/rbac/own-names.ts";
import { authorizeFileRemoval } from "../../authz/rbac/rollback-target.ts";
import {
  changedContentError,
  createSecretOrConfig,
  removeSecretOrConfig,
  updateSecretOrConfig,
} from "../secret-config.ts";
import type { CommandDefinition, CoreCommandTable } from "./definition.ts";

export const secretAndConfigCommands = {
  createSecret: defineCreate("secret"),
  updateSecret: defineUpdate("secret", findSecret),
  removeSecret: defineRemove("secret", findSecret),
  createConfig: defineCreate("config"),
  updateConfig: defineUpdate("config", findConfig),
  removeConfig: defineRemove("config", findConfig),
} satisfies Partial<CoreCommandTable>;

type SecretTable = "secret" | "config";
type Finder<Id> = (view: View, key: string) => { readonly id: Id };

function defineCreate(table: SecretTable): CommandDefinition<Command & { kind: "createSecret" | "createConfig" }> {
  const parse = (call: Call): { readonly spec: SecretOrConfigSpec } => {
    const spec = parseSecretOrConfigSpec(readJson(call));
    validateSecretOrConfigSpec(table, spec);
    return { spec };
  };
  const respond = ({ id }: CommandResult): ApiResponse =>
    json(201, { ID: requireCreatedId(id) } satisfies CreateResponse);
  return {
    routes: [{ method: "POST", path: `/${table}s/create`, role: "deploy", parse, respond }],
    access: ({ spec }, caller, { all }) => requireOwnStack(caller, table, spec, all),
    audit: { table, action: `${table} create` },
    apply: (draft, { spec }, context) => createSecretOrConfig(draft, table, spec, context),
  };
}

function defineUpdate<Id extends SecretId | ConfigId>(
  table: SecretTable,
  find: Finder<Id>,
): CommandDefinition<{
  readonly id: Id;
  readonly version: number;
  readonly spec: SecretOrConfigSpec;
  readonly isComparison?: boolean;
}> {
  return {
    routes: [
      {
        method: "POST",
        path: `/${table}s/:id/update`,
        role: "deploy",
        parse: (call, rows) => ({
          version: parseObjectVersion(call.query, table),
          spec: parseSecretOrConfigSpec(readJson(call)),
          id: find(rows.view(), getIdParameter(call)).id,
          ...(call.query.get("compare") === "true" && { isComparison: true }),
        }),
        respond: respondOk,
      },
    ],
    access: ({ id, spec }, caller, { visible }) => {
      requireOwn(caller, visible, table, id);
      requireOwnLabels(caller, table, spec);
    },
    audit: {
      table,
      action: `${table} update`,
      isExpected: ({ isComparison }, reason) => isComparison === true && reason === changedContentError,
    },
    apply: (draft, command) => updateSecretOrConfig(draft, table, command),
  };
}

function defineRemove<Id extends SecretId | ConfigId>(
  table: SecretTable,
  find: Finder<Id>,
): CommandDefinition<{ readonly id: Id }> {
  return {
    routes: [
      {
        method: "DELETE",
        path: `/${table}s/:id`,
        role: "deploy",
        parse: (call, rows) => ({ id: find(rows.view(), getIdParameter(call)).id }),
        respond: respondNoContent,
      },
    ],
    access: ({ id }, caller, rows) => {
      requireOwn(caller, rows.visible, table, id);
      authorizeFileRemoval(caller, table, id, rows);
    },
    audit: { table, action: `${table} rm` },
    apply: (draft, { id }, { now }) => {
      const secret = table === "secret" ? draft.get(table, id) : undefined;
      // A secret cannot be read back, and neither `docker stack rm` nor a deploy asks before it removes a secret.
      if (secret !== undefined && draft.stack(secret.spec.Labels[stackLabel] ?? "")?.preview === undefined)
        draft.put("removedSecret", { ...secret, meta: newMeta(now) });
      return removeSecretOrConfig(draft, table, id);
    },
  };
}

function requireOwn(caller: Caller, visible: View, table: SecretTable, id: string): void {
  const row = table === "secret" ? visible.secret(asId(id)) : visible.config(asId(id));
  if (row === undefined) throw notFoundError(table, id);
  requireOwnLabels(caller, table, row.spec);
}
