import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { findSupersededNodes } from "../../../model/node/rejoin.ts";
import { parseNodeSpec } from "../../../model/parse/node-spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { ManagerBackend } from "../../api/backend.ts";
import type { Call } from "../../api/call.ts";
import { getIdParameter, respondOk } from "../../api/command-route.ts";
import { readJson } from "../../api/http/body.ts";
import { parseLenientBoolean, parseObjectVersion } from "../../api/http/query.ts";
import { findNode } from "../../api/rows.ts";
import type { Draft } from "../../store/draft.ts";
import { describeNodeChanges } from "../audit/describe.ts";
import { removeNode, setManager, setRole, updateNode } from "../cluster/node.ts";
import { joinOrRejoinNode } from "../cluster/rejoin.ts";
import { resumeFromOlderState } from "../cluster/restore.ts";
import type { Context } from "../context.ts";
import { passGate } from "../gate/gate.ts";
import { listNodeLosses } from "../gate/removals.ts";
import { rejectRemovalWithData } from "../volume.ts";
import type { CoreCommandTable } from "./definition.ts";

export const nodeCommands = {
  joinNode: { access: "admin", audit: { table: "node", action: "swarm join" }, apply: joinOrRejoinNode },
  updateNode: {
    routes: [
      {
        method: "POST",
        path: "/nodes/:id/update",
        role: "admin",
        parse: (call, rows) => ({
          version: parseObjectVersion(call.query, "node"),
          spec: parseNodeSpec(readJson(call)),
          id: findNode(rows.view(), getIdParameter(call)).id,
        }),
        respond: respondOk,
      },
    ],
    access: "admin",
    audit: {
      table: "node",
      action: "node update",
      getDetails: ({ spec }, { before }) => describeNodeChanges(before?.spec, spec),
    },
    apply: updateNode,
  },
  removeNode: {
    routes: [
      {
        method: "DELETE",
        path: "/nodes/:id",
        role: "admin",
        parse: parseNodeRemoval,
        respond: respondOk,
      },
    ],
    access: "admin",
    audit: { table: "node", action: "node rm" },
    apply: checkAndRemoveNode,
  },
  takeOver: {
    access: "admin",
    audit: {
      table: "node",
      action: "swarm init --force-new-cluster",
      getDetails: ({ lost }) => [`failed managers demoted: ${lost.length}`],
    },
    apply: resumeFromOlderState,
  },
  setManager: { access: "admin", audit: "none", apply: setManager },
  setRole: { access: "admin", audit: "none", apply: setRole },
} satisfies Partial<CoreCommandTable>;

/**
 * Rejects removal by hostname if the host has left the swarm and joined again. The user usually wants to remove the old
 * node entry, but the hostname refers to the current node.
 */
function rejectRejoinedNode(
  view: View,
  node: Node,
  { key, force }: { readonly key: string; readonly force: boolean },
): void {
  const previous = [...findSupersededNodes(view.nodes())].filter((entry) => getHostname(entry) === key);
  if (previous.length === 0 || key === node.id) return;
  const hint = `to remove the old node with the hostname ${key}, use its id: ${previous.map(({ id }) => id).join(" ")}`;
  if (!force && node.status.state !== "down")
    throw new SkeinError("PRECONDITION", { reason: `node ${node.id} is not down and can't be removed; ${hint}` });
  throw new SkeinError("BAD_REQUEST", {
    reason: `node ${key} is ambiguous: ${hint}; to remove the current node, use its id: ${node.id}`,
  });
}

export function parseNodeRemoval(
  call: Call,
  rows: Pick<ManagerBackend, "view">,
): { readonly id: NodeId; readonly force: boolean } {
  const [key, force] = [getIdParameter(call), parseLenientBoolean(call.query, "force")];
  const node = findNode(rows.view(), key);
  rejectRejoinedNode(rows.view(), node, { key, force });
  return { id: node.id, force };
}

export function checkAndRemoveNode(
  draft: Draft,
  command: Command & { kind: "removeNode" },
  context: Context,
): CommandResult {
  rejectRemovalWithData(draft, command);
  if (!command.force) for (const { checkNodeRemoval } of context.features) checkNodeRemoval?.(draft, command.id);
  const losses = command.force ? listNodeLosses(draft, command.id) : [];
  const labels = [draft.node(command.id)?.spec.Labels ?? {}];
  // The reasons that no confirmation can overcome are reported first.
  const result = removeNode(draft, command, context);
  passGate(losses, { command, holder: "node", labels });
  return result;
}
