import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { getServingService } from "../../model/release/hold.ts";
import { listSpecMounts } from "../../model/volume/data-mount.ts";
import { isDatabaseDirectory } from "../../model/volume/database.ts";
import type { Draft } from "../store/draft.ts";
import { getNextTask, inferCopies } from "../volume/copies.ts";
import { applyCopyEvent } from "../volume/transitions.ts";
import { done } from "./check.ts";
import type { Context } from "./context.ts";

/** Records the copies that the search for a new service's host paths has found. */
export function recordHostPaths(
  draft: Draft,
  { id, paths, nodes }: Command & { kind: "recordHostPaths" },
  { now }: Context,
): CommandResult {
  const row = draft.service(id);
  if (row === undefined) return done;
  const service = getServingService(row);
  const mounts = listSpecMounts(service.spec.TaskTemplate).filter(({ name }) => paths.includes(name));
  for (const { name, target } of mounts) {
    const holders = nodes.filter(({ found }) => found.includes(name)).flatMap(({ nodeId }) => draft.node(nodeId) ?? []);
    // A directory that is filled on every host, such as /var/log, says nothing about where the service belongs.
    const isEverywhere = holders.length > 1 && holders.length === nodes.length;
    if (isEverywhere && !isDatabaseDirectory(service.spec, { Target: target })) continue;
    for (const node of holders)
      for (const copy of inferCopies(draft, getNextTask(service, 1), { node, now }))
        if (copy.name === name) applyCopyEvent(draft, copy, { kind: "record" });
  }
  const searchedPaths = listSpecMounts(service.spec.TaskTemplate)
    .map(({ name }) => name)
    .filter((name) => paths.includes(name) || row.searchedPaths?.includes(name));
  draft.put("service", { ...row, searchedPaths });
  return done;
}
