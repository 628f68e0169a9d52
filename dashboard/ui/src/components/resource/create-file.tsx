import { type ReactNode, useState } from "react";
import { useLocation } from "wouter";
import { stackLabel } from "../../../../../model/labels/affinity.ts";
import { callApi } from "../../data/api.ts";
import { getResourcePath } from "../../data/navigation.ts";
import { ActionDialog } from "../action.tsx";
import { quoteShellArgument } from "../format.ts";
import { createContent, encodeContent, withContentArgument } from "./content.ts";
import { ContentFields } from "./content-fields.tsx";
import { useIdentity } from "./identity-fields.tsx";
import { formatLabelFlags, LabelFields, type LabelRow, toLabels } from "./label-fields.tsx";
import type { FileKind } from "./usage.ts";

/** Unlike Docker's stack label, this label does not cause `stack rm` or `stack deploy --prune` to remove the object. */
const ownerLabel = "skein.stack";

const descriptions = {
  secret: "A secret holds sensitive data, such as a password or a key. Its content cannot be displayed after creation.",
  config: "A config holds a file that is not sensitive, such as nginx.conf.",
} as const;

export function CreateFileDialog({
  kind,
  onClose,
}: {
  readonly kind: FileKind;
  readonly onClose: () => void;
}): ReactNode {
  const [, navigate] = useLocation();
  const stackHint = `Makes the ${kind} available to users who have access to the stack. Declare it as external in the compose file.`;
  const { name, stack, fields } = useIdentity(kind, stackHint);
  const [content, setContent] = useState(createContent);
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const Labels = { ...toLabels(rows), ...(stack !== "" && { [ownerLabel]: stack }) };
  const command = [`skein ${kind} create`, ...formatLabelFlags(Labels), quoteShellArgument(name || "NAME")].join(" ");
  const run = async (signal: AbortSignal): Promise<void> => {
    const body = { Name: name, Labels, Data: encodeContent(content) };
    const { ID } = await callApi<{ readonly ID: string }>(`/${kind}s/create`, { method: "POST", body, signal });
    navigate(getResourcePath(kind, { id: ID, name }));
  };
  return (
    <ActionDialog
      label={`Create ${kind}`}
      description={descriptions[kind]}
      command={withContentArgument(command, content)}
      {...{ run, onClose }}
    >
      {fields}
      <ContentFields kind={kind} content={content} set={setContent} />
      <LabelFields rows={rows} set={setRows} reserved={{ [ownerLabel]: "Stack", [stackLabel]: "Stack" }} />
    </ActionDialog>
  );
}
