import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import type { ReadBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../call.ts";
import { convertNode } from "../convert/node.ts";
import { type Filters, hasLabels, matchesAny, parseEnumFilter, readFilters } from "../filters.ts";
import { jsonList } from "../http/json-list.ts";
import { findNode } from "../rows.ts";

export function nodeRoutes(): readonly ClusterRoute[] {
  return [readRoute("/nodes", "view", listNodes), readRoute("/nodes/:id", "view", getNode)];
}

async function listNodes(manager: ReadBackend, { query }: Call): Promise<ApiResponse> {
  const filters = readFilters(query, ["id", "name", "label", "node.label", "role", "membership"]);
  const states = manager.managerStates();
  const roles = parseEnumFilter(filters, "role", ["worker", "manager"]);
  const memberships = parseEnumFilter(filters, "membership", ["pending", "accepted"]);
  // Every stored node has the membership "accepted", so a filter that does not include "accepted" matches nothing.
  const matchesNoNodes = memberships.length > 0 && !memberships.includes("accepted");
  const nodes = [...(matchesNoNodes ? [] : manager.view().nodes())].filter(
    (node) => (roles.length === 0 || roles.includes(node.spec.Role)) && matches(node, filters),
  );
  return jsonList(nodes, (node) => convertNode(node, states.get(node.id)));
}

function matches(node: Node, filters: Filters): boolean {
  return (
    matchesAny(filters, "id", (value) => node.id.startsWith(value)) &&
    matchesAny(filters, "name", (value) => getHostname(node).startsWith(value)) &&
    hasLabels(filters, "label", node.description?.engineLabels ?? {}) &&
    hasLabels(filters, "node.label", node.spec.Labels)
  );
}

async function getNode(manager: ReadBackend, { params }: Call): Promise<ApiResponse> {
  const node = findNode(manager.view(), params["id"] ?? "");
  return json(200, convertNode(node, manager.managerStates().get(node.id)));
}
