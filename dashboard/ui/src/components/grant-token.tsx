import { type ReactNode, useState } from "react";
import { toHex } from "../../../../base/bytes.ts";
import type { Grant, Warnings, Whoami } from "../../../../model/api/responses.ts";
import { accessRoles } from "../../../../model/cluster/access.ts";
import { callApi } from "../data/api.ts";
import { useFetch } from "../data/use-fetch.ts";
import { ActionDialog } from "./action.tsx";
import { quoteShellArgument } from "./format.ts";
import { NumberField, SelectField, TextField } from "./ui/form.tsx";

export interface NewToken {
  readonly name: string;
  readonly token: string;
  readonly warnings: readonly string[];
}

interface GrantTokenProps {
  readonly onGranted: (granted: NewToken) => void;
  readonly onClose: () => void;
}

const nanosPerDay = 86_400e9;

/** Throws if a token with this name would sign out the user, or everyone who signs in with a provider's claim. */
async function rejectLockout(name: string): Promise<void> {
  const [user, grants] = await Promise.all([
    callApi<Whoami>("/skein/v1/access/whoami"),
    callApi<readonly Grant[]>("/skein/v1/access"),
  ]);
  const existing = grants.find(({ Name }) => Name === name);
  if (existing?.Credential === "oidc")
    throw new Error(`The grant ${name} is for single sign-on, and a token would replace it. Choose another name.`);
  if (existing !== undefined && user.Credential !== undefined && user.Name === name)
    throw new Error(
      `You are signed in as ${name}, and would lose your access. Choose another name, and revoke ${name} afterwards.`,
    );
}

/** Generates the token in the browser. As with the CLI, managers receive only its digest. */
export function GrantTokenDialog({ onGranted, onClose }: GrantTokenProps): ReactNode {
  const [name, setName] = useState("");
  const [role, setRole] = useState("view");
  const [stacksInput, setStacksInput] = useState("");
  const [days, setDays] = useState("90");
  const stacks = role === "admin" ? [] : stacksInput.split(/[\s,]+/).filter((stack) => stack !== "");
  const replaced = useFetch<readonly Grant[]>("/skein/v1/access").data?.find(({ Name }) => Name === name);
  const grant = async (signal: AbortSignal): Promise<void> => {
    await rejectLockout(name);
    const token = `skein_${toHex(crypto.getRandomValues(new Uint8Array(32)))}`;
    const Digest = toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(token))));
    const body = {
      Name: name,
      Role: role,
      Credential: { Kind: "token", Digest },
      ...(stacks.length > 0 && { Stacks: stacks }),
      ...(days !== "" && { ExpiresIn: Number(days) * nanosPerDay }),
    };
    const data = await callApi<Warnings>("/skein/v1/access", { method: "POST", body, signal });
    onGranted({ name, token, warnings: data.Warnings ?? [] });
  };
  const flags = [
    `--role ${role}`,
    ...stacks.map((stack) => `--stack ${quoteShellArgument(stack)}`),
    ...(days === "" ? [] : [`--expires ${days}d`]),
  ];
  return (
    <ActionDialog
      onClose={onClose}
      label="Grant access"
      description="Creates a token for the dashboard and the API."
      command={`skein access grant ${quoteShellArgument(name || "NAME")} ${flags.join(" ")} --token`}
      run={grant}
    >
      <TextField
        label="Name"
        required
        placeholder="alice"
        hint={replaced && `Replaces the ${replaced.Credential} of ${name}, who has the role ${replaced.Role}.`}
        value={name}
        set={setName}
      />
      <SelectField label="Role" options={accessRoles} value={role} set={setRole} />
      {role !== "admin" && (
        <TextField
          label="Restrict to stacks"
          placeholder="all"
          hint="Separate stack names with commas."
          value={stacksInput}
          set={setStacksInput}
        />
      )}
      <NumberField
        label="Expires in (days)"
        min={1}
        placeholder="after 90 days without use"
        value={days}
        set={setDays}
      />
    </ActionDialog>
  );
}
