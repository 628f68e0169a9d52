import { Plus, Users } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Grant, Whoami } from "../../../../model/api/responses.ts";
import { formatClaims } from "../../../../model/cluster/oidc.ts";
import { Action } from "../components/action.tsx";
import { Badge, CopyButton, DetailList, LoadingOrError, RelativeTime } from "../components/common.tsx";
import { quoteShellArgument } from "../components/format.ts";
import { accessPath, GrantDialog, type NewToken } from "../components/grant-dialog.tsx";
import { Callout } from "../components/resource/callout.tsx";
import { Table } from "../components/table.tsx";
import { Card, EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { toSentence } from "../data/error-text.ts";
import { useEvents } from "../data/events.ts";
import { sendChange, useRefreshingFetch } from "../data/refresh.ts";
import { useFetch } from "../data/use-fetch.ts";

const columns = { Name: "4fr", Permissions: "3fr", Credential: "3fr", Expires: "15rem" };

const roleDescriptions = {
  view: "Can read services, nodes, logs and metrics, but not secrets, configs or environment values.",
  deploy: "Can also create, update and remove workloads. Access can be limited to specific stacks.",
  admin: "Can also manage nodes, access and cluster settings.",
};

/** Shows the user's own permissions. Admins also see all grants and sessions. */
export function AccessPage(): ReactNode {
  const { data: user, error } = useFetch(`${accessPath}/whoami`);
  return (
    <>
      {user === undefined && <LoadingOrError error={error} />}
      {user?.Role === "admin" && <Grants user={user} />}
      {user !== undefined && user.Role !== "admin" && (
        <PageHeader title="Access" description={<CurrentUser user={user} />} />
      )}
      <Card title="Roles" className="roles">
        <DetailList details={roleDescriptions} />
      </Card>
    </>
  );
}

function CurrentUser({ user }: { readonly user: Whoami }): ReactNode {
  return (
    <>
      Signed in as <b>{user.Name}</b> (role: {formatPermissions(user)}).
      {user.ExpiresAt !== undefined && (
        <>
          {" "}
          Your access expires in <RelativeTime at={Date.parse(user.ExpiresAt)} />.
        </>
      )}
    </>
  );
}

function Grants({ user }: { readonly user: Whoami }): ReactNode {
  const [granted, setGranted] = useState<NewToken>();
  const [isGranting, setGranting] = useState(false);
  const latest = useEvents().find(({ Type }) => Type === "grant");
  const version = `${latest?.timeNano} ${granted?.token}`;
  const grants = useRefreshingFetch(accessPath, { version });
  const sessions = useRefreshingFetch(`${accessPath}?sessions=1`, { version });
  const isListed = grants.data?.some(({ Name }) => Name === granted?.name) === true;
  // Drop the token once its grant was revoked.
  if (granted !== undefined && !isListed && !grants.isRefreshing && grants.error === "") setGranted(undefined);
  const grantButton = (
    <button type="button" className="primary" onClick={() => setGranting(true)}>
      <Plus /> Grant access
    </button>
  );
  const empty = (
    <EmptyState icon={Users} title="No access grants yet" action={grantButton}>
      Create a token to let a teammate or a CI pipeline use the dashboard, the CLI and the API remotely.
    </EmptyState>
  );
  return (
    <>
      <PageHeader title="Access" description={<CurrentUser user={user} />}>
        {grants.data !== undefined && grantButton}
      </PageHeader>
      {isGranting && grants.data !== undefined && (
        <GrantDialog user={user} grants={grants.data} onToken={setGranted} onClose={() => setGranting(false)} />
      )}
      {granted !== undefined && (
        <div className="fine" role="status">
          Copy the token for <b>{granted.name}</b> now. It will not be shown again.{" "}
          {granted.warnings.map(toSentence).join(" ")}
          <span className="command">
            <code>{granted.token}</code>
            <CopyButton text={granted.token} />
          </span>
        </div>
      )}
      {grants.data === undefined || sessions.data === undefined ? (
        <LoadingOrError error={grants.error || sessions.error} />
      ) : (
        <Table
          columns={columns}
          rows={[...grants.data, ...sessions.data]}
          renderRow={(grant) => <GrantRow key={grant.ID} grant={grant} user={user} />}
          empty={empty}
        />
      )}
    </>
  );
}

function GrantRow({ grant, user }: { readonly grant: Grant; readonly user: Whoami }): ReactNode {
  const { ID, Name, Credential, Issuer, Claims = {} } = grant;
  const isSession = Credential === "session";
  const isOwn = user.Credential !== undefined && (user.Name === Name || user.Name.startsWith(`${Name}:`));
  return (
    <tr>
      <th scope="row">{Name}</th>
      <td>{formatPermissions(grant)}</td>
      <td className="soft" title={Issuer}>
        {[Credential, ...formatClaims(Claims)].join(" ")}
      </td>
      <td className="with-action">
        <Expiry grant={grant} />
        <Action
          requiresAdmin
          isIrreversible
          label="Revoke"
          title={`Revoke access for ${Name}`}
          description={
            isSession
              ? `Ends the sessions of ${Name} immediately. The user can sign in again for as long as a grant matches.`
              : `Revokes access for ${Name} immediately and closes their open connections.`
          }
          command={`skein access revoke ${quoteShellArgument(Name)}`}
          run={(signal) => sendChange(`${accessPath}/${ID}`, { method: "DELETE", signal })}
        >
          {isOwn && <Callout level="blocked">You are signed in with this access, and will be signed out.</Callout>}
        </Action>
      </td>
    </tr>
  );
}

function Expiry({ grant: { Expired, ExpiresAt } }: { readonly grant: Grant }): ReactNode {
  if (Expired === true) return <Badge tone="bad">expired</Badge>;
  return ExpiresAt === undefined ? (
    <span className="soft">never</span>
  ) : (
    <span>
      <RelativeTime at={Date.parse(ExpiresAt)} /> left
    </span>
  );
}

function formatPermissions({ Role, Stacks, Privileged }: Whoami): string {
  return `${Role}${Stacks === undefined ? "" : ` in ${Stacks.join(", ")}`}${Privileged === true ? ", privileged" : ""}`;
}
