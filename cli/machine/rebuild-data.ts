import { awaitAll } from "../../base/io/parallel.ts";
import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { RebuildStatus, RunResponse } from "../../model/backup/api.ts";
import { describeLostImage } from "../../model/backup/lost-image.ts";
import { everyLoss } from "../../model/shared/loss-names.ts";
import { formatResult, runsPath } from "../backup/wait.ts";
import type { NodeApi } from "./node-api.ts";
import { getCliMessage, type Session, waitUntil } from "./session.ts";

/* Brings back the data of each replica in `machine init --restore`. */

type LostReplica = RebuildStatus["LostReplicas"][number];

export const rebuildPath = "/skein/v1/rebuild";
const primaryTimeoutMs = 300_000;

export function readRebuildStatus(cluster: NodeApi): Promise<RebuildStatus> {
  return cluster.get(rebuildPath);
}

/**
 * Adds a successor for each lost node without one. No task runs yet, so the leader would put all data on one node. Nodes
 * that succeed no other node come first.
 */
export function completeSuccessors(
  known: ReadonlyMap<string, string>,
  lostIds: readonly string[],
  newIds: readonly string[],
): ReadonlyMap<string, string> {
  const isTaken = (id: string): number => Number([...known.values()].includes(id));
  const candidates = newIds.toSorted((left, right) => isTaken(left) - isTaken(right));
  const added = lostIds
    .filter((id) => !known.has(id))
    .flatMap((id, index) => {
      const successor = candidates[index % candidates.length];
      return successor === undefined ? [] : [[id, successor] as const];
    });
  return new Map([...known, ...added]);
}

/** `successors` maps lost nodes to the nodes that replace them. Throws if data that should have a backup is missing. */
export async function restoreData(
  session: Session,
  cluster: NodeApi,
  successors: ReadonlyMap<string, string>,
): Promise<void> {
  const groups = groupLostNodes((await readRebuildStatus(cluster)).LostReplicas);
  const results = await awaitAll(groups.map((lostIds) => recoverReplicas(session, cluster, lostIds, successors)));
  const errors = new Map(results.flatMap((each) => [...each]));
  await abandonVolumes(session, cluster);
  const { LostReplicas, PendingDumps, MissingImages } = await readRebuildStatus(cluster);
  const failures = LostReplicas.map((replica) => {
    const { Volumes, NodeID } = replica;
    const cause = errors.get(getName(replica)) ?? "its data is not on any new node";
    const fix = `; to start without its data, run "skein volume forget ${Volumes.join(" ")} --node ${NodeID}"`;
    return `${getName(replica)}: ${cause}${Volumes.length > 0 ? fix : ""}`;
  });
  for (const dump of PendingDumps) {
    const report = (cause: string): void => void failures.push(`${dump.Service}: ${cause}`);
    const withoutImage = [dump.Service, ...dump.StoppedServices].find((name) => MissingImages.includes(name));
    if (withoutImage !== undefined) report(describeLostImage(withoutImage));
    else await loadDump(session, cluster, dump).catch((error) => report(getCliMessage(error)));
  }
  if (failures.length === 0) return;
  const alternative = "After a real loss, `skein swarm resume` starts the services without waiting for this data.";
  throw new CliError(
    ["The data of these replicas is not restored:", ...failures.map(escapeLine), alternative].join("\n"),
  );
}

/** The groups are recovered in parallel. Volumes with one name need different nodes, so they must be placed in turn. */
function groupLostNodes(replicas: readonly LostReplica[]): readonly (readonly string[])[] {
  const ids = [...new Set(replicas.map(({ NodeID }) => NodeID))];
  const copies = new Set(replicas.flatMap(({ NodeID, Volumes }) => Volumes.map((name) => `${NodeID}/${name}`)));
  return new Set(replicas.flatMap(({ Volumes }) => Volumes)).size < copies.size ? [ids] : ids.map((id) => [id]);
}

function getName({ Service, Slot }: LostReplica): string {
  return `${Service}.${Slot}`;
}

/** Returns the errors. A replica that shares a volume may have to wait for the replica that has its backup. */
async function recoverReplicas(
  session: Session,
  cluster: NodeApi,
  lostIds: readonly string[],
  successors: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const [errors, recovered] = [new Map<string, string>(), new Set<string>()];
  for (;;) {
    const LostReplicas = (await readRebuildStatus(cluster)).LostReplicas.filter(({ NodeID }) =>
      lostIds.includes(NodeID),
    );
    const pending = LostReplicas.filter(({ Source }) => Source === "backup" || Source === "optional").filter(
      (replica) => !errors.has(getName(replica)) && !recovered.has(getName(replica)),
    );
    const [first] = pending;
    if (first === undefined) return errors;
    const others = pending.filter((other) => other !== first && sharesVolume(first, other));
    const next = others.length === 0 ? first : await selectNewest(cluster, [first, ...others]);
    const recover = (body: object) => postRecovery(cluster, next, body);
    try {
      // If the successor cannot receive the data, the leader chooses a node, or reports why none can.
      const start = () => recover({ Node: successors.get(next.NodeID) }).catch(() => recover({}));
      await completeRun(session, cluster, next, start);
      recovered.add(getName(next));
      for (const other of LostReplicas) if (sharesVolume(next, other)) errors.delete(getName(other));
    } catch (error) {
      errors.set(getName(next), getCliMessage(error));
    }
  }
}

