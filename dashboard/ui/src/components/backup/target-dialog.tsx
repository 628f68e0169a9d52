import { Download } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { getErrorMessage } from "../../../../../base/error.ts";
import type { TargetRequest, TargetSummary } from "../../../../../model/backup/api.ts";
import { getTargetKind, type TargetKind } from "../../../../../model/backup/target.ts";
import { downloadFile } from "../../data/download.ts";
import { sendChange } from "../../data/refresh.ts";
import { ActionDialog } from "../action.tsx";
import { CopyButton, LoadingOrError } from "../common.tsx";
import { CheckboxField, SelectField, TextAreaField, TextField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { backupsPath } from "./status.tsx";

export const targetKinds: Readonly<
  Record<TargetKind, { readonly label: string; readonly example: string; readonly hint: string }>
> = {
  s3: {
    label: "S3 bucket",
    example: "s3:https://s3.example.com/backups",
    hint: "The format is s3:https://HOST/BUCKET[/PREFIX].",
  },
  sftp: {
    label: "SFTP server",
    example: "sftp:backup@nas:skein",
    hint: "The format is sftp:USER@HOST:PATH or sftp://USER@HOST:PORT//PATH.",
  },
  directory: {
    label: "Directory",
    example: "/mnt/backups",
    hint: "An absolute path that exists on every node. Mount shared storage at this path. Otherwise, a node's backups are lost if the node fails.",
  },
};

/**
 * If a field has a `file`, the displayed CLI command reads the credential from that file. The credential therefore
 * never appears in the command.
 */
const credentialFields = [
  { name: "AccessKeyId", kind: "s3", label: "Access key ID", flag: "--access-key-id", isRequired: true },
  {
    name: "SecretAccessKey",
    kind: "s3",
    label: "Secret access key",
    flag: "--secret-key-file",
    file: "secret.txt",
    isRequired: true,
  },
  { name: "Region", kind: "s3", label: "Region", flag: "--region", isRequired: false },
  {
    name: "CaCertificate",
    kind: "s3",
    label: "Certificate of a private CA",
    flag: "--ca-cert",
    file: "ca.pem",
    isRequired: false,
    isMultiline: true,
  },
  {
    name: "SshKey",
    kind: "sftp",
    label: "SSH private key (no passphrase)",
    flag: "--ssh-key",
    file: "id_ed25519",
    isRequired: true,
    isMultiline: true,
  },
  {
    name: "KnownHosts",
    kind: "sftp",
    label: "Host key from ssh-keyscan",
    flag: "--known-hosts",
    file: "known_hosts",
    isRequired: true,
    isMultiline: true,
  },
] as const;
type CredentialField = (typeof credentialFields)[number];

/** Adds a backup target, or edits the given target. */
export function TargetDialog({
  target,
  onClose,
}: {
  readonly target?: TargetSummary;
  readonly onClose: () => void;
}): ReactNode {
  const isNew = target === undefined;
  const [name, setName] = useState(target?.Name ?? "");
  const [kind, setKind] = useState<TargetKind>(target?.Kind ?? "s3");
  const [url, setUrl] = useState(target?.URL ?? "");
  const [credentials, setCredentials] = useState<NonNullable<TargetRequest["Credentials"]>>({});
  const [schedule, setSchedule] = useState(target?.ClusterSchedule ?? "");
  const [keep, setKeep] = useState(target?.ClusterKeep ?? "");
  const [key, setKey] = useState("");
  const [skipsCheck, setSkipsCheck] = useState(false);
  const [allowsLocal, setAllowsLocal] = useState(target?.AllowLocal === true);
  const [isDefault, setDefault] = useState(target?.Default === true);
  const [lostRepository, setLostRepository] = useState("");
  const fields = credentialFields.filter((field) => field.kind === kind);
  const filledFields = fields.filter((field) => credentials[field.name]);
  const keepsCredentials = target?.Kind === kind;
  const body: TargetRequest = {
    ...(isNew && { Name: name, Key: key }),
    ...(url !== target?.URL && { URL: url }),
    ...(filledFields.length > 0 && {
      Credentials: Object.fromEntries(filledFields.map((field) => [field.name, credentials[field.name]])),
    }),
    ...(schedule !== (target?.ClusterSchedule ?? "") && { ClusterSchedule: schedule }),
    ...(schedule !== "" && keep !== (target?.ClusterKeep ?? "") && { ClusterKeep: keep }),
    ...(!isNew && isDefault !== target.Default && { Default: isDefault }),
    ...(lostRepository !== "" && { CreateRepository: lostRepository.trim() }),
    // A new URL resets the setting, so it is sent again.
    ...(kind === "directory" &&
      allowsLocal !== (url === target?.URL && target.AllowLocal === true) && { AllowLocal: allowsLocal }),
  };
  const flags = [
    ...filledFields.flatMap((field) => [field.flag, "file" in field ? field.file : credentials[field.name]]),
    ...(body.ClusterSchedule === undefined ? [] : ["--cluster-schedule", schedule]),
    ...(body.ClusterKeep === undefined ? [] : ["--cluster-keep", keep]),
    body.AllowLocal !== undefined && `--allow-local=${body.AllowLocal}`,
    body.Default !== undefined && `--default=${body.Default}`,
    body.CreateRepository !== undefined && `--create-repository=${body.CreateRepository}`,
    skipsCheck && "--skip-check",
  ];
  const renderCredential = (field: CredentialField): ReactNode => (
    <Credential
      key={field.name}
      field={field}
      isRequired={field.isRequired && !keepsCredentials}
      value={credentials[field.name] ?? ""}
      set={(value) => setCredentials({ ...credentials, [field.name]: value })}
    />
  );
  const path = `${backupsPath}/targets${isNew ? "" : `/${encodeURIComponent(name)}/update`}`;
  return (
    <ActionDialog
      label={isNew ? "Add target" : "Save"}
      title={isNew ? "Add a backup target" : `Edit ${name}`}
      description={
        isNew
          ? "A target stores encrypted backups outside the cluster. A manager checks that it can read the target."
          : "Leave the credentials empty to keep them unchanged. Existing backups are not copied to a new URL."
      }
      command={
        isNew
          ? formatCommand("backup target add --key-file backup.key", ...flags, name || "NAME", url || "URL")
          : formatCommand("backup target update", ...flags, body.URL !== undefined && `--url=${url}`, name)
      }
      isSubmitDisabled={Object.keys(body).length === 0}
      run={(signal) => sendChange(path, { body: { ...body, SkipCheck: skipsCheck }, signal })}
      onClose={onClose}
    >
      <div className="columns">
        {isNew && (
          <TextField
            required
            label="Name"
            rejects={/already exists|^Name:|invalid .*name/i}
            placeholder="offsite"
            value={name}
            set={setName}
          />
        )}
        <SelectField<TargetKind>
          label="Type"
          value={kind}
          set={setKind}
          options={(["s3", "sftp", "directory"] as const).map((value) => ({ value, label: targetKinds[value].label }))}
        />
      </div>
      <TextField
        required
        label="URL"
        rejects={/^URL:|^Failed to read the backup target(?!.*Host key verification failed)/s}
        placeholder={targetKinds[kind].example}
        hint={targetKinds[kind].hint}
        error={
          url !== "" && getTargetKind(url) !== kind
            ? `The URL does not match the type. Use a URL such as ${targetKinds[kind].example}.`
            : undefined
        }
        value={url}
        set={setUrl}
      />
      {kind === "directory" && (
        <CheckboxField
          label="Allow the nodes' own disks"
          hint="Raises no alert if the directory is not shared storage."
          value={allowsLocal}
          set={setAllowsLocal}
        />
      )}
      {fields.length > 0 && (
        <div className="columns">{fields.filter((field) => field.isRequired).map(renderCredential)}</div>
      )}
      <div className="columns">
        <TextField
          label="Cluster state schedule (optional)"
          rejects={/^ClusterSchedule/}
          hint="Backs up services, secrets and configs. The first target starts with @daily."
          value={schedule}
          set={setSchedule}
        />
        <TextField
          label="Cluster state retention"
          rejects={/^ClusterKeep/}
          disabled={schedule === ""}
          hint="The default is 7d/4w/6m. Enter all to keep all backups."
          value={keep}
          set={setKeep}
        />
      </div>
      {!isNew && (
        <CheckboxField
          label="Default target"
          hint="Receives the backups of all services that name no target."
          value={isDefault}
          set={setDefault}
        />
      )}
      {isNew && <EncryptionKey value={key} set={setKey} />}
      <details className="more-settings">
        <summary>More settings</summary>
        <div className="fields">
          {fields.filter((field) => !field.isRequired).map(renderCredential)}
          {!isNew && (
            <TextField
              label="Lost repository to create again"
              hint="A path such as stacks/shop, or all. The next backup starts a new, empty repository there."
              rejects={/^CreateRepository|^Repository \S+ is not lost|^Failed to check that repository/}
              value={lostRepository}
              set={setLostRepository}
            />
          )}
          <CheckboxField label="Skip the connection check" value={skipsCheck} set={setSkipsCheck} />
        </div>
      </details>
    </ActionDialog>
  );
}

interface ValueProps {
  readonly value: string;
  readonly set: (value: string) => void;
}

function Credential({
  field,
  isRequired,
  ...binding
}: ValueProps & { readonly field: CredentialField; readonly isRequired: boolean }): ReactNode {
  const props = {
    label: field.label,
    rejects: new RegExp(
      `^Credentials\\.${field.name}${field.name === "KnownHosts" ? "|Host key verification failed" : ""}`,
    ),
    required: isRequired,
    ...binding,
  };
  if ("isMultiline" in field) return <TextAreaField rows={2} {...props} />;
  return <TextField {...props} {...("file" in field && { type: "password", autoComplete: "new-password" })} />;
}

/** The key is shown before the target is created, because no later response contains it. */
function EncryptionKey({ value, set }: ValueProps): ReactNode {
  const [source, setSource] = useState<"new" | "existing">("new");
  const [pasted, setPasted] = useState("");
  const [generated, setGenerated] = useState("");
  const [error, setError] = useState("");
  const [isStored, setStored] = useState(false);
  useEffect(() => {
    import("age-encryption")
      .then(({ generateX25519Identity }) => generateX25519Identity())
      .then(setGenerated, (reason: unknown) => setError(`failed to generate a key: ${getErrorMessage(reason)}`));
  }, []);
  const key = source === "new" ? generated : (/AGE-SECRET-KEY-1[0-9A-Z]+/.exec(pasted)?.[0] ?? "");
  useEffect(() => set(key), [set, key]);
  return (
    <>
      <SelectField<"new" | "existing">
        label="Encryption key"
        value={source}
        set={setSource}
        options={[
          { value: "new", label: "Generate a new key" },
          { value: "existing", label: "Use the key of an existing target" },
        ]}
      />
      {source === "existing" && (
        <TextField
          required
          type="password"
          autoComplete="new-password"
          label="Existing key"
          error={value === "" ? "A key starts with AGE-SECRET-KEY-1." : undefined}
          value={pasted}
          set={setPasted}
        />
      )}
      {source === "new" && generated === "" && <LoadingOrError error={error} />}
      {source === "new" && generated !== "" && (
        <>
          <code className="backup-key">{generated}</code>
          <div className="tools">
            <button type="button" onClick={() => downloadFile("backup.key", [`${generated}\n`])}>
              <Download /> Download key
            </button>
            <CopyButton text={generated} label="Copy key" />
          </div>
          <CheckboxField
            required
            label="I have stored the key outside the cluster"
            hint="The key is never shown again. If the cluster is lost, no backup can be restored without it."
            value={isStored}
            set={setStored}
          />
        </>
      )}
    </>
  );
}
