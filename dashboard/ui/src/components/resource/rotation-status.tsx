import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveSecretOrConfig, LiveService } from "../../../../../model/api/live.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { Badge, type Tone } from "../common.tsx";
import { Card } from "../ui/layout.tsx";
import { ResumeAction } from "./rotate.tsx";
import { type FileKind, listServices, usesFile } from "./usage.ts";

interface Progress {
  readonly tone: Tone;
  readonly label: string;
  readonly detail: string;
  readonly isOutdated?: true;
}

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
  const rows = users.map((service) => {
    const outdated = older.find((version) => usesFile(service, kind, version));
    return { service, ...getProgress(service, newest, outdated) };
  });
  const doneCount = rows.filter(({ tone }) => tone === "good").length;
  if (doneCount === rows.length) return undefined;
  const isResumable = rows.some(({ isOutdated }) => isOutdated);
  return (
    <Card
      title={isResumable || rows.some(({ tone }) => tone === "bad") ? "Rotation incomplete" : "Rotation in progress"}
      description={`Services on ${newest.name}: ${doneCount} of ${rows.length}`}
      actions={isResumable ? <ResumeAction kind={kind} row={newest} /> : undefined}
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
    </Card>
  );
}

function getProgress({ update }: LiveService, newest: LiveSecretOrConfig, outdated?: LiveSecretOrConfig): Progress {
  // An update from before the newest version existed is unrelated to the rotation.
  const state = update !== undefined && update.at >= newest.createdAt ? update.state : undefined;
  if (outdated !== undefined) {
    const isRolledBack = state?.startsWith("rollback") === true;
    const label = isRolledBack ? "rolled back" : "not updated";
    return { tone: isRolledBack ? "bad" : "busy", label, detail: `Uses ${outdated.name}`, isOutdated: true };
  }
  if (state === "paused") return { tone: "bad", label: "update paused", detail: "Open the service to see the cause" };
  if (state === "updating") return { tone: "busy", label: "updating", detail: "Replacing tasks" };
  return { tone: "good", label: "up to date", detail: `Uses ${newest.name}` };
}
