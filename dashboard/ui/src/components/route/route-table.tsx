import { Pencil } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { listRouteOptions } from "../../../../../client/service/route-options.ts";
import type { RouteStatus, RouteSummary, RouteTraffic } from "../../../../../model/api/route-responses.ts";
import { useClusterSelector } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { usePermission } from "../../data/permission.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Badge, LoadingOrError, type Tone } from "../common.tsx";
import { formatPercent } from "../format.ts";
import { Table } from "../table.tsx";
import { RouteUrl } from "./route-url.tsx";
import "./route.css";

const pollIntervalMs = 5_000;
const tones: Readonly<Record<RouteStatus, Tone>> = {
  ready: "good",
  degraded: "busy",
  pending: "busy",
  maintenance: "off",
  "no-backends": "bad",
  failing: "bad",
  failed: "bad",
};
const columns = {
  URL: "5fr",
  Service: "2fr",
  Status: "8.5rem",
  Backends: "6rem",
  Certificate: "9.25rem",
  Requests: "6rem",
  Latency: "5rem",
  "5xx": "4.75rem",
  Actions: "2.75rem",
};

/** Shows the routes of one service, or of all services. */
export function RouteTable({ serviceId }: { readonly serviceId?: string }): ReactNode {
  const filters =
    serviceId === undefined ? "" : (`?filters=${encodeURIComponent(`{"service":["${serviceId}"]}`)}` as const);
  const routes = usePolling(`/skein/v1/routes${filters}`, useProblemsVersion(), pollIntervalMs);
  if (routes.data === undefined) return <LoadingOrError error={routes.error} />;
  return (
    <div className="routes">
      <RouteList routes={routes.data} error={routes.error} />
    </div>
  );
}

/** Shows routes with their traffic. `error` is the error of the last attempt to refresh the routes. */
export function RouteList({
  routes,
  error,
}: {
  readonly routes: readonly RouteSummary[];
  readonly error: string;
}): ReactNode {
  const traffic = usePolling("/skein/v1/routes/traffic", "", pollIntervalMs);
  const trafficById = new Map(traffic.error === "" ? traffic.data?.Routes.map((item) => [item.ID, item]) : []);
  const warnings = new Set([error, traffic.error, ...(traffic.data?.Warnings ?? [])].filter(Boolean));
  return (
    <>
      <Table
        columns={columns}
        rows={routes.toSorted((left, right) => getAddress(left).localeCompare(getAddress(right)))}
        renderRow={(route) => <RouteRow key={route.ID} route={route} traffic={trafficById.get(route.ID)} />}
        empty="No routes."
      />
      {warnings.size > 0 && <p className="said error warning">{[...warnings].join("\n")}</p>}
    </>
  );
}

export function RouteBadge({ status }: { readonly status: RouteStatus }): ReactNode {
  return <Badge tone={tones[status]}>{status.replace("-", " ")}</Badge>;
}

/** Returns a string that changes with the managers' problems, so that routes are fetched again together with them. */
export function useProblemsVersion(): string {
  return useClusterSelector(({ problems }) => problems.map(({ id, state }) => `${id} ${state}`).join());
}

function getAddress({ URLs }: RouteSummary): string {
  return URLs[0]?.replace(/^https?:/, "") ?? "";
}

interface RouteRowProps {
  readonly route: RouteSummary;
  readonly traffic: RouteTraffic | undefined;
}

function RouteRow({ route, traffic }: RouteRowProps): ReactNode {
  const { RequestsPerSecond: rate, LatencyMs: latency, Responses5xxPerSecond: errors = 0 } = traffic ?? {};
  const servicePath = getServicePath({ id: route.ServiceID, name: route.ServiceName });
  const mayEdit = usePermission("deploy", route.Stack);
  const options = listRouteOptions(route);
  return (
    <tr>
      <th scope="row">
        {route.URLs.map((url) => (
          <div key={url}>
            <RouteUrl url={url} />
          </div>
        ))}
      </th>
      <td>
        <Link href={`${servicePath}/requests`}>{route.ServiceName}</Link>
      </td>
      <td>
        <RouteBadge status={route.Status} />
      </td>
      <td>
        {route.ReadyBackends}/{route.DesiredBackends}
      </td>
      <td>{describeCertificates(route)}</td>
      <td>{rate !== undefined && `${Number(rate.toFixed(rate < 10 ? 1 : 0))}/s`}</td>
      <td>{latency !== undefined && `${Math.round(latency)} ms`}</td>
      <td>{rate !== undefined && rate > 0 && formatPercent(Math.min(1, errors / rate))}</td>
      <td className="actions">
        {mayEdit && (
          <Link
            className="button icon"
            href={`${servicePath}/edit?route=${route.Name}`}
            aria-label={`Edit route ${route.URLs[0]}`}
            title="Edit route"
          >
            <Pencil />
          </Link>
        )}
      </td>
      {options.length > 0 && (
        <td className="route-options" colSpan={Object.keys(columns).length}>
          <ul aria-label="Options">
            {options.map((option) => (
              <li key={option}>{option}</li>
            ))}
          </ul>
        </td>
      )}
      {route.Problems.length > 0 && (
        <td className={`route-problems said is-${tones[route.Status]}`} colSpan={Object.keys(columns).length}>
          {route.Problems.join("\n")}{" "}
          {(route.Status === "no-backends" || route.Status === "failing") && (
            <Link href={route.Status === "failing" ? `${servicePath}/requests` : servicePath}>
              {route.Status === "failing" ? "View requests" : "View service"}
            </Link>
          )}
        </td>
      )}
    </tr>
  );
}

function describeCertificates({ TLS, Certificates }: RouteSummary): ReactNode {
  if (TLS === "off") return <span className="soft">no TLS</span>;
  const expiries = Certificates.flatMap(({ NotAfter }) => NotAfter ?? []).sort();
  return expiries.length < Certificates.length ? "not issued" : `until ${expiries[0]?.slice(0, 10)}`;
}
