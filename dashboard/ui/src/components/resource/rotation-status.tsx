import type { ReactNode } from "react";
import { Link } from "wouter";
import { listUses } from "../../../../../client/stack/rotation.ts";
import type { LiveSecretOrConfig, LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { listUnrotatedServices } from "../../data/problems.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Badge, type Tone } from "../common.tsx";
import { Problems } from "../problem/problems.tsx";
import { describeUpdate } from "../service/update-label.ts";
import { Card } from "../ui/layout.tsx";
import { Callout } from "./callout.tsx";
import { ResumeAction } from "./rotate.tsx";
import { type FileKind, listServices, usesFile } from "./usage.ts";

interface RotationStatusProps {
  readonly kind: FileKind;
  /** Newest first. */
  readonly versions: readonly LiveSecretOrConfig[];
}

/** Shows each service's progress until all services run the newest version. */
export function RotationStatus({ kind, versions }: RotationStatusProps): ReactNode {
  const cluster = useCluster();
  const [newest, ...older] = versions;
  if (newest === undefined || older.length === 0) return undefined;
  const users = listServices(cluster, (service) => versions.some((version) => usesFile(service, kind, version)));
  const unrotatedIds = listUnrotatedServices(cluster, kind, newest.name);
  const candidates = users.filter((service) => isUpdating(service) || unrotatedIds.includes(service.id));
  if (candidates.length === 0) return undefined;
  return <StatusCard {...{ kind, newest, older, users, candidates }} isIncomplete={unrotatedIds.length > 0} />;
}

interface StatusCardProps {
  readonly kind: FileKind;
  readonly newest: LiveSecretOrConfig;
  readonly older: readonly LiveSecretOrConfig[];
  readonly users: readonly LiveService[];
  /** The services that use this secret or config and may not have finished updating to its newest version. */
  readonly candidates: readonly LiveService[];
  /** Whether the managers report services that the rotation has not updated. */
  readonly isIncomplete: boolean;
}

interface Progress {
  readonly tone: Tone;
  readonly label: string;
  readonly detail: string;
}

function StatusCard({ kind, newest, older, users, candidates, isIncomplete }: StatusCardProps): ReactNode {
  // Fetch each service's previous spec, to determine whether its update is part of the rotation or an unrelated change.
  const filters = encodeURIComponent(JSON.stringify({ id: candidates.map(({ id }) => id) }));
  // A long list of IDs would exceed the server's limit on the request header size, so fetch all services instead.
  const path = filters.length > 8_000 ? "/services" : `/services?filters=${filters}`;
  const revisions = candidates.map(({ revision }) => revision).join();
  const { data = [] } = useFetch<readonly Service[]>(path, revisions);
  const usedOlderVersion = ({ id }: LiveService): boolean => {
    const previousSpec = data.find(({ ID }) => ID === id)?.PreviousSpec;
    const names = previousSpec === undefined ? [] : listUses(kind, previousSpec).map(({ name }) => name);
    return older.some(({ name }) => names.includes(name));
  };
  const getProgress = (service: LiveService): Progress => {
    const state = service.update?.state ?? "";
    const outdatedVersion = older.find((version) => usesFile(service, kind, version));
    if (outdatedVersion !== undefined) {
      // Ignore a rollback that happened before the newest version was created, because it is unrelated to the rotation.
      const isRolledBack = state.startsWith("rollback") && (service.update?.at ?? 0) >= newest.createdAt;
      const label = isRolledBack ? "rolled back" : "not updated";
      return { tone: isRolledBack ? "bad" : "busy", label, detail: `Uses ${outdatedVersion.name}` };
    }
    if (!isUpdating(service) || !usedOlderVersion(service))
      return { tone: "good", label: "up to date", detail: `Uses ${newest.name}` };
    if (service.update?.hold === "canary_ready")
      return { ...describeUpdate(service.update), detail: "Open the service to promote the canary" };
    return state === "paused"
      ? { tone: "bad", label: "update paused", detail: "Open the service to see the cause" }
      : { tone: "busy", label: "updating", detail: "Replacing tasks" };
  };
  const rows = users.map((service) => ({ service, ...getProgress(service) }));
  const doneCount = rows.filter(({ tone }) => tone === "good").length;
  if (doneCount === rows.length) return undefined;
  const failedIds = rows.filter(({ tone }) => tone === "bad").map(({ service }) => service.id);
  return (
    <Card
      title={isIncomplete ? "Rotation incomplete" : "Rotation in progress"}
      description={`Services updated to ${newest.name}: ${doneCount} of ${rows.length}`}
      actions={isIncomplete ? <ResumeAction kind={kind} row={newest} /> : undefined}
    >
      <ul className="service-rows">
        {rows.map(({ service, tone, label, detail }) => (
          <li key={service.id}>
            <Link href={getServicePath(service)}>{service.name}</Link>
            <span className="soft">{detail}</span>
            <Badge tone={tone}>{label}</Badge>
          </li>
        ))}
      </ul>
      {failedIds.length > 0 && (
        <>
          <Problems about={failedIds} />
          <Callout level="warning">
            If the new content has caused the failure, select “Rotate” and enter the correct content. Resuming applies
            the same content again.
          </Callout>
        </>
      )}
    </Card>
  );
}

function isUpdating({ update }: LiveService): boolean {
  return update?.state === "updating" || update?.state === "paused";
}
