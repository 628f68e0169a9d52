import { getErrorMessage } from "../../../../base/error.ts";
import { type ArchivedLog, type ArchiveFilter, matchesArchiveFilter } from "../../../../model/logs/archive.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { logArchiveQuery } from "../../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import type { Call } from "../../../api/call.ts";

/** A node replies after it has finished writing the archives that are in progress. */
const replyTimeoutMs = 15_000;

export interface Archives {
  readonly logs: readonly (ArchivedLog & { readonly nodeId: NodeId })[];
  /** One message for each node that may have further logs. */
  readonly warnings: readonly string[];
}

/** Lists the archives of all nodes that the caller may read. */
export async function listArchives(manager: ManagerBackend, call: Call, filter: ArchiveFilter): Promise<Archives> {
  const view = manager.view();
  const { stacks } = call.caller;
  // A preview must not inherit the logs of an earlier stack with its name, which may have had production data.
  const isCurrent = ({ stack, previewId }: ArchivedLog): boolean => previewId === view.stack(stack)?.preview?.id;
  const isReadable = (log: ArchivedLog): boolean =>
    matchesArchiveFilter(log, filter) && (stacks === undefined || stacks.includes(log.stack)) && isCurrent(log);
  const results = await Promise.all(
    [...view.nodes()].map(async ({ id: nodeId }): Promise<Archives> => {
      const fail = (cause: string): Archives => ({
        logs: [],
        warnings: [`the logs of removed tasks on node ${getNodeName(view, nodeId)} are missing: ${cause}`],
      });
      const client = manager.queryClientOf(nodeId);
      const signal = AbortSignal.any([call.signal, AbortSignal.timeout(replyTimeoutMs)]);
      try {
        const logs = await logArchiveQuery.send(client, filter, signal);
        return { logs: logs.filter(isReadable).map((log) => ({ ...log, nodeId })), warnings: [] };
      } catch (error) {
        return fail(getErrorMessage(error));
      }
    }),
  );
  return { logs: results.flatMap(({ logs }) => logs), warnings: results.flatMap(({ warnings }) => warnings) };
}
