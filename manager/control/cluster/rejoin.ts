import type { CommandResult, JoinCommand } from "../../../model/cluster/command.ts";
import { publicAddressLabel } from "../../../model/http/public-address.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Draft } from "../../store/draft.ts";
import type { Context } from "../context.ts";
import { joinNode } from "./node.ts";

/**
 * Adds a node. A host that joins again under the same name and address keeps its public address. It keeps no other
 * label, because a joining node can claim any name and address, and labels decide which secrets a node receives.
 */
export function joinOrRejoinNode(draft: Draft, command: JoinCommand, context: Context): CommandResult {
  const { description, dataPathAddress, labels } = command;
  const [previous] = [...draft.nodes()]
    .filter((node) => node.dataPathAddress === dataPathAddress && getHostname(node) === description?.hostname)
    .sort((left, right) => right.meta.createdAt - left.meta.createdAt);
  const address = previous?.spec.Labels[publicAddressLabel];
  if (address === undefined) return joinNode(draft, command, context);
  return joinNode(draft, { ...command, labels: { [publicAddressLabel]: address, ...labels } }, context);
}
