import type { Pausable } from "../../../../base/pausable.ts";
import type { CommandEnvelope, CommandResult } from "../../../../model/cluster/command.ts";
import { type Loss, toLossName } from "../../../../model/cluster/loss.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { findUnfinishedRevision } from "../../../../model/stack/stack.ts";
import { getIdParameter, respondWithWarningList } from "../../../api/command-route.ts";
import type { CommandTable } from "../../../control/commands/definition.ts";
import type { Context } from "../../../control/context.ts";
import { passGate } from "../../../control/gate/gate.ts";
import { listLosses } from "../../../control/gate/losses.ts";
import { createDraft, type Draft } from "../../../store/draft.ts";
import { requireStackAccess } from "../api/deploy-routes.ts";
import { putRevision } from "../control/retention.ts";
import { listServices } from "../history.ts";
import { listOutdatedData } from "../takeover/losses.ts";
import { compareStates } from "../warnings/transition.ts";

/** Takes a whole stack through the gate. The client then removes the stack's objects through Docker's routes. */
interface RemovalCommand {
  readonly kind: "admitStackRemoval";
  readonly id: string;
}

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly stackRemoval: RemovalCommand;
  }
}

export const removalCommands: CommandTable<RemovalCommand> = {
  admitStackRemoval: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/stacks/:id/removal",
        role: "deploy",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondWithWarningList,
      },
    ],
    access: ({ id }, caller) => requireStackAccess(caller, id),
    audit: { table: "stack", action: "stack rm", getSubject: ({ id }) => id },
    apply: admitRemoval,
  },
};

function* admitRemoval(
  draft: Draft,
  command: RemovalCommand & CommandEnvelope,
  { now }: Context,
): Pausable<CommandResult> {
  const { id } = command;
  const [services, outcome] = [listServices(draft, id), createDraft(draft)];
  for (const service of services) outcome.drop("service", service.id);
  const losses = yield* listLosses(compareStates(id, draft, outcome));
  // The volumes stay, but their data may be useless without its passwords and keys.
  const secrets = losses.some(({ Kind }) => Kind === "data") ? listSecretLosses(draft, id) : [];
  const labels = services.map(({ spec }) => spec.Labels);
  const outdated = listOutdatedData(
    draft,
    id,
    services.map(({ spec }) => spec),
  );
  const warnings = passGate([...outdated, ...losses, ...secrets], { command, holder: "none", labels });
  // A takeover may have no service yet whose removal would cancel the revision.
  const phase = draft.stack(id)?.takeover?.phase;
  const revision = phase === "preparing" || phase === "stopping" ? findUnfinishedRevision(draft.stack(id)) : undefined;
  if (revision !== undefined)
    putRevision(draft, id, { ...revision, state: "cancelled", finishedAt: now, error: "the stack was removed" });
  return { warnings };
}

function listSecretLosses(draft: Draft, stack: string): readonly Loss[] {
  return [...draft.secrets()]
    .filter(({ spec }) => spec.Labels[stackLabel] === stack)
    .map(({ spec: { Name } }) => ({
      Kind: "secret",
      Name: toLossName("secret", Name),
      Message: `secret ${Name} is removed, although the stack's data may need it: check that you have a copy, because "skein secret restore" works for only seven days`,
    }));
}
