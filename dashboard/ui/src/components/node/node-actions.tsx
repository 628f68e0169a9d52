import { type ReactNode, useState } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import type { Node } from "../../../../../model/api/responses.ts";
import type { NodeSpec } from "../../../../../model/node/node.ts";
import { callApi } from "../../data/api.ts";
import { Action } from "../action.tsx";
import { Checkbox, Field } from "../field.tsx";
import { quoteShellArgument } from "../format.ts";
import { OutageImpact } from "./outage.tsx";

export function NodeActions({ node }: { readonly node: LiveNode }): ReactNode {
  const { id, name, availability } = node;
  const availabilityProps = (Availability: NodeSpec["Availability"]) => ({
    command: `skein node update --availability ${Availability} ${formatNodeArgument(node)}`,
    run: () => updateNode(id, () => ({ Availability })),
  });
  return (
    <>
      <LabelAction node={node} />
      {availability !== "active" && (
        <Action
          requiresAdmin
          label="Activate"
          description={`Allows new tasks to be scheduled on ${name}.`}
          {...availabilityProps("active")}
        />
      )}
      {availability !== "drain" && (
        <Action
          requiresAdmin
          label="Drain"
          description={`Moves the tasks on ${name} to other nodes and stops scheduling new tasks on it.`}
          {...availabilityProps("drain")}
        >
          <OutageImpact node={node} isDrain />
        </Action>
      )}
    </>
  );
}

/**
 * Returns the node's name for a CLI command. Uses the ID for a node that is down, because the host may have rejoined as
 * a new node with the same hostname.
 */
function formatNodeArgument({ id, name, state }: LiveNode): string {
  return state === "down" ? id : quoteShellArgument(name);
}

function LabelAction({ node }: { readonly node: LiveNode }): ReactNode {
  const [key, setKey] = useState("");
  const [value, setValue] = useState("");
  const [isMarkedForRemoval, setMarkedForRemoval] = useState(false);
  const labelExists = Object.hasOwn(node.labels, key);
  const isRemoval = labelExists && isMarkedForRemoval;
  const flag = isRemoval
    ? `--label-rm ${quoteShellArgument(key)}`
    : `--label-add ${quoteShellArgument(`${key || "KEY"}=${value}`)}`;
  const run = (): Promise<void> =>
    updateNode(node.id, ({ Labels: { [key]: _, ...others } }) => ({
      Labels: isRemoval ? others : { ...others, [key]: value },
    }));
  return (
    <Action
      requiresAdmin
      label="Edit labels"
      description="Adds, updates or removes a label. Tasks whose constraints no longer match are moved off the node."
      command={`skein node update ${flag} ${formatNodeArgument(node)}`}
      run={run}
      onOpen={() => setMarkedForRemoval(false)}
    >
      <Field label="Key" required pattern="[^=]+" list="labels" value={key} set={setKey} />
      <datalist id="labels">
        {Object.keys(node.labels).map((known) => (
          <option key={known} value={known} />
        ))}
      </datalist>
      <Field label="Value" disabled={isRemoval} value={value} set={setValue} />
      {labelExists && <Checkbox label="Remove this label" value={isMarkedForRemoval} set={setMarkedForRemoval} />}
    </Action>
  );
}

async function updateNode(id: string, part: (spec: NodeSpec) => Partial<NodeSpec>): Promise<void> {
  const { Version, Spec } = await callApi<Node>(`/nodes/${id}`);
  await callApi(`/nodes/${id}/update?version=${Version.Index}`, { method: "POST", body: { ...Spec, ...part(Spec) } });
}
