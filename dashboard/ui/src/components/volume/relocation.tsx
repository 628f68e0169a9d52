import { Ban, CircleCheck, CircleX, LoaderCircle } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { ServiceFailover, ServiceMove } from "../../../../../model/api/volume-responses.ts";
import { toSentence } from "../../data/error-text.ts";
import { useCluster } from "../../data/live.ts";
import { useRefreshingFetch } from "../../data/refresh.ts";
import { formatDateTime } from "../format.ts";
import { getMovePath, MoveProgress } from "./move.tsx";
import { Banner, useIsRecent, VolumeLinks } from "./shared.tsx";

/** The operation that has last changed the node of a replica's data, or that is changing it. */
export type Relocation = ({ readonly kind: "move" } & ServiceMove) | ({ readonly kind: "failover" } & ServiceFailover);

export function isUnfinished({ State }: Pick<Relocation, "State">): boolean {
  return State !== "completed" && State !== "failed";
}

/** Polls the last move and the last failover, and returns the newer. Each request fails with 404 if there was none. */
export function useRelocation(
  service: LiveService,
  version: string,
): { readonly isLoading: boolean; readonly relocation: Relocation | undefined } {
  const options = { version, isActive: isUnfinished };
  const move = useRefreshingFetch(getMovePath(service), options);
  const failover = useRefreshingFetch(`/skein/v1/services/${service.id}/failover`, options);
  const isLoading = [move, failover].some(({ data, error }) => data === undefined && error === "");
  const candidates: readonly Relocation[] = [
    ...(failover.data === undefined || failover.isNotFound ? [] : [{ kind: "failover", ...failover.data } as const]),
    ...(move.data === undefined || move.isNotFound ? [] : [{ kind: "move", ...move.data } as const]),
  ];
  const [newest] = candidates.toSorted((left, right) => Date.parse(right.StartedAt) - Date.parse(left.StartedAt));
  return { isLoading, relocation: isLoading ? undefined : (candidates.find(isUnfinished) ?? newest) };
}

interface RelocationProps {
  readonly service: LiveService;
  readonly relocation: Relocation;
}

/** Shows the progress of a move or a failover, and then its result for a few minutes. */
export function RelocationBanner({ service, relocation }: RelocationProps): ReactNode {
  const { From, To = "another node", State } = relocation;
  const isRecent = useIsRecent(relocation.EndedAt);
  if (isUnfinished(relocation))
    return relocation.kind === "move" ? (
      <MoveProgress service={service} move={relocation} />
    ) : (
      <Banner tone="busy" icon={LoaderCircle} title={`Failing over from ${From} to ${To}`}>
        <p>Installing the standby copy from {formatDateTime(relocation.CapturedAt)}.</p>
        <progress aria-label="Progress" />
      </Banner>
    );
  if (!isRecent) return undefined;
  if (State === "completed") return <CompletedBanner service={service} relocation={relocation} />;
  const dataNote = relocation.kind === "move" && <p className="soft">The data stays on {From}.</p>;
  if (relocation.kind === "move" && relocation.IsCanceled === true)
    return (
      <Banner tone="off" icon={Ban} title={`The move to ${To} was canceled`}>
        {dataNote}
      </Banner>
    );
  return (
    <Banner tone="bad" icon={CircleX} title={`${relocation.kind === "move" ? "Move" : "Failover"} to ${To} failed`}>
      <p>{toSentence(relocation.Error ?? "")}</p>
      {dataNote}
    </Banner>
  );
}

/** The operation ends when the data is in place. The user waits for the task, so the banner also follows the task. */
function CompletedBanner({ service, relocation }: RelocationProps): ReactNode {
  const { From, To, Slot, KeptVolumes } = relocation;
  const tasks = [...useCluster().tables.task.values()];
  const isRunning = tasks.some(
    (task) => task.service === service.id && task.slot === Slot && task.state === "running" && !task.isAway,
  );
  const isWaiting = !isRunning && !service.isStopped && Slot <= (service.replicas ?? 0);
  return (
    <Banner
      tone={isWaiting ? "busy" : "good"}
      icon={isWaiting ? LoaderCircle : CircleCheck}
      title={`${relocation.kind === "move" ? "Moved" : "Failed over"} from ${From} to ${To}`}
    >
      {relocation.kind === "failover" && (
        <p>
          {service.name} continues with the data from <b>{formatDateTime(relocation.CapturedAt)}</b>. Later writes are
          not in this copy.
        </p>
      )}
      {isWaiting && <p>The data is in place, but the task is not running yet.</p>}
      {KeptVolumes !== undefined && (
        <p className="soft">
          The earlier data on {To} is kept in <VolumeLinks names={KeptVolumes} />
        </p>
      )}
    </Banner>
  );
}
