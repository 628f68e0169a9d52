import { CircleCheck, CircleX, LifeBuoy, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import {
  describeFailover,
  describeKeptCopies,
  describeStandby,
  formatSource,
  getFailoverPath,
  getFailoverQuery,
} from "../../../../../client/standby.ts";
import { capitalize } from "../../../../../client/text/table.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { ServiceFailover, StandbyStatus } from "../../../../../model/api/volume-responses.ts";
import { sendChange, useRefreshingFetch } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { Banner, formatCommand, useIsRecent } from "./shared.tsx";
import type { Copies } from "./volume-layout.tsx";
import { getCopyKey } from "./volumes.ts";

/** Refetches when the volume's copies change, so that the banners never contradict the rest of the page. */
export function useStandbys(service: LiveService, copies: Copies): readonly StandbyStatus[] {
  const version = copies.map((copy) => `${getCopyKey(copy)} ${copy.Availability} ${copy.Stale}`).join();
  const { data = [] } = useRefreshingFetch<readonly StandbyStatus[]>(`/skein/v1/standbys?service=${service.id}`, {
    version,
  });
  return data.filter(({ Volumes }) => Volumes.includes(copies[0].Name));
}

/** Shows the age of each standby copy of the volume, and the reason if a recent failover has failed. */
export function StandbyBanners({
  service,
  statuses,
}: {
  readonly service: LiveService;
  readonly statuses: readonly StandbyStatus[];
}): ReactNode {
  return (
    <>
      {statuses[0] !== undefined && <FailedFailover path={getFailoverPath(statuses[0])} />}
      {statuses.map((status) => (
        <StandbyBanner key={status.Slot} service={service} status={status} />
      ))}
    </>
  );
}

function StandbyBanner({
  service,
  status,
}: {
  readonly service: LiveService;
  readonly status: StandbyStatus;
}): ReactNode {
  const { Slot, Copy, IsSourceLost } = status;
  const isHealthy = Copy !== undefined && status.Error === undefined && status.Slowdown === undefined && !IsSourceLost;
  const hasReplicas = (service.replicas ?? 1) > 1;
  const query = new URLSearchParams(getFailoverQuery(status));
  const action = Copy !== undefined && (
    <Action
      // Close an open dialog if the source fails, so that the user cannot confirm a loss without having seen it.
      key={`${IsSourceLost}`}
      label="Fail over"
      title={`Switch ${service.name} to its standby copy`}
      icon={LifeBuoy}
      stack={service.stack}
      isIrreversible={IsSourceLost}
      description={describeFailover(status)}
      command={formatCommand("service failover", service.name, hasReplicas && `--slot=${Slot}`)}
      run={(signal) => sendChange(`${getFailoverPath(status)}?${query.toString()}`, { signal })}
    >
      {IsSourceLost && (
        <ul className="effects">
          <li>Make sure that {formatSource(status)} is off, or that no client can reach it.</li>
          <li>If {formatSource(status)} returns, its task is stopped, and its data is kept as an old copy.</li>
        </ul>
      )}
    </Action>
  );
  return (
    <Banner
      tone={isHealthy ? "good" : "busy"}
      icon={isHealthy ? CircleCheck : TriangleAlert}
      title={hasReplicas ? `Standby copy of replica ${Slot}` : "Standby copy"}
      actions={action}
    >
      <p>{capitalize(describeStandby(status))}.</p>
      {describeKeptCopies(status).map((text) => (
        <p key={text}>{text}.</p>
      ))}
    </Banner>
  );
}

/** The request fails with status 404 if the service has never had a failover. */
function FailedFailover({ path }: { readonly path: string }): ReactNode {
  const { data } = useRefreshingFetch<ServiceFailover>(path, { isActive: ({ State }) => State === "installing" });
  const isRecent = useIsRecent(data?.EndedAt);
  if (data?.State !== "failed" || !isRecent) return undefined;
  return (
    <Banner tone="bad" icon={CircleX} title={`Failover to ${data.To} failed`}>
      <p>{data.Error}</p>
    </Banner>
  );
}
