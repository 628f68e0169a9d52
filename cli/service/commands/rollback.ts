import type { Api } from "../../../client/api/api.ts";
import { sendSpec } from "../../../client/service/spec/send.ts";
import { waitForServices } from "../../../client/service/wait.ts";
import { indentContinuationLines } from "../../../client/text/escape.ts";
import type { Service } from "../../../model/api/responses.ts";
import { command } from "../../command.ts";
import { boolFlag, uintFlag } from "../../flag.ts";
import { waitFlags } from "../spec/flags.ts";

export const rollback = command({
  usage: "service rollback [OPTIONS] SERVICE",
  summary: "Roll back a service to an earlier revision",
  about:
    "Roll back a service to its previous spec with a rolling update. With --to, you can roll back to any of " +
    "the last ten revisions. Tasks that already run the target spec are not restarted. " +
    "The service keeps its volumes, newer secrets, access restrictions and backups, and a database keeps its image. The last lines name these settings.",
  examples: [
    ["skein service rollback web", "Roll back the last update"],
    ["skein service rollback --to 3 web", "Roll back to revision 3"],
  ],
  next: "run 'skein service history NAME' to list the revisions",
  flags: {
    ...waitFlags,
    to: uintFlag("Revision to roll back to (default: the previous spec)"),
    yes: boolFlag("Also restore the older volumes, database image, secrets, access restrictions and backups", "y"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const service = await context.api.get<Service>(`/services/${encodeURIComponent(name)}`);
    const { before, warnings } = await requestRollback(context.api, service, values);
    context.terminal.print(`${name}\n`);
    const waitTarget = { id: service.ID, previousUpdateStartTime: before.UpdateStatus?.StartedAt, isRollback: true };
    const readSpec = async (): Promise<unknown> => (await context.api.get<Service>(`/services/${service.ID}`)).Spec;
    const keepsAll = warnings.length > 0 && JSON.stringify(await readSpec()) === JSON.stringify(before.Spec);
    const exitCode = keepsAll ? 1 : values.detach === true ? 0 : await waitForServices(context, [waitTarget], values);
    for (const warning of warnings) context.terminal.warn(`${warning}\n`);
    return exitCode;
  },
});

/** Requests the rollback. `before` is the service as it was before the request. */
async function requestRollback(
  api: Api,
  service: Service,
  { to, yes }: { readonly to?: number | undefined; readonly yes?: boolean | undefined },
): Promise<{ readonly before: Service; readonly warnings: readonly string[] }> {
  if (to !== undefined || yes === true) {
    const response = await api.post(`/skein/v1/services/${service.ID}/rollback`, {
      query: { to: to?.toString(), exact: yes === true ? "true" : undefined },
    });
    return { before: service, warnings: (response?.Warnings ?? []).map(indentContinuationLines) };
  }
  return sendSpec(api, service, service.Spec, { query: { rollback: "previous" } });
}
