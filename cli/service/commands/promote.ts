import { waitForServices } from "../../../client/service/wait.ts";
import { followResumedRevision } from "../../../client/stack/follow.ts";
import { findHeldRevision, findResumedRevision, type HeldRevision } from "../../../client/stack/promotion.ts";
import { printWarnings } from "../../../client/stack/warnings.ts";
import type { Service } from "../../../model/api/responses.ts";
import { command } from "../../command.ts";
import { boolFlag } from "../../flag.ts";
import { forEachName } from "../../for-each-name.ts";
import { waitFlags } from "../spec/flags.ts";

export const promote = command({
  usage: "service promote [OPTIONS] SERVICE [SERVICE...]",
  summary: "Continue a canary or blue-green update",
  about:
    "Resume an update that is paused at the canary stage. The canary tasks become replicas, and a rolling update replaces " +
    "the remaining old tasks. The command waits until the new tasks are running and stable.",
  examples: [
    ["skein service promote web", "Roll out the new version after checking its canary tasks"],
    ["skein service promote --force web", "Continue even if the release command or a canary task has failed"],
  ],
  next: "run 'skein service rollback NAME' to abort the update instead",
  flags: {
    ...waitFlags,
    force: boolFlag("Promote even if the release command has not succeeded or the canary tasks are not healthy"),
  },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const ids: string[] = [];
    const promoted = new Map<string, HeldRevision | undefined>();
    const exitCode = await forEachName(context, names, async (name) => {
      const service = await context.api.get<Service>(`/services/${encodeURIComponent(name)}`);
      const { ID, Spec } = service;
      const held = await findHeldRevision(context.api, service);
      promoted.set(Spec.Name, held);
      if (held?.revision.FinishedAt !== undefined)
        printWarnings(context.terminal, [
          `revision ${held.revision.Number} of stack ${held.stack} has ended without success, so the promotion updates only service ${Spec.Name}. To update the other services, deploy the stack again`,
        ]);
      await context.api.post(`/skein/v1/services/${ID}/promote`, {
        query: values.force === true ? { force: "true" } : {},
      });
      ids.push(ID);
      return name;
    });
    if (exitCode !== 0 || values.detach === true) return exitCode;
    const resumed = findResumedRevision(promoted);
    // A revision that has ended does not continue, so only the promoted services decide the result.
    if (resumed === undefined || resumed.revision.FinishedAt !== undefined)
      return waitForServices(context, ids, values);
    const { stack, revision } = resumed;
    if (values.quiet !== true) context.terminal.printLine(`Continuing revision ${revision.Number} of stack ${stack}`);
    return followResumedRevision(context, { stack, options: values }, revision.Number);
  },
});
