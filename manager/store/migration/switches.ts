import { omit } from "../../../base/collections.ts";
import type { BackupRun } from "../../../model/backup/run.ts";
import { createReplica } from "../../../model/cluster/replica.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { VolumeMove } from "../../../model/volume/move.ts";
import type { Failover, Standby } from "../../../model/volume/standby.ts";
import { type DataSwitch, findSwitch } from "../../../model/volume/switch.ts";
import type { Draft } from "../draft.ts";
import type { StateMigration } from "./migration.ts";

type OldService = Omit<Service, "move" | "failover"> & {
  readonly move?: Omit<VolumeMove, "state"> & {
    readonly state: VolumeMove["state"] | "copying" | "switching";
    readonly pendingStart?: { readonly fingerprints: readonly string[] };
  };
  readonly failover?: Omit<Failover, "state"> & { readonly state: Failover["state"] | "installing" };
};

/** Format 1 stored the progress of each operation in its own row. The operations in flight continue as switches. */
export const migrateSwitches: StateMigration = (draft, now) => {
  for (const service of [...draft.services()]) migrateFailover(draft, service);
  for (const standby of [...draft.standbys()] as readonly (Standby & { readonly isInPlace?: true })[]) {
    const { id, serviceId, slot, volumes, to, capturedAt = 0, isInPlace } = standby;
    if (isInPlace !== true || to === undefined) continue;
    draft.put("standby", omit(standby, ["isInPlace"]));
    const subject = { id, serviceId, slot, volumes, from: to, to, capturedAt, startedAt: now };
    if (findSwitch(draft, id) === undefined) store(draft, { ...subject, source: "standby", phase: "undoing" });
  }
  for (const run of [...draft.unfinishedBackupRuns()] as readonly (BackupRun & { abandoned?: readonly NodeId[] })[]) {
    const { id, service, slot, nodeId: to, heldAt: startedAt, job, abandoned = [] } = run;
    if (service === undefined || to === undefined || startedAt === undefined) continue;
    if ((job?.spec.kind !== "restore" && job?.spec.kind !== "install") || !draft.service(service.id)) continue;
    const subject = { id, serviceId: service.id, slot, volumes: job.spec.volumes.map(({ name }) => name), startedAt };
    store(draft, { ...subject, from: to, to, source: "backup", phase: "switching", abandoned });
  }
  for (const service of [...draft.services()]) migrateMove(draft, service, now);
};

function migrateFailover(draft: Draft, service: Service): void {
  const { failover } = service as OldService;
  if (failover?.state !== "installing") return;
  const standby = draft.standby(failover.standbyId);
  draft.put("service", omit(service, ["failover"]));
  if (standby === undefined) return;
  const subject = { ...omit(failover, ["standbyId", "state"]), id: standby.id, volumes: standby.volumes };
  store(draft, { ...subject, serviceId: service.id, source: "standby", phase: "switching" });
}

function migrateMove(draft: Draft, service: Service, now: number): void {
  const { move } = service as OldService;
  if (move?.to === undefined) return;
  const { state, pendingStart, ...fields } = move;
  if (state === "failed" || (state === "completed" && pendingStart === undefined)) return;
  if (draft.replica(service.id, move.slot)?.switch !== undefined) {
    const error = "another operation has replaced the replica's data";
    draft.put("service", { ...service, move: { ...fields, state: "failed", endedAt: now, error } });
    return;
  }
  const subject = { ...omit(fields, ["endedAt", "keptVolumes"]), serviceId: service.id, to: move.to };
  const phase = ({ copying: "staging", switching: "switching", completed: "starting" } as const)[state];
  store(draft, { ...subject, source: "live", phase, ...(pendingStart && { installed: pendingStart.fingerprints }) });
  draft.put("service", state === "completed" ? { ...service, move: { ...fields, state } } : omit(service, ["move"]));
}

function store(draft: Draft, next: DataSwitch): void {
  const { serviceId, slot, startedAt } = next;
  const row = draft.replica(serviceId, slot) ?? createReplica({ serviceId, slot }, startedAt);
  draft.put("replica", { ...row, switch: next });
}
