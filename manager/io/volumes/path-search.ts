import { filledPathsQuery } from "../../../model/parse/node-queries.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { listSpecMounts } from "../../../model/volume/data-mount.ts";
import { listUnsearchedPaths } from "../../volume/path-search.ts";
import { type Controller, type Job, type LeaderPort, runWithTimeout } from "../controller/controller.ts";

const queryTimeoutMs = 10_000;

/** Queries the nodes for files in the host paths of services that have not run yet. */
export function createPathSearchController(port: LeaderPort): Controller {
  return {
    name: "host path search",
    watches: ({ table, row }) =>
      table === "volumeReport" ||
      (table === "service" && row !== undefined && listSpecMounts(getServingService(row).spec.TaskTemplate).length > 0),
    plan: ({ view }) => ({
      jobs: [...view.services()].flatMap((service) => {
        const paths = listUnsearchedPaths(view, service);
        return paths.length === 0 ? [] : createSearch(port, service.id, paths);
      }),
    }),
  };
}

function createSearch(port: LeaderPort, id: ServiceId, paths: readonly string[]): Job {
  return {
    key: id,
    failure: "failed to search the nodes for a service's host paths",
    logFields: { service: id },
    run: async (signal) => {
      const replies = await Promise.allSettled(
        [...port.view().nodes()].flatMap(({ id: nodeId }) => {
          const client = port.queryClientOf(nodeId);
          if (!filledPathsQuery.isSupportedBy(client)) return [];
          const query = (within: AbortSignal) => filledPathsQuery.send(client, paths, within);
          return runWithTimeout(port.clock, queryTimeoutMs, signal, query).then((found) => ({ nodeId, found }));
        }),
      );
      // A node that does not respond must not block every new service.
      const nodes = replies.flatMap((reply) => (reply.status === "fulfilled" ? reply.value : []));
      await port.submit({ kind: "recordHostPaths", id, paths, nodes }, signal);
    },
  };
}
