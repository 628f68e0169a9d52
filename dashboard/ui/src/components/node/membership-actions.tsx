import { ArrowDown, ArrowUp, Trash2 } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { useLocation } from "wouter";
import { formatCopyStatus, hasCurrentData, isCurrentCopy } from "../../../../../client/volume.ts";
import type { LiveNode } from "../../../../../model/api/live.ts";
import type { Node } from "../../../../../model/api/responses.ts";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import type { NodeSpec } from "../../../../../model/node/node.ts";
import { voterLabel } from "../../../../../model/shared/voter-label.ts";
import { callApi } from "../../data/api.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Action } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { Callout } from "../resource/callout.tsx";
import { CheckboxField } from "../ui/form.tsx";
import { useStandbyVolumes } from "../volume/standby-copies.tsx";
import { formatNodeArgument, updateNode } from "./node-update.ts";
import { describeDemotion, describePromotion, isNextManagerNonVoter } from "./quorum.ts";

/** Promotes a worker or demotes a manager. */
export function RoleAction({ node }: { readonly node: LiveNode }): ReactNode {
  const [isPossible, setPossible] = useState(false);
  const [noVote, setNoVote] = useState(false);
  const isPromotion = node.role === "worker";
  const change = ({ Labels }: NodeSpec): Partial<NodeSpec> => ({
    Role: isPromotion ? "manager" : "worker",
    ...(noVote && { Labels: { ...Labels, [voterLabel]: "false" } }),
  });
  return (
    <Action
      requiresAdmin
      label={isPromotion ? "Promote" : "Demote"}
      icon={isPromotion ? ArrowUp : ArrowDown}
      description={
        isPromotion
          ? `Promotes ${node.name} to manager. A manager stores the cluster state, including all secrets.`
          : `Demotes ${node.name} to worker. Its tasks keep running unless they require a manager, but it stops serving the cluster's API and the dashboard.`
      }
      command={`skein node ${isPromotion ? "promote" : "demote"} ${noVote ? "--no-vote " : ""}${formatNodeArgument(node)}`}
      isSubmitDisabled={!isPossible}
      onOpen={() => setPossible(false)}
      run={(signal) => updateNode(node.id, change, signal)}
    >
      <QuorumPreview node={node} setPossible={setPossible} setNoVote={setNoVote} />
    </Action>
  );
}

const quorumPollIntervalMs = 3_000;

function QuorumPreview(props: {
  readonly node: LiveNode;
  readonly setPossible: (value: boolean) => void;
  readonly setNoVote: (value: boolean) => void;
}): ReactNode {
  const { node, setPossible, setNoVote } = props;
  // The live stream reports reachability only every ten seconds, so request the current state.
  const { data, error } = usePolling<readonly Node[]>("/nodes", "", quorumPollIntervalMs);
  const isPromotion = node.role === "worker";
  const effect = data && (isPromotion ? describePromotion(data) : describeDemotion(data, node.id));
  const isPossible = effect !== undefined && effect.level !== "blocked";
  useEffect(() => setPossible(isPossible), [setPossible, isPossible]);
  const noVote = isPromotion && data !== undefined && isNextManagerNonVoter(data);
  useEffect(() => setNoVote(noVote), [setNoVote, noVote]);
  if (effect === undefined) return <LoadingOrError error={error} />;
  const isLeader = data?.find(({ ID }) => ID === node.id)?.ManagerStatus?.Leader === true;
  return (
    <>
      <Callout level={effect.level}>{effect.text}</Callout>
      {isLeader && isPossible && <p>{node.name} is the leader, so another manager takes over first.</p>}
      {isPromotion && node.state !== "ready" && (
        <Callout level="warning">
          {node.name} is not ready. The promotion takes effect when the node reconnects.
        </Callout>
      )}
    </>
  );
}

export function RemoveNodeAction({ node }: { readonly node: LiveNode }): ReactNode {
  const [, navigate] = useLocation();
  const [isForced, setForced] = useState(false);
  const isManager = node.role === "manager" || node.isManager;
  const needsForce = node.state !== "down" && node.state !== "disconnected";
  // For a node that is down, `force` skips only the check for data. The managers still ask to accept each loss.
  const shouldForce = isForced || !needsForce;
  const remove = async (signal: AbortSignal): Promise<void> => {
    await callApi(`/nodes/${node.id}${shouldForce ? "?force=1" : ""}`, { method: "DELETE", signal });
    navigate("/nodes");
  };
  return (
    <Action
      requiresAdmin
      isIrreversible
      label="Remove"
      title="Remove node"
      icon={Trash2}
      description={`Removes ${node.name} from the cluster and rejects its certificate. To use the host again, join it as a new node.`}
      command={`skein node rm ${shouldForce ? "--force " : ""}${formatNodeArgument(node)}`}
      isSubmitDisabled={isManager || (needsForce && !isForced)}
      onOpen={() => setForced(false)}
      run={remove}
    >
      {isManager ? (
        <Callout level="blocked">
          {node.role === "manager"
            ? `${node.name} is a manager and counts towards quorum. Demote it first.`
            : `${node.name} is still being demoted. Wait until it is a worker.`}
        </Callout>
      ) : (
        <>
          <p>The node is a worker, so the quorum does not change.</p>
          <VolumeWarning id={node.id} />
          {needsForce && (
            <>
              <Callout level="warning">
                {node.name} is not down. To remove it without interrupting its tasks, drain it, and then run{" "}
                <code>skein swarm leave</code> on the host.
              </Callout>
              <CheckboxField label="Force the removal" value={isForced} set={setForced} />
            </>
          )}
        </>
      )}
    </Action>
  );
}

const maxVisibleVolumes = 10;

function VolumeWarning({ id }: { readonly id: string }): ReactNode {
  const { data = [] } = useFetch(`/skein/v1/volumes?node=${id}`);
  const standbys = useStandbyVolumes().data?.filter(({ NodeID }) => NodeID === id) ?? [];
  const current = data.filter((copy) => hasCurrentData(copy) && !isOldCopy(copy));
  const others = [...data.filter(isOldCopy), ...standbys];
  return (
    <>
      {current.length > 0 && (
        <Callout level="blocked">
          The data of these volumes becomes unavailable: {formatNames(current)}. Tasks that need the data wait until the
          host joins again, or until you fail over or recover the service on the volume's page.
        </Callout>
      )}
      {others.length > 0 && (
        <Callout level="warning">
          The node has old copies or standby copies of these volumes: {formatNames(others)}. After the removal, you
          cannot use, download or remove these copies here, and their files stay on the host.
        </Callout>
      )}
    </>
  );
}

function isOldCopy(copy: VolumeCopy): boolean {
  return copy.Content === "data" && (!isCurrentCopy(copy) || formatCopyStatus(copy) === "old copy");
}

function formatNames(copies: readonly { readonly Name: string }[]): string {
  const names = [...new Set(copies.map(({ Name }) => Name))];
  const hiddenCount = names.length - maxVisibleVolumes;
  return names.slice(0, maxVisibleVolumes).join(", ") + (hiddenCount > 0 ? ` and ${hiddenCount} more` : "");
}
