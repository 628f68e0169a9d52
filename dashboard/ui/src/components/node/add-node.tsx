import { RefreshCw } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { JoinTokenResponse, Node, Swarm } from "../../../../../model/api/responses.ts";
import type { Role } from "../../../../../model/node/node.ts";
import { callApi } from "../../data/api.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { CommandLine, LoadingOrError } from "../common.tsx";
import { quoteShellArgument } from "../format.ts";
import { Callout } from "../resource/callout.tsx";
import { Choice } from "../resource/choice.tsx";
import { HiddenText } from "../resource/hidden-text.tsx";
import { formatLabelFlags, LabelFields, type LabelRow, toLabels } from "../resource/label-fields.tsx";
import { Dialog } from "../ui/dialog.tsx";
import { SelectField } from "../ui/form.tsx";
import { describePromotion, isNextManagerNonVoter } from "./quorum.ts";
import "./node.css";

export function AddNodeDialog({ onClose }: { readonly onClose: () => void }): ReactNode {
  const [role, setRole] = useState<Role>("worker");
  const { data: nodes, error } = useFetch<readonly Node[]>("/nodes");
  const managers = nodes?.flatMap(({ ManagerStatus }) => ManagerStatus ?? []) ?? [];
  const address = (managers.find(({ Leader }) => Leader) ?? managers[0])?.Addr ?? "MANAGER:2377";
  const effect = nodes && role === "manager" ? describePromotion(nodes) : undefined;
  const noVote = nodes !== undefined && role === "manager" && isNextManagerNonVoter(nodes);
  return (
    <Dialog
      title="Add node"
      size="wide"
      description="Workers run tasks. Managers also store the cluster state and serve the API."
      onClose={onClose}
    >
      <div className="add-node">
        <Choice label="Role" options={{ worker: "Worker", manager: "Manager" }} value={role} set={setRole} />
        {effect && <Callout level={effect.level}>{effect.text}</Callout>}
        <section aria-label="Join from the new host">
          <h3>Join from the new host</h3>
          <p className="soft">If Skein is installed on the host, run this command there as root.</p>
          {nodes === undefined ? (
            <LoadingOrError error={error} />
          ) : (
            <JoinCommand key={role} role={role} address={address} noVote={noVote} />
          )}
        </section>
        <section aria-label="Install and join over SSH">
          <h3>Or install and join over SSH</h3>
          <p className="soft">
            Run this command on your own computer. It installs Skein on the host and needs no token.
          </p>
          <CommandLine
            text={`skein machine add ${noVote ? "--no-vote " : role === "manager" ? "--manager " : ""}USER@HOST`}
          />
        </section>
        <menu>
          <button type="button" onClick={onClose}>
            Close
          </button>
        </menu>
      </div>
    </Dialog>
  );
}

interface AdditionalToken extends JoinTokenResponse {
  readonly labels: readonly string[];
}

function JoinCommand(props: { readonly role: Role; readonly address: string; readonly noVote: boolean }): ReactNode {
  const { role, address, noVote } = props;
  const { data: swarm, error } = useFetch<Swarm>("/swarm");
  const [rotatedToken, setRotatedToken] = useState<string>();
  const [additional, setAdditional] = useState<AdditionalToken>();
  if (swarm === undefined) return <LoadingOrError error={error} />;
  const getToken = ({ JoinTokens }: Swarm): string => (role === "worker" ? JoinTokens.Worker : JoinTokens.Manager);
  const rotate = async (signal: AbortSignal): Promise<void> => {
    const { Version, Spec } = await callApi<Swarm>("/swarm", { signal });
    const flag = role === "worker" ? "rotateWorkerToken" : "rotateManagerToken";
    await callApi(`/swarm/update?version=${Version.Index}&${flag}=true`, { method: "POST", body: Spec, signal });
    setRotatedToken(getToken(await callApi<Swarm>("/swarm", { signal })));
    setAdditional(undefined);
  };
  return (
    <>
      <HiddenText
        noun="token"
        before={`skein swarm join ${noVote ? "--no-vote " : ""}--token `}
        secret={additional?.Token ?? rotatedToken ?? getToken(swarm)}
        after={` ${quoteShellArgument(address)}`}
      />
      <p className="soft" role="status">
        {additional === undefined
          ? `${rotatedToken === undefined ? "" : "The token was rotated. "}This token is valid until you rotate it.`
          : describeToken(additional)}
      </p>
      <div className="token-actions">
        <CreateTokenAction role={role} onCreated={setAdditional} />
        <Action
          requiresAdmin
          isIrreversible
          label="Rotate token"
          icon={RefreshCw}
          description={`Replaces the ${role} token and revokes all additional ${role} tokens. Nodes that have already joined are not affected.`}
          command={`skein swarm join-token --rotate ${role}`}
          run={rotate}
        />
      </div>
    </>
  );
}

function describeToken({ ExpiresAt, labels }: AdditionalToken): string {
  const expiry = ExpiresAt === undefined ? "does not expire" : `expires on ${new Date(ExpiresAt).toLocaleString()}`;
  const effect = labels.length === 0 ? "" : ` and sets the labels ${labels.join(", ")}`;
  return `This additional token ${expiry}${effect}. Copy the command now, because the token is shown only once.`;
}

/** The values are numbers of hours. */
const lifetimes = [
  { value: "1", label: "1 hour" },
  { value: "24", label: "1 day" },
  { value: "168", label: "7 days" },
  { value: "720", label: "30 days" },
  { value: "", label: "Never" },
];

function CreateTokenAction(props: {
  readonly role: Role;
  readonly onCreated: (token: AdditionalToken) => void;
}): ReactNode {
  const { role, onCreated } = props;
  const [hours, setHours] = useState("1");
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const Labels = toLabels(rows);
  const flags = [...(hours === "" ? [] : [`--expires ${hours}h`]), ...formatLabelFlags(Labels)];
  const run = async (signal: AbortSignal): Promise<void> => {
    const body = { Role: role, Labels, ...(hours !== "" && { ExpiresIn: Number(hours) * 3_600 }) };
    const token = await callApi("/skein/v1/join-tokens", { method: "POST", body, signal });
    onCreated({ ...token, labels: Object.entries(Labels).map(([key, value]) => `${key}=${value}`) });
  };
  return (
    <Action
      requiresAdmin
      label="Create expiring token"
      title="Create token"
      submitLabel="Create token"
      description={`Creates an additional ${role} token, for example for cloud-init. Any number of nodes can join with it until it expires.`}
      command={["skein swarm join-token", ...flags, role].join(" ")}
      run={run}
    >
      <SelectField
        label="Expires after"
        options={lifetimes}
        value={hours}
        set={setHours}
        error={flags.length === 0 ? "Select an expiry or add a label." : ""}
      />
      <LabelFields
        hint="These labels are set on each joining node before it receives its first task."
        rows={rows}
        set={setRows}
      />
    </Action>
  );
}
