import { type Api, getIfAllowed } from "../../../client/api/api.ts";
import { sendSpec } from "../../../client/service/spec/send.ts";
import { waitForServices } from "../../../client/service/wait.ts";
import { printWarnings } from "../../../client/stack/warnings.ts";
import { indentContinuationLines } from "../../../client/text/escape.ts";
import type { Service, ServiceCreateResponse } from "../../../model/api/responses.ts";
import type { ServiceRollbackPreview } from "../../../model/stack/api.ts";
import { type Context, command } from "../../command.ts";
import { yesFlag } from "../../confirm.ts";
import { uintFlag } from "../../flag.ts";
import { findPrompt } from "../../stack/prompt.ts";
import { waitFlags } from "../spec/flags.ts";

export const rollback = command({
  usage: "service rollback [OPTIONS] SERVICE",
  summary: "Roll back a service to an earlier revision",
  about:
    "Roll back a service to its previous spec with a rolling update. With --to, you can roll back to any of " +
    "the last ten revisions. Tasks that already run the target spec are not restarted. " +
    "On a terminal, it asks before it switches the service to other data, or runs an older image on newer data.",
  examples: [
    ["skein service rollback web", "Roll back the last update"],
    ["skein service rollback --to 3 web", "Roll back to revision 3"],
  ],
  next: "run 'skein service history NAME' to list the revisions",
  flags: { ...waitFlags, to: uintFlag("Revision to roll back to (default: the previous spec)"), yes: yesFlag },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const service = await context.api.get<Service>(`/services/${encodeURIComponent(name)}`);
    const printed = await reviewRollback(context, service, values);
    const { before, warnings } = await requestRollback(context.api, service, values.to);
    for (const warning of warnings) if (!printed.includes(warning)) context.terminal.warn(`${warning}\n`);
    context.terminal.print(`${name}\n`);
    const waitTarget = { id: service.ID, previousUpdateStartTime: before.UpdateStatus?.StartedAt, isRollback: true };
    return values.detach === true ? 0 : waitForServices(context, [waitTarget], values);
  },
});

/** On a terminal, prints the data warnings and prompts before anything changes. Returns the printed warnings. */
async function reviewRollback(
  context: Context,
  service: Service,
  { to, yes }: { readonly to?: number | undefined; readonly yes?: boolean | undefined },
): Promise<readonly string[]> {
  const confirm = findPrompt(context, yes);
  if (confirm === undefined) return [];
  // A 0.3 manager lacks this route. It would ignore a dry-run parameter of the POST request, and perform the rollback.
  const path = `/skein/v1/services/${service.ID}/rollback`;
  const preview = await getIfAllowed<ServiceRollbackPreview>(context.api, path, { to: to?.toString() });
  const { Warnings = [], Confirmations = [] } = preview ?? {};
  printWarnings(context.terminal, Warnings);
  if (Confirmations.length > 0) await confirm();
  return Warnings.map(indentContinuationLines);
}

/** Requests the rollback. `before` is the service as it was before the request. */
async function requestRollback(
  api: Api,
  service: Service,
  revision: number | undefined,
): Promise<{ readonly before: Service; readonly warnings: readonly string[] }> {
  if (revision !== undefined) {
    const response = await api.post<Pick<ServiceCreateResponse, "Warnings"> | undefined>(
      `/skein/v1/services/${service.ID}/rollback`,
      { query: { to: String(revision) } },
    );
    return { before: service, warnings: (response?.Warnings ?? []).map(indentContinuationLines) };
  }
  return sendSpec(api, service, service.Spec, { query: { rollback: "previous" } });
}
