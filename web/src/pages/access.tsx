import { type ReactNode, useState } from "react";
import type { Grant, Whoami } from "../../../model/api/responses.ts";
import { ask } from "../data/api.ts";
import { useAnswer } from "../data/asked.ts";
import { useEvents } from "../data/events.ts";
import { useRole } from "../data/places.ts";
import { Action } from "../parts/action.tsx";
import { Ago, Badge, Copy, Heading, Waiting } from "../parts/common.tsx";
import { GrantToken, type NewToken } from "../parts/grant-token.tsx";
import { Table } from "../parts/table.tsx";
import { shellWord } from "../parts/text.ts";

const columns = { Name: "2fr", Permissions: "3fr", Credential: "8rem", Expires: "15rem" };

/** Shows the user's own permissions. Admins also see all grants. */
export function AccessPage(): ReactNode {
  const { answer: own } = useAnswer<Whoami>("/skein/v1/access/whoami");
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
      {own !== undefined && (
        <p>
          Signed in as <b>{own.Name}</b> (role: {rightsOf(own)}).
          {own.ExpiresAt !== undefined && (
            <>
              {" "}
              Your access expires in <Ago at={Date.parse(own.ExpiresAt)} />.
            </>
          )}
        </p>
      )}
      {granted !== undefined && (
        <div className="fine" role="status">
          The token for <b>{granted.name}</b> will not be shown again. {granted.warnings.join(" ")}
          <span className="command">
            <code>{granted.token}</code>
            <Copy text={granted.token} />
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
  const { answer, error } = useAnswer<readonly Grant[]>(
    "/skein/v1/access",
    `${latest?.timeNano} ${granted?.token} ${revoked}`,
  );
  if (answer === undefined) return <Waiting error={error} />;
  const draw = (grant: Grant): ReactNode => (
    <tr key={grant.ID}>
      <th scope="row">{grant.Name}</th>
      <td>{rightsOf(grant)}</td>
      <td className="soft">{grant.Credential}</td>
      <td className="with-action">
        <Expiry grant={grant} />
        <Action
          isAdmins
          isFinal
          label="Revoke"
          explain={`Revokes access for ${grant.Name} immediately and closes their open connections.`}
          command={`skein access revoke ${shellWord(grant.Name)}`}
          run={() => ask(`/skein/v1/access/${grant.ID}`, { method: "DELETE" }).then(() => setRevoked(grant.ID))}
        />
      </td>
    </tr>
  );
  return <Table columns={columns} rows={answer} draw={draw} empty="No remote access has been granted." />;
}

function Expiry({ grant: { Expired, ExpiresAt } }: { readonly grant: Grant }): ReactNode {
  if (Expired === true) return <Badge tone="bad">expired</Badge>;
  return ExpiresAt === undefined ? (
    <span className="soft">never</span>
  ) : (
    <span>
      <Ago at={Date.parse(ExpiresAt)} /> left
    </span>
  );
}

function rightsOf({ Role, Stacks, Privileged }: Whoami): string {
  return `${Role}${Stacks === undefined ? "" : ` in ${Stacks.join(", ")}`}${Privileged === true ? ", privileged" : ""}`;
}
