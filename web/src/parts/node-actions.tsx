import { type ReactNode, useState } from "react";
import type { LiveNode } from "../../../model/api/live.ts";
import type { Node } from "../../../model/api/responses.ts";
import type { NodeSpec } from "../../../model/node/node.ts";
import { ask } from "../data/api.ts";
import { Action } from "./action.tsx";
import { Check, Field } from "./field.tsx";
import { Consequences } from "./outage.tsx";
import { shellWord } from "./text.ts";

export function NodeActions({ node }: { readonly node: LiveNode }): ReactNode {
  const { id, name, availability } = node;
  const becoming = (Availability: NodeSpec["Availability"]) => ({
    command: `skein node update --availability ${Availability} ${nodeArgument(node)}`,
    run: () => change(id, () => ({ Availability })),
  });
  return (
    <>
      <Label node={node} />
      {availability !== "active" && (
        <Action
          isAdmins
          label="Activate"
          explain={`Allows new tasks to be scheduled on ${name}.`}
          {...becoming("active")}
        />
      )}
      {availability !== "drain" && (
        <Action
          isAdmins
          label="Drain"
          explain={`Moves the tasks on ${name} to other nodes and stops scheduling new tasks on it.`}
          {...becoming("drain")}
        >
          <Consequences node={node} isDrain />
        </Action>
      )}
    </>
  );
}

/** The hostname of a node that is down may refer to a newer entry of the same host. */
function nodeArgument({ id, name, state }: LiveNode): string {
  return state === "down" ? id : shellWord(name);
}

function Label({ node }: { readonly node: LiveNode }): ReactNode {
  const [key, setKey] = useState("");
  const [value, setValue] = useState("");
  const [isUnwanted, setUnwanted] = useState(false);
  const isKnown = Object.hasOwn(node.labels, key);
  const removes = isKnown && isUnwanted;
  const flag = removes ? `--label-rm ${shellWord(key)}` : `--label-add ${shellWord(`${key || "KEY"}=${value}`)}`;
  const run = (): Promise<void> =>
    change(node.id, ({ Labels: { [key]: _, ...others } }) => ({
      Labels: removes ? others : { ...others, [key]: value },
    }));
  return (
    <Action
      isAdmins
      label="Edit labels"
      explain="Adds, updates or removes a label. Tasks whose constraints no longer match are moved off the node."
      command={`skein node update ${flag} ${nodeArgument(node)}`}
      run={run}
      onOpen={() => setUnwanted(false)}
    >
      <Field label="Key" required pattern="[^=]+" list="labels" value={key} set={setKey} />
      <datalist id="labels">
        {Object.keys(node.labels).map((known) => (
          <option key={known} value={known} />
        ))}
      </datalist>
      <Field label="Value" disabled={removes} value={value} set={setValue} />
      {isKnown && <Check label="Remove this label" value={isUnwanted} set={setUnwanted} />}
    </Action>
  );
}

async function change(id: string, part: (spec: NodeSpec) => Partial<NodeSpec>): Promise<void> {
  const { Version, Spec } = await ask<Node>(`/nodes/${id}`);
  await ask(`/nodes/${id}/update?version=${Version.Index}`, { method: "POST", body: { ...Spec, ...part(Spec) } });
}
