import { type ReactNode, useId, useState } from "react";
import { validateName } from "../../../../../model/parse/name.ts";
import { validateSecretOrConfigSpec } from "../../../../../model/parse/secret-spec.ts";
import { validateStackName } from "../../../../../model/shared/access-name.ts";
import { getStackNames } from "../../data/derive.ts";
import { toSentence } from "../../data/error-text.ts";
import { useCluster } from "../../data/live.ts";
import { SelectField, TextField } from "../ui/form.tsx";
import { hasStackPrefix, type ResourceKind } from "./usage.ts";

interface Identity {
  readonly name: string;
  readonly stack: string;
  readonly fields: ReactNode;
}

/** Provides the name and stack fields of a new network, secret or config. */
export function useIdentity(kind: ResourceKind, stackHint: string): Identity {
  const cluster = useCluster();
  const ownStacks = cluster.caller?.stacks;
  // A grant for STACK--* also covers previews that do not exist yet, but the pattern itself is no stack.
  const namedStacks = ownStacks?.filter((own) => !own.endsWith("*"));
  const [name, setName] = useState("");
  const [stack, setStack] = useState(namedStacks?.[0] ?? "");
  // Read the existing names only once. Otherwise, the entered name would be marked as taken as soon as the new object
  // was created.
  const [takenNames] = useState(() => [...cluster.tables[kind].values()].map((row) => row.name.toLowerCase()));
  const listId = useId();
  const getNameError = (): string => {
    if (name === "") return "Enter a name.";
    if (!isValidName(kind, name))
      return kind === "network"
        ? 'Use up to 63 letters, digits, "-" and "_". Start and end with a letter or digit.'
        : 'Use up to 64 letters, digits, "-", "_" and ".". Start and end with a letter or digit.';
    if (takenNames.includes(name.toLowerCase())) return `A ${kind} with this name already exists.`;
    if (ownStacks !== undefined && stack !== "" && !hasStackPrefix(name, stack))
      return `The name must start with "${stack}_".`;
    return "";
  };
  const isUnknown = stack.trim() !== "" && !getStackNames(cluster).includes(stack.trim());
  const hint = isUnknown ? `No stack is named ${stack.trim()} yet. ${stackHint}` : stackHint;
  const stackProps = { label: "Stack", hint, value: stack, set: setStack };
  const fields = (
    <>
      <TextField
        rejects={/already exists|names must begin|pre-defined network/}
        label="Name"
        placeholder={ownStacks === undefined || stack === "" ? undefined : `${stack}_`}
        value={name}
        set={setName}
        error={getNameError()}
      />
      {namedStacks === undefined || namedStacks.length !== ownStacks?.length ? (
        <TextField
          {...stackProps}
          required={ownStacks !== undefined}
          placeholder={ownStacks?.join(", ") ?? "None"}
          error={stack.trim() === "" ? "" : toSentence(validateStackName(stack.trim()) ?? "")}
          list={listId}
        />
      ) : (
        <SelectField {...stackProps} options={namedStacks} />
      )}
      <datalist id={listId}>
        {getStackNames(cluster).map((known) => (
          <option key={known} value={known} />
        ))}
      </datalist>
    </>
  );
  return { name, stack: stack.trim(), fields };
}

function isValidName(kind: ResourceKind, name: string): boolean {
  try {
    if (kind === "network") validateName(name);
    else validateSecretOrConfigSpec(kind, { Name: name, Labels: {}, Data: btoa("any content") });
    return true;
  } catch {
    return false;
  }
}
