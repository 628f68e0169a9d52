import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import { getIdParameter, respondCreated } from "../../api/command-route.ts";
import { done } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import type { Draft } from "../../store/draft.ts";
import { nameKey } from "../../store/index.ts";
import { getExpiry } from "./expiry.ts";

type RemovedSecretCommand =
  /** `id` is the secret's ID or name. */
  { readonly kind: "restoreSecret"; readonly id: string } | { readonly kind: "expireRemovedSecrets" };

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly removedSecrets: RemovedSecretCommand;
  }
}

export const commands: CommandTable<RemovedSecretCommand> = {
  restoreSecret: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/secrets/:id/restore",
        // A deployer must not bring back a secret that an admin has taken away.
        role: "admin",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondCreated,
      },
    ],
    access: "admin",
    audit: { table: "secret", action: "secret restore" },
    apply: restoreSecret,
  },
  expireRemovedSecrets: {
    access: "admin",
    audit: "none",
    apply: (draft, _, { now }) => {
      for (const row of [...draft.all("removedSecret")])
        if (getExpiry(draft, row) <= now) draft.drop("removedSecret", row.id);
      return done;
    },
  },
};

function restoreSecret(draft: Draft, { id }: { readonly id: string }, { now }: Context): CommandResult {
  const byId = draft.get("removedSecret", id);
  const named = [...draft.all("removedSecret")].filter(({ spec }) => nameKey(spec.Name) === nameKey(id));
  const matches = byId ? [byId] : named.toSorted((left, right) => left.meta.createdAt - right.meta.createdAt);
  const row = matches.at(-1);
  if (row === undefined) throw new SkeinError("NOT_FOUND", { kind: "removed secret", name: id });
  const { Name, Data } = row.spec;
  if (matches.some(({ spec }) => spec.Data !== Data)) {
    const versions = matches.map((each) => `${each.id} (removed at ${new Date(each.meta.createdAt).toISOString()})`);
    throw precondition(`secret ${Name} was removed with different contents, so specify an ID: ${versions.join(", ")}`);
  }
  if (draft.find("secret", "name", nameKey(Name)).length > 0)
    throw precondition(`secret ${Name} exists: to restore its earlier content, remove the secret first`);
  draft.drop("removedSecret", row.id);
  draft.put("secret", { ...row, meta: newMeta(now) });
  return { id: row.id, warnings: [] };
}
