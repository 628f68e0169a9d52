import type { ReactNode } from "react";
import { Link } from "wouter";
import { compare, type ServiceRow } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { getResourcePath } from "../../data/navigation.ts";
import { Table } from "../table.tsx";
import { Card } from "../ui/layout.tsx";
import { ServiceLinks } from "../volume/shared.tsx";
import { VolumeTable } from "../volume/volume-table.tsx";

const kindNames = { network: "Network", secret: "Secret", config: "Config" } as const;

/** Lists the resources that belong to the stack, or that its services use. */
export function StackResources({
  stack,
  rows,
}: {
  readonly stack: string;
  readonly rows: readonly ServiceRow[];
}): ReactNode {
  const { tables } = useCluster();
  const names = new Set(rows.map(({ service }) => service.name));
  const resources = (["network", "secret", "config"] as const).flatMap((kind) =>
    [...tables[kind].values()]
      .map((row) => ({
        kind,
        row,
        users: rows.flatMap(({ service }) => (service[`${kind}s`].includes(row.id) ? [service.name] : [])),
      }))
      .filter(({ row, users }) => row.stack === stack || users.length > 0)
      .sort((left, right) => compare(left.row.name, right.row.name)),
  );
  return (
    <>
      <Card title="Volumes">
        <VolumeTable
          filter={({ Stack, Services }) => Stack === stack || Services.some((name) => names.has(name))}
          empty="The stack has no volumes."
        />
      </Card>
      <Card title="Networks, secrets and configs">
        <Table
          columns={{ Name: "3fr", Type: "2fr", "Used by": "4fr" }}
          rows={resources}
          renderRow={({ kind, row, users }) => (
            <tr key={row.id}>
              <th scope="row">
                <Link href={getResourcePath(kind, row)}>{row.name}</Link>
              </th>
              <td>
                {kindNames[kind]} {row.stack !== stack && <span className="soft">(external)</span>}
              </td>
              <td>
                <ServiceLinks names={users} />
              </td>
            </tr>
          )}
          empty="The stack has no networks, secrets or configs."
        />
      </Card>
    </>
  );
}