function postRecovery(cluster: NodeApi, { Service, Slot }: LostReplica, body: object): Promise<RunResponse> {
  return cluster.post(`/skein/v1/services/${Service}/recover`, { Slot, ...body });
}

function sharesVolume(left: LostReplica, right: LostReplica): boolean {
  return left.NodeID === right.NodeID && left.Volumes.some((name) => right.Volumes.includes(name));
}

/** Only the first recovery fills a shared volume, so the replica with the newest backup goes first. */
async function selectNewest(
  cluster: NodeApi,
  replicas: readonly [LostReplica, ...LostReplica[]],
): Promise<LostReplica> {
  let newest = { replica: replicas[0], time: 0 };
  for (const replica of replicas) {
    // The recovery itself reports an error later.
    const result = await postRecovery(cluster, replica, { DryRun: true }).catch(getCliMessage);
    const time = typeof result === "string" ? 0 : Date.parse(result.Plan?.Backup.CreatedAt ?? "");
    if (time > newest.time) newest = { replica, time };
  }
  return newest.replica;
}

/** Abandons the volumes that no backup of files can fill. A shared volume stays while another replica may restore it. */
async function abandonVolumes(session: Session, cluster: NodeApi): Promise<void> {
  const { LostReplicas } = await readRebuildStatus(cluster);
  const getPath = ({ NodeID }: LostReplica, volume: string): string =>
    `/skein/v1/volumes/${encodeURIComponent(volume)}/forget?node=${NodeID}&accept=${everyLoss}`;
  const skipped = new Set(
    LostReplicas.filter(({ Source }) => Source === "backup").flatMap((each) =>
      each.Volumes.map((name) => getPath(each, name)),
    ),
  );
  for (const replica of LostReplicas)
    for (const volume of replica.Volumes) {
      const path = getPath(replica, volume);
      if (skipped.has(path)) continue;
      skipped.add(path);
      await cluster.post(path);
      if (replica.Source !== "primary")
        session.log(escapeLine(`${getName(replica)}: volume ${volume} has no backups, and starts empty`));
    }
}

/** Runs the database only for as long as the restore takes. */
async function loadDump(
  session: Session,
  cluster: NodeApi,
  { Service, StoppedServices }: RebuildStatus["PendingDumps"][number],
): Promise<void> {
  session.log(`${Service}: starting the empty database, to load the dump into its primary`);
  try {
    for (const name of StoppedServices) await cluster.post(`/skein/v1/services/${name}/start`);
    await waitUntil(session, `a primary of ${Service}`, primaryTimeoutMs, async () => {
      const { PendingDumps } = await readRebuildStatus(cluster);
      return PendingDumps.find((each) => each.Service === Service)?.Obstacle;
    });
    await completeRun(session, cluster, { Service, Slot: 1 }, () =>
      cluster.post(`/skein/v1/services/${Service}/restore?accept=${everyLoss}`, { SkipBackup: true }),
    );
  } finally {
    for (const name of StoppedServices.toReversed()) await cluster.post(`/skein/v1/services/${name}/stop`);
  }
}

/** Waits for the run of an interrupted command, or else starts a run and waits for it. */
async function completeRun(
  session: Session,
  cluster: NodeApi,
  { Service, Slot }: Pick<LostReplica, "Service" | "Slot">,
  start: () => Promise<RunResponse>,
): Promise<void> {
  const running = (await cluster.get(`${runsPath}?service=${Service}`)).find(
    (run) => (run.Kind === "recover" || run.Kind === "restore") && run.Slot === Slot && run.EndedAt === undefined,
  );
  const { Runs, Warnings } = running ? { Runs: [running.ID], Warnings: [] } : await start();
  const readRun = () => cluster.get(`${runsPath}/${Runs[0]}`);
  await waitUntil(session, `the data of ${Service}.${Slot}`, Number.POSITIVE_INFINITY, async () => {
    const { EndedAt, Message = "queued" } = await readRun();
    return EndedAt === undefined ? Message : undefined;
  });
  const run = await readRun();
  if (run.State === "failed") throw new CliError(run.Error ?? "the run failed");
  session.log(escapeLine(formatResult(run)));
  for (const warning of [...Warnings, ...(run.Warnings ?? [])])
    session.log(escapeLine(`Warning: ${Service}.${Slot}: ${warning}`));
}
