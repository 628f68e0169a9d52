import { FileText, KeyRound } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useCluster } from "../../data/live.ts";
import { getResourcePath } from "../../data/navigation.ts";
import { listUnrotatedServices } from "../../data/problems.ts";
import { Badge, RelativeTime, StackLink } from "../common.tsx";
import { pluralize } from "../format.ts";
import { CreateFileDialog } from "./create-file.tsx";
import { ResourceList } from "./resource-list.tsx";
import { compareByName, type FileKind, getOwnerStack, groupVersions, listServices, usesFile } from "./usage.ts";
import { ServiceLinks } from "./used-by.tsx";

const pageSettingsByKind = {
  secret: {
    title: "Secrets",
    icon: KeyRound,
    description: "Passwords, keys and certificates that services mount as files.",
  },
  config: { title: "Configs", icon: FileText, description: "Configuration files that services mount." },
} as const;

/** Lists the newest version of each secret or config. */
export function FilesPage({ kind }: { readonly kind: FileKind }): ReactNode {
  const cluster = useCluster();
  const rows = [...groupVersions(cluster, kind).values()].flatMap(([newest, ...older]) =>
    newest === undefined ? [] : [{ ...newest, stack: getOwnerStack(newest), older }],
  );
  const renderRow = ({ older, ...row }: (typeof rows)[number]): ReactNode => {
    const users = listServices(cluster, (service) =>
      [row, ...older].some((version) => usesFile(service, kind, version)),
    );
    const isIncomplete = listUnrotatedServices(cluster, kind, row.name).length > 0;
    return (
      <tr key={row.id}>
        <th scope="row" className="with-note">
          <Link href={getResourcePath(kind, row)}>{row.name}</Link>
          {isIncomplete && <Badge tone="busy">rotation incomplete</Badge>}
          {!isIncomplete && older.length > 0 && (
            <small className="soft">{pluralize(older.length + 1, "version")}</small>
          )}
        </th>
        <td>
          <StackLink name={row.stack} />
        </td>
        <td className="soft">
          <RelativeTime at={row.createdAt} /> ago
        </td>
        <td className="links">
          <ServiceLinks services={users} />
        </td>
      </tr>
    );
  };
  return (
    <ResourceList
      key={kind}
      kind={kind}
      {...pageSettingsByKind[kind]}
      columns={{ Name: "5fr", Stack: "2fr", Created: "8rem", "Used by": "5fr" }}
      rows={rows.sort(compareByName)}
      renderRow={renderRow}
      renderCreateDialog={(close) => <CreateFileDialog kind={kind} onClose={close} />}
    />
  );
}
