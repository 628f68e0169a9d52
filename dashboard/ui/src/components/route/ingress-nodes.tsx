import { Server } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import { ingressLabel } from "../../../../../model/http/ingress-node.ts";
import type { NodeSpec } from "../../../../../model/node/node.ts";
import { getSortedNodes } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { Action } from "../action.tsx";
import { Badge } from "../common.tsx";
import { formatNodeArgument, updateNode } from "../node/node-update.ts";
import { CheckboxField } from "../ui/form.tsx";
import { formatCommand, HostLink } from "../volume/shared.tsx";

/* The ingress has no cluster-wide switch. The node label skein.ingress enables or disables it on each node. */

function listEnabledNodes(nodes: readonly LiveNode[]): readonly LiveNode[] {
  const selected = nodes.filter(({ labels }) => labels[ingressLabel] === "true");
  return selected.length > 0 ? selected : nodes.filter(({ labels }) => labels[ingressLabel] !== "false");
}

export function IngressNodeList(): ReactNode {
  const nodes = getSortedNodes(useCluster());
  const enabledNodes = listEnabledNodes(nodes);
  if (enabledNodes.length === 0) return <Badge tone="bad">disabled on all nodes</Badge>;
  if (enabledNodes.length === nodes.length) return "All nodes";
  return (
    <span className="link-list">
      {enabledNodes.map(({ id, name }) => (
        <HostLink key={id} id={id} hostname={name} />
      ))}
    </span>
  );
}

/** Returns the nodes whose label must change, with the new value. Undefined removes the label. */
function planLabelChanges(
  nodes: readonly LiveNode[],
  enabledIds: readonly string[],
): readonly (readonly [LiveNode, string | undefined])[] {
  const enabledNodes = nodes.filter(({ id }) => enabledIds.includes(id));
  const getValue = (node: LiveNode): string | undefined => {
    if (enabledNodes.length === nodes.length) return undefined;
    if (enabledNodes.length === 0) return "false";
    if (enabledNodes.includes(node)) return "true";
    return node.labels[ingressLabel] === "false" ? "false" : undefined;
  };
  // Label the selected nodes first. If no node were selected even briefly, every node would receive the private keys.
  return [...new Set([...enabledNodes, ...nodes])]
    .map((node) => [node, getValue(node)] as const)
    .filter(([node, value]) => node.labels[ingressLabel] !== value)
    .sort(
      ([left], [right]) => Number(left.labels[ingressLabel] === "true") - Number(right.labels[ingressLabel] === "true"),
    );
}

export function SelectIngressNodes(): ReactNode {
  const nodes = getSortedNodes(useCluster());
  const [edited, setEdited] = useState<readonly string[]>();
  const enabledIds = edited ?? listEnabledNodes(nodes).map(({ id }) => id);
  const changes = edited === undefined ? [] : planLabelChanges(nodes, edited);
  const commands = changes.map(([node, value]) => {
    const flags = value === undefined ? ["--label-rm", ingressLabel] : ["--label-add", `${ingressLabel}=${value}`];
    return `${formatCommand("node update", ...flags)} ${formatNodeArgument(node)}`;
  });
  const run = async (signal: AbortSignal): Promise<void> => {
    for (const [{ id }, value] of changes) {
      const change = ({ Labels: { [ingressLabel]: _, ...others } }: NodeSpec): Partial<NodeSpec> => ({
        Labels: value === undefined ? others : { ...others, [ingressLabel]: value },
      });
      await updateNode(id, change, signal);
    }
  };
  return (
    <Action
      requiresAdmin
      label="Select nodes"
      title="Ingress nodes"
      submitLabel="Save"
      icon={Server}
      description="Enables the ingress on the selected nodes. Each of them serves all routes, and holds the private keys of all certificates."
      command={commands.join(" && ") || `skein node update --label-add ${ingressLabel}=true NODE`}
      isSubmitDisabled={changes.length === 0}
      onOpen={() => setEdited(undefined)}
      run={run}
    >
      {nodes.map(({ id, name }) => (
        <CheckboxField
          key={id}
          label={name}
          value={enabledIds.includes(id)}
          set={(isEnabled) => setEdited(isEnabled ? [...enabledIds, id] : enabledIds.filter((other) => other !== id))}
        />
      ))}
      {enabledIds.length === 0 && <p className="error">Without an ingress node, no route is served.</p>}
    </Action>
  );
}
