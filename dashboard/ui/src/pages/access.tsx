import { Plus, Users } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Grant, Whoami } from "../../../../model/api/responses.ts";
import { formatClaims } from "../../../../model/cluster/oidc.ts";
import { Action } from "../components/action.tsx";
import { Badge, CopyButton, DetailList, LoadingOrError, RelativeTime } from "../components/common.tsx";
import { quoteShellArgument } from "../components/format.ts";
import { GrantTokenDialog, type NewToken } from "../components/grant-token.tsx";
import { Table } from "../components/table.tsx";
import { Card, EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { callApi } from "../data/api.ts";
import { useEvents } from "../data/events.ts";
import { useRole } from "../data/navigation.ts";
import { useFetch } from "../data/use-fetch.ts";

const columns = { Name: "2fr", Permissions: "3fr", Credential: "3fr", Expires: "15rem" };

const roleDescriptions = {
  view: "Can read services, nodes, logs and metrics, but not secrets, configs or environment values.",
  deploy: "Can also create, update and remove workloads. Access can be limited to specific stacks.",
  admin: "Can also manage nodes, access and cluster settings.",
};

/** Shows the user's own permissions. Admins also see all grants and sessions. */
export function AccessPage(): ReactNode {
  const { data: currentUser } = useFetch<Whoami>("/skein/v1/access/whoami");
  const [granted, setGranted] = useState<NewToken>();
  const [isGranting, setGranting] = useState(false);
  const isAdmin = useRole("admin");
  const grantButton = (
    <button type="button" className="primary" onClick={() => setGranting(true)}>
      <Plus /> Grant access
    </button>
  );
  return (
    <>
      <PageHeader title="Access" description={currentUser !== undefined && <CurrentUser user={currentUser} />}>
        {isAdmin && grantButton}
      </PageHeader>
      {isGranting && <GrantTokenDialog onGranted={setGranted} onClose={() => setGranting(false)} />}
      {granted !== undefined && (
        <div className="fine" role="status">
          Copy the token for <b>{granted.name}</b> now. It will not be shown again. {granted.warnings.join(" ")}
          <span className="command">
            <code>{granted.token}</code>
            <CopyButton text={granted.token} />
          </span>
        </div>
      )}
      {isAdmin && <Grants granted={granted} grantButton={grantButton} />}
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

function Grants({
  granted,
  grantButton,
}: {
  readonly granted: NewToken | undefined;
  readonly grantButton: ReactNode;
}): ReactNode {
  const [revoked, setRevoked] = useState("");
  const latest = useEvents().find(({ Type }) => Type === "grant");
  const version = `${latest?.timeNano} ${granted?.token} ${revoked}`;
  const { data, error } = useFetch<readonly Grant[]>("/skein/v1/access", version);
  const { data: sessions = [] } = useFetch<readonly Grant[]>("/skein/v1/access?sessions=1", version);
  if (data === undefined) return <LoadingOrError error={error} />;
  const renderRow = (grant: Grant): ReactNode => (
    <tr key={grant.ID}>
      <th scope="row">{grant.Name}</th>
      <td>{formatPermissions(grant)}</td>
      <td className="soft" title={grant.Issuer}>
        {[grant.Credential, ...formatClaims(grant.Claims ?? {})].join(" ")}
      </td>
      <td className="with-action">
        <Expiry grant={grant} />
        <Action
          requiresAdmin
          isIrreversible
          label="Revoke"
          title={`Revoke access for ${grant.Name}`}
          description={`Revokes access for ${grant.Name} immediately and closes their open connections.`}
          command={`skein access revoke ${quoteShellArgument(grant.Name)}`}
          run={(signal) =>
            callApi(`/skein/v1/access/${grant.ID}`, { method: "DELETE", signal }).then(() => setRevoked(grant.ID))
          }
        />
      </td>
    </tr>
  );
  const empty = (
    <EmptyState icon={Users} title="No access grants yet" action={grantButton}>
      Create a token to let a teammate or a CI pipeline use the dashboard, the CLI and the API remotely.
    </EmptyState>
  );
  return <Table columns={columns} rows={[...data, ...sessions]} renderRow={renderRow} empty={empty} />;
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
