import { LifeBuoy, Settings } from "lucide-react";
import type { ReactNode } from "react";
import {
  describeFailover,
  describeStandby,
  formatSource,
  getFailoverPath,
  getFailoverQuery,
} from "../../../../../client/standby.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import type { StandbyStatus } from "../../../../../model/api/volume-responses.ts";
import { getStandbyPolicy } from "../../../../../model/labels/features/standby.ts";
import { toSentence } from "../../data/error-text.ts";
import { sendChange, useRefreshingFetch } from "../../data/refresh.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { Callout } from "../resource/callout.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { Card } from "../ui/layout.tsx";
import { formatCommand } from "./shared.tsx";
import { StandbySettingsDialog } from "./standby-settings.tsx";
import type { Copies } from "./volume-layout.tsx";
import { getCopyKey } from "./volumes.ts";

/** Refetches when the volume's copies change, so that the card never contradicts the rest of the page. */
export function useStandbys(service: LiveService, copies: Copies): FetchState<readonly StandbyStatus[]> {
  const version = copies.map((copy) => `${getCopyKey(copy)} ${copy.Availability} ${copy.Stale}`).join();
  const state = useRefreshingFetch(`/skein/v1/standbys?service=${service.id}`, { version });
  return { ...state, data: state.data?.filter(({ Volumes }) => Volumes.includes(copies[0].Name)) };
}

interface StandbyCardProps {
  readonly service: LiveService;
  readonly statuses: readonly StandbyStatus[];
}

export function StandbyCard({ service, statuses }: StandbyCardProps): ReactNode {
  // The managers list a replica only once they have planned its first copy.
  const { data, error } = useRefreshingFetch<Service>(`/services/${service.id}`);
  const isOn = statuses.length > 0 || (data && getStandbyPolicy(data.Spec) !== undefined);
  const settings = isOn !== undefined && (
    <DialogButton
      label={isOn ? "Standby settings" : "Set up a standby copy"}
      icon={Settings}
      stack={service.stack}
      renderDialog={(onClose) => <StandbySettingsDialog service={service} onClose={onClose} />}
    />
  );
  return (
    <Card title="Standby copy" actions={settings}>
      {isOn === undefined && <LoadingOrError error={error} />}
      {isOn === true && statuses.length === 0 && <p>The standby copy is on, but the first copy has not started yet.</p>}
      {isOn === false && (
        <p className="soft">This volume has no standby copy on another node, so the service cannot fail over.</p>
      )}
      {statuses.map((status) => (
        <p key={status.Slot}>
          {(service.replicas ?? 1) > 1 && <b>Replica {status.Slot}: </b>}
          {toSentence(describeStandby(status))}
        </p>
      ))}
    </Card>
  );
}

export function FailoverAction({
  service,
  status,
  copies,
}: {
  readonly service: LiveService;
  readonly status: StandbyStatus;
  readonly copies: Copies;
}): ReactNode {
  const { Slot, Copy, IsSourceLost } = status;
  const hasReplicas = (service.replicas ?? 1) > 1;
  const replaced = copies.find(({ NodeID, ExpiresAt }) => NodeID === status.Target?.NodeID && ExpiresAt !== undefined);
  const query = new URLSearchParams(getFailoverQuery(status));
  return (
    Copy !== undefined && (
      <Action
        // Close an open dialog if the source fails, so that the user cannot confirm a loss without having seen it.
        key={`${IsSourceLost}`}
        label="Fail over"
        title={`Switch ${service.name} to its standby copy`}
        icon={LifeBuoy}
        stack={service.stack}
        isIrreversible={IsSourceLost}
        description={
          IsSourceLost ? "Starts the task on the node with the standby copy." : toSentence(describeFailover(status))
        }
        command={formatCommand("service failover", service.name, hasReplicas && `--slot=${Slot}`)}
        run={(signal) => sendChange(`${getFailoverPath(status)}?${query.toString()}`, { signal })}
      >
        {replaced !== undefined && (
          <Callout level="warning">
            The old copy that an earlier move has left on {replaced.Hostname} is deleted.
          </Callout>
        )}
        {IsSourceLost && <Callout level="blocked">{toSentence(describeFailover(status))}</Callout>}
        {IsSourceLost && (
          <ul className="effects">
            <li>Make sure that {formatSource(status)} is off, or that no client can reach it.</li>
            <li>If {formatSource(status)} returns, its task is stopped, and its data is kept as an old copy.</li>
          </ul>
        )}
      </Action>
    )
  );
}
