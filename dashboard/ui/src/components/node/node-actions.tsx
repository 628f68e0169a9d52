import { LogOut, Pause, Play, Tag } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import type { NodeSpec } from "../../../../../model/node/node.ts";
import { Action } from "../action.tsx";
import { quoteShellArgument } from "../format.ts";
import { formatLabelFlags, LabelFields, type LabelRow, toLabels } from "../resource/label-fields.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { RemoveNodeAction, RoleAction } from "./membership-actions.tsx";
import { formatNodeArgument, updateNode } from "./node-update.ts";
import { OutageImpact } from "./outage.tsx";

/** Shows the most common actions as buttons and the rest in a menu. `isCompact` puts all actions in the menu. */
export function NodeActions({
  node,
  isCompact = false,
}: {
  readonly node: LiveNode;
  readonly isCompact?: boolean;
}): ReactNode {
  const { id, name, availability } = node;
  const [hasDowntime, setDowntime] = useState(false);
  const getAvailabilityProps = (Availability: NodeSpec["Availability"]) => ({
    requiresAdmin: true,
    command: `skein node update --availability ${Availability} ${formatNodeArgument(node)}`,
    run: (signal: AbortSignal) => updateNode(id, () => ({ Availability }), signal),
  });
  const commonActions = (
    <>
      <LabelAction node={node} />
      {availability !== "active" && (
        <Action
          label="Activate"
          title={`Activate ${name}`}
          icon={Play}
          description={`Allows new tasks to be scheduled on ${name}.`}
          {...getAvailabilityProps("active")}
        />
      )}
      {availability !== "drain" && (
        <Action
          label="Drain"
          title={`Drain ${name}`}
          icon={LogOut}
          isSubmitDanger={hasDowntime}
          description={`Moves the tasks on ${name} to other nodes and stops scheduling new tasks on it.`}
          {...getAvailabilityProps("drain")}
        >
          <OutageImpact node={node} isDrain onDowntime={setDowntime} />
        </Action>
      )}
    </>
  );
  return (
    <>
      {!isCompact && commonActions}
      <ActionMenu label={`Actions for ${name}`}>
        {isCompact && commonActions}
        {availability !== "pause" && (
          <Action
            label="Pause"
            title={`Pause ${name}`}
            icon={Pause}
            description={`Stops scheduling new tasks on ${name}. Its current tasks keep running.`}
            {...getAvailabilityProps("pause")}
          />
        )}
        <RoleAction key={node.role} node={node} />
        <RemoveNodeAction node={node} />
      </ActionMenu>
    </>
  );
}

function LabelAction({ node }: { readonly node: LiveNode }): ReactNode {
  // The labels at the time the dialog opened. Only the user's edits are sent, so concurrent label changes are
  // preserved.
  const [original, setOriginal] = useState(node.labels);
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const labels = toLabels(rows);
  const removedKeys = Object.keys(original).filter((key) => !Object.hasOwn(labels, key));
  const changedLabels = Object.fromEntries(Object.entries(labels).filter(([key, value]) => original[key] !== value));
  const flags = [
    ...formatLabelFlags(changedLabels, "--label-add"),
    ...removedKeys.map((key) => `--label-rm ${quoteShellArgument(key)}`),
  ];
  const change = ({ Labels }: NodeSpec): Partial<NodeSpec> => ({
    Labels: {
      ...Object.fromEntries(Object.entries(Labels).filter(([key]) => !removedKeys.includes(key))),
      ...changedLabels,
    },
  });
  const reset = (): void => {
    const current = Object.entries(node.labels).map(([key, value]) => ({ key, value }));
    setOriginal(node.labels);
    setRows(current.length === 0 ? [{ key: "", value: "" }] : current);
  };
  return (
    <Action
      requiresAdmin
      label="Edit labels"
      submitLabel="Save"
      icon={Tag}
      description={`Changes the labels of ${node.name}. Tasks whose constraints no longer match are moved off the node.`}
      command={["skein node update", ...flags, formatNodeArgument(node)].join(" ")}
      isSubmitDisabled={rows.every(({ key, value }) => key !== "" || value === "") && flags.length === 0}
      run={(signal) => updateNode(node.id, change, signal)}
      onOpen={reset}
    >
      <LabelFields hint="Placement constraints refer to a label as node.labels.KEY." rows={rows} set={setRows} />
    </Action>
  );
}
