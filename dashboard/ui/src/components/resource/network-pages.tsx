import { Network as NetworkIcon } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveNetwork } from "../../../../../model/api/live.ts";
import type { Network } from "../../../../../model/api/responses.ts";
import { requestsEncryption } from "../../../../../model/network/encryption.ts";
import { useCluster } from "../../data/live.ts";
import { getResourcePath } from "../../data/navigation.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { DetailList, NotFound, RelativeTime, StackLink } from "../common.tsx";
import { Card, PageHeader } from "../ui/layout.tsx";
import { CreateNetworkDialog } from "./create-network.tsx";
import { LabelList, omitAutomaticLabels } from "./label-fields.tsx";
import { RemoveAction } from "./remove-action.tsx";
import { ResourceList } from "./resource-list.tsx";
import { compareByName, listServices, usesNetwork } from "./usage.ts";
import { ServiceLinks, UsedByCard } from "./used-by.tsx";

export function NetworksPage(): ReactNode {
  const cluster = useCluster();
  const renderRow = (row: LiveNetwork): ReactNode => (
    <tr key={row.id}>
      <th scope="row">
        <Link href={getResourcePath("network", row)}>{row.name}</Link>
      </th>
      <td>
        <StackLink name={row.stack} />
      </td>
      <td className="soft">
        {row.subnet}
        {row.isInternal && ", internal"}
        {row.isIngress && ", routing mesh"}
      </td>
      <td className="links">
        <ServiceLinks services={listServices(cluster, (service) => usesNetwork(service, row))} />
      </td>
    </tr>
  );
  return (
    <ResourceList
      kind="network"
      title="Networks"
      description="Services on the same network can reach each other by name."
      icon={NetworkIcon}
      columns={{ Name: "3fr", Stack: "2fr", Subnet: "15rem", "Used by": "5fr" }}
      rows={[...cluster.tables.network.values()].sort(compareByName)}
      renderRow={renderRow}
      renderCreateDialog={(close) => <CreateNetworkDialog onClose={close} />}
    />
  );
}

export function NetworkPage({ id }: { readonly id: string }): ReactNode {
  const cluster = useCluster();
  const row = cluster.tables.network.get(id);
  if (row === undefined) return <NotFound kind="network" />;
  const users = listServices(cluster, (service) => usesNetwork(service, row));
  return (
    <>
      <PageHeader
        title={row.name}
        parents={[["Networks", "/networks"]]}
        description={
          row.isIngress ? "The routing mesh uses this network to forward requests to published ports." : undefined
        }
      >
        {!row.isIngress && <RemoveAction kind="network" row={row} users={users} stack={row.stack} next="/networks" />}
      </PageHeader>
      <NetworkDetails row={row} />
      <UsedByCard users={users} empty="No services use this network. Edit a service to attach it." />
    </>
  );
}

function NetworkDetails({ row }: { readonly row: LiveNetwork }): ReactNode {
  const { data, error } = useFetch<Network>(`/networks/${row.id}`);
  const { data: encryption } = useFetch("/skein/v1/encryption");
  const yesOrNo = (value: boolean): string => (value ? "yes" : "no");
  const options = omitAutomaticLabels(data?.Options ?? {});
  const extraDetails = data && {
    Subnet: data.IPAM.Config?.map(({ Subnet }) => Subnet).join(", "),
    Gateway: data.IPAM.Config?.map(({ Gateway }) => Gateway).join(", "),
    Driver: data.Driver,
    Internal: yesOrNo(data.Internal),
    Attachable: yesOrNo(data.Attachable),
    Encrypted: yesOrNo(
      requestsEncryption(data.Options ?? {}) || (data.Driver === "overlay" && encryption?.State === "on"),
    ),
    Created: (
      <>
        <RelativeTime at={Date.parse(data.Created)} /> ago
      </>
    ),
    Options: Object.keys(options).length === 0 ? "" : <LabelList labels={options} />,
    Labels: <LabelList labels={omitAutomaticLabels(data.Labels ?? {})} />,
  };
  return (
    <Card title="Details">
      <DetailList
        details={{ Stack: row.stack && <StackLink name={row.stack} />, Subnet: row.subnet, ...extraDetails }}
      />
      {error !== "" && <p className="error">{error}</p>}
    </Card>
  );
}
