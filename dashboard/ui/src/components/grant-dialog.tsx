import { type ReactNode, useState } from "react";
import { generateSessionToken } from "../../../../client/authorization.ts";
import type { Grant, Warnings, Whoami } from "../../../../model/api/responses.ts";
import { accessRoles } from "../../../../model/cluster/access.ts";
import { validateCallerName, validateGrantedStack } from "../../../../model/shared/access-name.ts";
import { callApi } from "../data/api.ts";
import { getStackNames } from "../data/derive.ts";
import { toSentence } from "../data/error-text.ts";
import { useCluster } from "../data/live.ts";
import { sendChange } from "../data/refresh.ts";
import { ActionDialog } from "./action.tsx";
import { Callout } from "./resource/callout.tsx";
import { CheckboxField, NumberField, SelectField, TextAreaField, TextField } from "./ui/form.tsx";
import { formatCommand } from "./volume/shared.tsx";

export interface NewToken {
  readonly name: string;
  readonly token: string;
  readonly warnings: readonly string[];
}

interface GrantDialogProps {
  readonly user: Whoami;
  readonly grants: readonly Grant[];
  readonly onToken: (granted: NewToken) => void;
  readonly onClose: () => void;
}

type GrantKind = "token" | "people" | "pipeline";

const kinds: readonly { readonly value: GrantKind; readonly label: string }[] = [
  { value: "token", label: "A token" },
  { value: "people", label: "People who use single sign-on" },
  { value: "pipeline", label: "A CI pipeline's ID token" },
];

export const accessPath = "/skein/v1/access";
const nanosPerDay = 86_400e9;
const maxDays = 36_500;

/** Generates a token in the browser. As with the CLI, managers receive only its digest. */
export function GrantDialog({ user, grants, onToken, onClose }: GrantDialogProps): ReactNode {
  const [nameInput, setName] = useState("");
  const [kind, setKind] = useState<GrantKind>("token");
  const [claimsInput, setClaims] = useState("");
  const [issuer, setIssuer] = useState("github");
  const [role, setRole] = useState("view");
  const [stacksInput, setStacks] = useState("");
  const [isPrivileged, setPrivileged] = useState(false);
  const [daysInput, setDays] = useState<string>();
  const name = nameInput.trim();
  const days = daysInput ?? (kind === "token" ? "90" : "");
  const stacks = role === "admin" ? [] : stacksInput.split(/[\s,]+/).filter(Boolean);
  const claims = claimsInput.split("\n").flatMap((line) => line.trim() || []);
  const Privileged = role === "deploy" && isPrivileged;
  const grant = async (signal: AbortSignal): Promise<void> => {
    const body = {
      Name: name,
      Role: role,
      Privileged,
      ...(stacks.length > 0 && { Stacks: stacks }),
      ...(days !== "" && { ExpiresIn: Number(days) * nanosPerDay }),
    };
    if (kind !== "token") {
      const Claims = Object.fromEntries(claims.map(parseClaim));
      const Credential = { Kind: "oidc", Claims, ...(kind === "pipeline" && { Issuer: issuer.trim() }) };
      return await sendChange(accessPath, { body: { ...body, Credential }, signal });
    }
    const { token, digest: Digest } = await generateSessionToken();
    const request = { method: "POST", body: { ...body, Credential: { Kind: "token", Digest } }, signal };
    const data = await callApi<Warnings>(accessPath, request);
    onToken({ name, token, warnings: data.Warnings ?? [] });
  };
  const flags = [
    ...["--role", role],
    ...stacks.flatMap((stack) => ["--stack", stack]),
    Privileged && "--privileged",
    ...(days === "" ? [] : ["--expires", `${days}d`]),
    ...(kind === "pipeline" ? ["--issuer", issuer.trim()] : []),
    ...(kind === "token" ? ["--token"] : claims.flatMap((claim) => ["--claim", claim])),
  ];
  const replaced = grants.find(({ Name }) => Name === name);
  const nameError = name === "" ? undefined : (validateCallerName(name) ?? findLockout(user, replaced, kind));
  return (
    <ActionDialog
      onClose={onClose}
      label="Grant access"
      description="Gives a role for the dashboard, the CLI and the API."
      command={formatCommand("access grant", name || "NAME", ...flags)}
      run={grant}
    >
      <SelectField label="Grant to" options={kinds} value={kind} set={setKind} />
      <TextField
        label="Name"
        required
        placeholder={{ token: "alice", people: "developers", pipeline: "ci" }[kind]}
        error={nameError && toSentence(nameError)}
        value={nameInput}
        set={setName}
      />
      {replaced !== undefined && nameError === undefined && (
        <Callout level="blocked">
          This replaces the grant {name} (role {replaced.Role}).{" "}
          {replaced.Credential === "oidc" ? "Its sessions end." : `Its ${replaced.Credential} stops working.`}
        </Callout>
      )}
      {kind === "pipeline" && (
        <TextField
          required
          label="CI issuer"
          hint="github, gitlab, or the issuer URL of another CI system."
          rejects={/^Credential\.Issuer/}
          value={issuer}
          set={setIssuer}
        />
      )}
      {kind !== "token" && (
        <TextAreaField
          required
          rows={2}
          label="Claims"
          placeholder={kind === "people" ? "groups=developers" : "repository=acme/shop"}
          hint="One NAME=VALUE per line. All of them must match."
          error={findClaimError(claims)}
          rejects={/claim/i}
          value={claimsInput}
          set={setClaims}
        />
      )}
      <SelectField label="Role" options={accessRoles} value={role} set={setRole} />
      {role !== "admin" && <StacksField stacks={stacks} value={stacksInput} set={setStacks} />}
      {role === "deploy" && (
        <CheckboxField
          label="Privileged"
          hint="Allows bind mounts and other settings that give control of the hosts."
          value={isPrivileged}
          set={setPrivileged}
        />
      )}
      <NumberField
        label="Expires in (days)"
        min={1}
        max={maxDays}
        placeholder={kind === "token" ? "after 90 days without use" : "never"}
        value={days}
        set={setDays}
      />
    </ActionDialog>
  );
}

