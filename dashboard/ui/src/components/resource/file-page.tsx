import { Download, RefreshCw } from "lucide-react";
import { type ReactNode, useMemo } from "react";
import { Link } from "wouter";
import type { LiveSecretOrConfig } from "../../../../../model/api/live.ts";
import type { SecretOrConfig } from "../../../../../model/api/responses.ts";
import { downloadFile } from "../../data/download.ts";
import { useCluster } from "../../data/live.ts";
import { getResourcePath } from "../../data/navigation.ts";
import { usePermission } from "../../data/permission.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Badge, CopyButton, DetailList, LoadingOrError, NotFound, RelativeTime, StackLink } from "../common.tsx";
import { formatBytes } from "../format.ts";
import { Table } from "../table.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { Card, PageHeader } from "../ui/layout.tsx";
import { decodeBase64, decodeText } from "./content.ts";
import { LabelList, omitAutomaticLabels } from "./label-fields.tsx";
import { RemoveAction } from "./remove-action.tsx";
import { RotateDialog } from "./rotate.tsx";
import { RotationStatus } from "./rotation-status.tsx";
import {
  type FileKind,
  getBaseName,
  getOwnerStack,
  groupVersions,
  hasStackPrefix,
  listServices,
  usesFile,
} from "./usage.ts";
import { ServiceLinks, UsedByCard } from "./used-by.tsx";

/** The page of one version of a secret or config. */
export function FilePage({ kind, id }: { readonly kind: FileKind; readonly id: string }): ReactNode {
  const row = useCluster().tables[kind].get(id);
  return row === undefined ? <NotFound kind={kind} /> : <FileView key={id} kind={kind} row={row} />;
}

function FileView({ kind, row }: { readonly kind: FileKind; readonly row: LiveSecretOrConfig }): ReactNode {
  const cluster = useCluster();
  const { data, error } = useFetch<SecretOrConfig>(`/${kind}s/${row.id}`);
  const content = useMemo(() => decodeContent(data?.Spec.Data), [data]);
  const isDeployer = usePermission("deploy");
  const stack = getOwnerStack(row);
  const versions = groupVersions(cluster, kind).get(getBaseName(row)) ?? [row];
  const successor = versions.find(({ id }) => id !== row.id);
  const users = listServices(cluster, (service) => usesFile(service, kind, row));
  // Users who are limited to a stack can create only names with that stack's prefix. They therefore cannot rotate an
  // object that an admin has shared with the stack under another name.
  const mayRotate = isDeployer && (cluster.caller?.stacks === undefined || hasStackPrefix(getBaseName(row), stack));
  const isNewest = versions[0] === row;
  const details = {
    Stack: stack && <StackLink name={stack} />,
    Created: (
      <>
        <RelativeTime at={row.createdAt} /> ago
      </>
    ),
    Content: kind === "secret" ? "Cannot be displayed" : "",
    "Template driver": data?.Spec.Templating?.Name,
    Labels: data && <LabelList labels={omitAutomaticLabels(data.Spec.Labels)} />,
  };
  return (
    <>
      <PageHeader
        title={row.name}
        parents={[[kind === "secret" ? "Secrets" : "Configs", `/${kind}s`]]}
        status={!isNewest && <Badge tone="off">older version</Badge>}
      >
        {mayRotate && (data !== undefined || kind === "secret") && (
          <DialogButton
            className="primary"
            label="Rotate"
            icon={RefreshCw}
            renderDialog={(close) => (
              <RotateDialog kind={kind} row={row} text={content?.editableText ?? ""} onClose={close} />
            )}
          />
        )}
        <RemoveAction
          {...{ kind, row, users }}
          next={successor === undefined ? `/${kind}s` : getResourcePath(kind, successor)}
        />
      </PageHeader>
      <RotationStatus kind={kind} versions={versions} />
      <Card title="Details">
        <DetailList details={details} />
        {error !== "" && <p className="error">{error}</p>}
      </Card>
      {kind === "config" && !isDeployer && (
        <Card title="Content">
          <p className="soft">Reading the content of a config requires the deploy role.</p>
        </Card>
      )}
      {kind === "config" && isDeployer && error === "" && <ContentCard name={row.name} content={content} />}
      <UsedByCard users={users} empty={`No service uses this ${versions.length > 1 ? "version" : kind}.`} />
      {versions.length > 1 && <VersionsCard kind={kind} versions={versions} />}
    </>
  );
}

interface DecodedContent {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly text: string | undefined;
  readonly editableText: string | undefined;
}

function decodeContent(data: string | undefined): DecodedContent | undefined {
  if (data === undefined) return undefined;
  const bytes = decodeBase64(data);
  const text = decodeText(bytes);
  // Text with carriage returns is not editable, because a text area would silently convert them to line feeds.
  return { bytes, text, editableText: text?.includes("\r") === true ? undefined : text };
}

function ContentCard({
  name,
  content,
}: {
  readonly name: string;
  readonly content: DecodedContent | undefined;
}): ReactNode {
  if (content === undefined) return <LoadingOrError />;
  const { bytes, text } = content;
  const actions = (
    <>
      {text !== undefined && <CopyButton text={text} label="Copy content" />}
      <button type="button" onClick={() => downloadFile(name, [bytes])}>
        <Download /> Download
      </button>
    </>
  );
  return (
    <Card title="Content" description={formatBytes(bytes.length)} actions={actions}>
      {text === undefined ? (
        <p className="soft">The content is binary. Download it to inspect it.</p>
      ) : (
        <pre className="config-content">{text}</pre>
      )}
    </Card>
  );
}

function VersionsCard({
  kind,
  versions,
}: {
  readonly kind: FileKind;
  readonly versions: readonly LiveSecretOrConfig[];
}): ReactNode {
  const cluster = useCluster();
  const renderRow = (version: LiveSecretOrConfig): ReactNode => (
    <tr key={version.id}>
      <th scope="row" className="with-note">
        <Link href={getResourcePath(kind, version)}>{version.name}</Link>
        {version === versions[0] && <Badge tone="good">newest</Badge>}
      </th>
      <td className="soft">
        <RelativeTime at={version.createdAt} /> ago
      </td>
      <td className="links">
        <ServiceLinks services={listServices(cluster, (service) => usesFile(service, kind, version))} />
      </td>
    </tr>
  );
  return (
    <Card title="Versions" description="Remove an older version when you no longer need to roll back to it.">
      <Table
        columns={{ Version: "1fr", Created: "8rem", "Used by": "1fr" }}
        rows={versions}
        renderRow={renderRow}
        empty=""
      />
    </Card>
  );
}
