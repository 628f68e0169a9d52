import { type ReactNode, useState } from "react";
import type { Grant, Whoami } from "../../../../model/api/responses.ts";
import { Action } from "../components/action.tsx";
import { Badge, CopyButton, Heading, LoadingOrError, RelativeTime } from "../components/common.tsx";
import { quoteShellArgument } from "../components/format.ts";
import { GrantToken, type NewToken } from "../components/grant-token.tsx";
import { Table } from "../components/table.tsx";
import { callApi } from "../data/api.ts";
import { useEvents } from "../data/events.ts";
import { useRole } from "../data/navigation.ts";
import { useFetch } from "../data/use-fetch.ts";

const columns = { Name: "2fr", Permissions: "3fr", Credential: "8rem", Expires: "15rem" };

/** Shows the user's own permissions. Admins also see all grants. */
export function AccessPage(): ReactNode {
  const { data: currentUser } = useFetch<Whoami>("/skein/v1/access/whoami");
  const [granted, setGranted] = useState<NewToken>();
  const isAdmin = useRole("admin");
  return (
    <>
      <div className="title">
        <Heading>Access</Heading>
        <div className="actions">
          <GrantToken onGranted={setGranted} />
        </div>
      </div>
      {currentUser !== undefined && (
        <p>
          Signed in as <b>{currentUser.Name}</b> (role: {formatPermissions(currentUser)}).
          {currentUser.ExpiresAt !== undefined && (
            <>
              {" "}
              Your access expires in <RelativeTime at={Date.parse(currentUser.ExpiresAt)} />.
            </>
          )}
        </p>
      )}
      {granted !== undefined && (
        <div className="fine" role="status">
          The token for <b>{granted.name}</b> will not be shown again. {granted.warnings.join(" ")}
          <span className="command">
            <code>{granted.token}</code>
            <CopyButton text={granted.token} />
          </span>
        </div>
      )}
      {isAdmin && <Grants granted={granted} />}
    </>
  );
}

function Grants({ granted }: { readonly granted: NewToken | undefined }): ReactNode {
  const [revoked, setRevoked] = useState("");
  const latest = useEvents().find(({ Type }) => Type === "grant");
  const { data, error } = useFetch<readonly Grant[]>(
    "/skein/v1/access",
    `${latest?.timeNano} ${granted?.token} ${revoked}`,
  );
  if (data === undefined) return <LoadingOrError error={error} />;
  const renderRow = (grant: Grant): ReactNode => (
    <tr key={grant.ID}>
      <th scope="row">{grant.Name}</th>
      <td>{formatPermissions(grant)}</td>
      <td className="soft">{grant.Credential}</td>
      <td className="with-action">
        <Expiry grant={grant} />
        <Action
          requiresAdmin
          isIrreversible
          label="Revoke"
          description={`Revokes access for ${grant.Name} immediately and closes their open connections.`}
          command={`skein access revoke ${quoteShellArgument(grant.Name)}`}
          run={() => callApi(`/skein/v1/access/${grant.ID}`, { method: "DELETE" }).then(() => setRevoked(grant.ID))}
        />
      </td>
    </tr>
  );
  return <Table columns={columns} rows={data} renderRow={renderRow} empty="No remote access has been granted." />;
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