/** Returns an error if the new grant would sign out the user, or everyone who signs in with a claim. */
function findLockout(user: Whoami, replaced: Grant | undefined, kind: GrantKind): string | undefined {
  if (replaced === undefined) return undefined;
  const { Name } = replaced;
  if (replaced.Credential === "oidc" && kind === "token")
    return `The grant ${Name} is for single sign-on, and a token would replace it. Choose another name.`;
  // The name of a session is GRANT:USER.
  return user.Credential !== undefined && user.Name.split(":")[0] === Name
    ? `You are signed in with the grant ${Name}, and would lose your access. Choose another name, and revoke ${Name} afterwards.`
    : undefined;
}

function parseClaim(line: string): readonly [name: string, value: string] {
  const [name = "", ...value] = line.split("=");
  return [name.trim(), value.join("=").trim()];
}

/** A repeated name would silently replace the earlier value. */
function findClaimError(claims: readonly string[]): string | undefined {
  const malformed = claims.find((line) => parseClaim(line).includes(""));
  if (malformed !== undefined) return `Write "${malformed}" as NAME=VALUE.`;
  const names = claims.map((line) => parseClaim(line)[0]);
  const repeated = names.find((name, index) => names.indexOf(name) < index);
  return repeated && `The claim ${repeated} can have only one value. Create a grant for each value.`;
}

function StacksField(props: {
  readonly stacks: readonly string[];
  readonly value: string;
  readonly set: (value: string) => void;
}): ReactNode {
  const { stacks, ...binding } = props;
  const existing = getStackNames(useCluster());
  const unknown = stacks.filter((stack) => !existing.includes(stack.replace(/--\*$/, "")));
  return (
    <TextField
      label="Restrict to stacks"
      placeholder="all"
      hint={
        unknown.length === 0
          ? "Separate stack names with commas."
          : `No stack is named ${unknown.join(" or ")} yet. Check the spelling.`
      }
      error={toSentence(stacks.map(validateGrantedStack).find(Boolean) ?? "")}
      rejects={/^Stacks:/}
      {...binding}
    />
  );
}
