import type { ReactNode } from "react";
import { Link, useLocation } from "wouter";
import type { LiveNetwork, LiveSecretOrConfig, LiveService } from "../../../../model/api/live.ts";
import type { Network } from "../../../../model/api/responses.ts";
import { Action } from "../components/action.tsx";
import { DetailList, Heading, NotFound, RelativeTime, StackLink } from "../components/common.tsx";
import { formatLabels, quoteShellArgument } from "../components/format.ts";
import { ServiceTable } from "../components/service/service-table.tsx";
import { Table } from "../components/table.tsx";
import { callApi } from "../data/api.ts";
import { compare, getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { useFetch } from "../data/use-fetch.ts";

/* Networks, secrets and configs, with the services that use them. Their contents are never requested. */

const kinds = {
  network: { title: "Networks", fact: "Subnet", create: "skein network create --driver overlay NAME" },
  secret: { title: "Secrets", fact: "Created", create: "skein secret create NAME FILE" },
  config: { title: "Configs", fact: "Created", create: "skein config create NAME FILE" },
} as const;

type Kind = keyof typeof kinds;
type Resource = LiveNetwork | LiveSecretOrConfig;

const maxVisibleUsers = 6;

export function ResourcesPage({ kind }: { readonly kind: Kind }): ReactNode {
  const { tables } = useCluster();
  const { title, fact, create } = kinds[kind];
  const services = [...tables.service.values()];
  const renderRow = (row: Resource): ReactNode => {
    const users = services.filter((service) => usesResource(service, kind, row)).sort(compareByName);
    return (
      <tr key={row.id}>
        <th scope="row">
          <Link href={`/${kind}s/${row.id}`}>{row.name}</Link>
        </th>
        <td>
          <StackLink name={row.stack} />
        </td>
        <td className="soft">{renderSummary(row)}</td>
        <td className="links">
          {users.slice(0, maxVisibleUsers).map(({ id, name }) => (
            <Link key={id} href={`/services/${id}`}>
              {name}
            </Link>
          ))}
          {users.length > maxVisibleUsers && <span className="soft">and {users.length - maxVisibleUsers} more</span>}
          {users.length === 0 && <span className="soft">not in use</span>}
        </td>
      </tr>
    );
  };
  return (
    <>
      <Heading>{title}</Heading>
      <Table
        columns={{ Name: "3fr", Stack: "2fr", [fact]: "13rem", "Used by": "5fr" }}
        rows={[...tables[kind].values()].sort(compareByName)}
        renderRow={renderRow}
        empty={
          <>
            No {kind}s yet. To create one, run: <code>{create}</code>
          </>
        }
      />
    </>
  );
}

export function ResourcePage({ kind, id }: { readonly kind: Kind; readonly id: string }): ReactNode {
  const cluster = useCluster();
  const [, navigate] = useLocation();
  const row = cluster.tables[kind].get(id);
  if (row === undefined) return <NotFound kind={kind} />;
  const users = getServiceRows(cluster).filter(({ service }) => usesResource(service, kind, row));
  const isRemovable = users.length === 0 && !isIngress(row) && cluster.caller?.stacks?.includes(row.stack) !== false;
  const remove = async (): Promise<void> => {
    await callApi(`/${kind}s/${id}`, { method: "DELETE" });
    navigate(`/${kind}s`);
  };
  const details = { Stack: row.stack && <StackLink name={row.stack} />, [kinds[kind].fact]: renderSummary(row) };
  return (
    <>
      <div className="title">
        <Heading>{row.name}</Heading>
        <span className="soft">{kind}</span>
        <div className="actions">
          {isRemovable && (
            <Action
              isIrreversible
              label="Remove"
              description={`Removes the ${kind} ${row.name}. Services cannot roll back to revisions that used it.`}
              command={`skein ${kind} rm ${quoteShellArgument(row.name)}`}
              run={remove}
            />
          )}
        </div>
      </div>
      {kind === "network" ? <NetworkDetails id={id} details={details} /> : <DetailList details={details} />}
      <h2>Used by</h2>
      {users.length === 0 ? <p className="soft">Not used by any service.</p> : <ServiceTable rows={users} />}
    </>
  );
}

function NetworkDetails({
  id,
  details,
}: {
  readonly id: string;
  readonly details: Readonly<Record<string, ReactNode>>;
}): ReactNode {
  const { data } = useFetch<Network>(`/networks/${id}`);
  const more = data && {
    Subnet: data.IPAM.Config?.map(({ Subnet }) => Subnet).join(", "),
    Driver: data.Driver,
    Internal: data.Internal ? "yes" : "no",
    Attachable: data.Attachable ? "yes" : "no",
    Options: formatUserLabels(data.Options),
    Labels: formatUserLabels(data.Labels),
  };
  return <DetailList details={{ ...details, ...more }} />;
}

/** Formats labels without the automatically added stack namespace and VXLAN ID. */
function formatUserLabels(labels: Network["Labels"] | null): string {
  return formatLabels(
    Object.fromEntries(
      Object.entries(labels ?? {}).filter(([key]) => !/\.(?:stack\.namespace|vxlanid_list)$/.test(key)),
    ),
  );
}

function renderSummary(row: Resource): ReactNode {
  return "subnet" in row ? (
    `${row.subnet}${row.isInternal ? ", internal" : ""}`
  ) : (
    <>
      <RelativeTime at={row.createdAt} /> ago
    </>
  );
}

function usesResource(service: LiveService, kind: Kind, row: Resource): boolean {
  return isIngress(row) ? service.ports.length > 0 : service[`${kind}s`].includes(row.id);
}

function isIngress(row: Resource): boolean {
  return "isIngress" in row && row.isIngress;
}

function compareByName(left: { readonly name: string }, right: { readonly name: string }): number {
  return compare(left.name, right.name);
}
