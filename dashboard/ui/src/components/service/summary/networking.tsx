import { ExternalLink } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Service } from "../../../../../../model/api/responses.ts";
import type { RouteSummary } from "../../../../../../model/api/route-responses.ts";
import type { PortConfig, ServiceSpec } from "../../../../../../model/service/spec.ts";
import { withFilters } from "../../../data/api.ts";
import { getSortedNodes, isRunning, type ServiceRow } from "../../../data/derive.ts";
import { type Cluster, useCluster } from "../../../data/live.ts";
import { getResourcePath } from "../../../data/navigation.ts";
import { usePolling } from "../../../data/use-polling.ts";
import { RouteBadge, useProblemsVersion } from "../../route/route-table.tsx";
import { Card } from "../../ui/layout.tsx";
import { Items, MutedText, Properties } from "./properties.tsx";

const pollIntervalMs = 5_000;

interface NetworkingProps {
  readonly row: ServiceRow;
  readonly spec: ServiceSpec;
  readonly endpoint: Service["Endpoint"];
}

export function NetworkingCard({ row, spec, endpoint }: NetworkingProps): ReactNode {
  const cluster = useCluster();
  const attachments = spec.TaskTemplate.Networks ?? spec.Networks ?? [];
  const networks = attachments.map(({ Target }) => {
    const network = cluster.tables.network.get(Target);
    return network === undefined ? (
      Target
    ) : (
      <Link key={Target} href={getResourcePath("network", network)}>
        {network.name}
      </Link>
    );
  });
  const dnsNames = new Set(attachments.flatMap(({ Aliases = [] }) => [spec.Name, ...Aliases]));
  const ports = (endpoint.Ports ?? []).map((port) => renderPort(port, findAddress(cluster, row, port)));
  const rows = {
    URLs: row.service.hasRoutes ? <Urls serviceId={row.service.id} /> : <MutedText>No HTTP routes</MutedText>,
    "Published ports": <Items items={ports} />,
    Networks: <Items isInline items={networks} />,
    "DNS names":
      dnsNames.size === 0 ? undefined : (
        <Items isInline items={[...dnsNames].map((name) => <code key={name}>{name}</code>)} />
      ),
  };
  return (
    <Card title="Networking">
      <Properties rows={rows} />
    </Card>
  );
}

function Urls({ serviceId }: { readonly serviceId: string }): ReactNode {
  const path = withFilters("/skein/v1/routes", { service: serviceId });
  const { data, error } = usePolling<readonly RouteSummary[]>(path, useProblemsVersion(), pollIntervalMs);
  if (data === undefined) return <MutedText>{error || "Loading…"}</MutedText>;
  return <Items items={data.flatMap((route) => route.URLs.map((url) => renderUrl(url, route)))} />;
}

function renderUrl(url: string, { Status, Problems }: RouteSummary): ReactNode {
  return (
    <>
      {url.includes("*") ? url : <NewTabLink href={url}>{url}</NewTabLink>}{" "}
      {Status !== "ready" && <RouteBadge status={Status} />}
      {Problems.length > 0 && <div className="soft said">{Problems.join("\n")}</div>}
    </>
  );
}

/** Returns the address of a node that accepts connections on the port. */
function findAddress(cluster: Cluster, { tasks }: ServiceRow, { PublishMode }: PortConfig): string | undefined {
  const nodeIds = new Set(tasks.filter(isRunning).map(({ node }) => node));
  const nodes = getSortedNodes(cluster).filter(
    ({ id, state }) => state === "ready" && (PublishMode === "ingress" || nodeIds.has(id)),
  );
  const address = nodes.map((node) => node.address).find((each) => /^[\da-f.:]+$/i.test(each));
  return address?.includes(":") ? `[${address}]` : address;
}

function renderPort(
  { PublishedPort, TargetPort, Protocol, PublishMode }: PortConfig,
  address: string | undefined,
): ReactNode {
  const host = `${address}:${PublishedPort}`;
  // The protocol is not in the spec, so guess it from the port number.
  const scheme = TargetPort === 443 || TargetPort === 8443 ? "https" : "http";
  const isLinked = Protocol === "tcp" && address !== undefined && Boolean(PublishedPort);
  return (
    <>
      {isLinked ? <NewTabLink href={`${scheme}://${host}`}>{host}</NewTabLink> : PublishedPort || "Random port"} →{" "}
      {TargetPort}/{Protocol} <MutedText>{PublishMode === "host" ? "on each task's node" : "on every node"}</MutedText>
    </>
  );
}

function NewTabLink({ href, children }: { readonly href: string; readonly children: string }): ReactNode {
  return (
    <a href={href} target="_blank" rel="noreferrer">
      {children}
      <ExternalLink />
    </a>
  );
}
