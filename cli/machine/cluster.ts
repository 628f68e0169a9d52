import { ApiError } from "../../client/api/api.ts";
import type { Node } from "../../model/api/responses.ts";
import type { NodeSpec } from "../../model/node/node.ts";
import type { NodeApi } from "./node-api.ts";

/** The node label with the node's SSH address, as [USER@]HOST[:PORT]. */
export const sshLabel = "skein.ssh";

export function listNodes(api: NodeApi): Promise<readonly Node[]> {
  return api.get<readonly Node[]>("/nodes");
}

export function getNodeName(node: Node): string {
  return node.Description.Hostname ?? node.ID;
}

export function isManager(node: Node): boolean {
  return node.ManagerStatus !== undefined;
}

export function isVoter(node: Node): boolean {
  return isManager(node) && node.ManagerStatus?.NonVoter !== true;
}

export function isReachable(node: Node): boolean {
  return node.ManagerStatus?.Reachability === "reachable";
}

/**
 * Describes why the node is unhealthy, or returns undefined if it is healthy. The description completes the sentence
 * "the node is …".
 */
export function describeHealthProblem(node: Node): string | undefined {
  const { State, Message } = node.Status;
  if (State !== "ready") return Message ? `${State} (${Message})` : State;
  return node.Spec.Role === "manager" && !isReachable(node) ? "not a reachable manager" : undefined;
}

const maxUpdateAttempts = 5;

/**
 * Applies `change` to the node's current spec. Retries after a version conflict, because status reports also change a
 * node's version.
 */
export async function updateNode(api: NodeApi, id: string, change: (spec: NodeSpec) => NodeSpec): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const node = await api.get<Node>(`/nodes/${id}`);
    const spec = change(node.Spec);
    if (JSON.stringify(spec) === JSON.stringify(node.Spec)) return;
    try {
      await api.post(`/nodes/${id}/update?version=${node.Version.Index}`, spec);
      return;
    } catch (error) {
      if (!isVersionConflict(error) || attempt === maxUpdateAttempts) throw error;
    }
  }
}

export function addLabels(api: NodeApi, id: string, labels: Readonly<Record<string, string>>): Promise<void> {
  return updateNode(api, id, (spec) => ({ ...spec, Labels: { ...spec.Labels, ...labels } }));
}

export function isVersionConflict(error: unknown): boolean {
  return error instanceof ApiError && error.reason.includes("out of sequence");
}
