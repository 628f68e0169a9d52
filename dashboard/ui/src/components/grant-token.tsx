import { type ReactNode, useState } from "react";
import { toHex } from "../../../../base/bytes.ts";
import type { Warnings } from "../../../../model/api/responses.ts";
import { accessRoles } from "../../../../model/cluster/access.ts";
import { callApi } from "../data/api.ts";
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

/** Generates the token in the browser. As with the CLI, managers receive only its digest. */
export function GrantTokenDialog({ onGranted, onClose }: GrantTokenProps): ReactNode {
  const [name, setName] = useState("");
  const [role, setRole] = useState("view");
  const [stacksInput, setStacksInput] = useState("");
  const [days, setDays] = useState("90");
  const stacks = role === "admin" ? [] : stacksInput.split(/[\s,]+/).filter((stack) => stack !== "");
  const grant = async (signal: AbortSignal): Promise<void> => {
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
      description="Creates a token for the dashboard and the API. Any existing grant with the same name is replaced."
      command={`skein access grant ${quoteShellArgument(name || "NAME")} ${flags.join(" ")} --token`}
      run={grant}
    >
      <TextField label="Name" required placeholder="alice" value={name} set={setName} />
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
      <NumberField label="Expires in (days)" min={1} placeholder="never" value={days} set={setDays} />
    </ActionDialog>
  );
}
