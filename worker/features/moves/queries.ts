import { stat } from "node:fs/promises";
import type { VolumeIdentity } from "../../../model/cluster/volume.ts";
import type { Topics } from "../../../model/node/query.ts";
import {
  fingerprintsQuery,
  lastWriteQuery,
  missingPathsQuery,
  missingVolumesQuery,
  outsideDataQuery,
  usedPortsQuery,
} from "../../../model/parse/node-queries.ts";
import type { OutsideDataReport, VolumesQuery } from "../../../model/volume/move-protocol.ts";
import { hasExpectedIds } from "../../../model/volume/volume-ids.ts";
import type { Engine } from "../../engine/engine.ts";
import { findUsedPorts } from "../../io/host/used-ports.ts";
import { findLastContainer, findOutsideData } from "../../io/outside-data.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { findLastWrite } from "../../io/volumes/last-write.ts";
import { requireLocalVolume } from "../../io/volumes/local-directory.ts";

/** The leader cannot cancel a query, so the node limits the work itself. */
const queryTimeoutMs = 3_600_000;

/** Handles the leader's read-only queries during a volume move. */
export function createMoveQueries(engine: Engine): Topics {
  return {
    ...missingPathsQuery.handle(findMissingPaths),
    ...usedPortsQuery.handle(findUsedPorts),
    ...missingVolumesQuery.handle((volumes) => findMissingVolumes(engine, volumes)),
    ...lastWriteQuery.handle((name) => findLastWrite(engine, name)),
    ...outsideDataQuery.handle((query) => reportOutsideData(engine, query)),
    ...fingerprintsQuery.handle((query) => computeFingerprints(engine, query)),
  };
}

async function findMissingPaths(paths: readonly string[]): Promise<readonly string[]> {
  const isMissing = ({ code }: NodeJS.ErrnoException): boolean => code === "ENOENT" || code === "ENOTDIR";
  const results = await Promise.all(paths.map((path) => stat(path).then(() => false, isMissing)));
  return paths.filter((_, index) => results[index]);
}

async function findMissingVolumes(engine: Engine, volumes: readonly VolumeIdentity[]): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const { name, ...ids } of volumes) {
    const found = await engine.volumeStore.find(name);
    if (found === undefined || !hasExpectedIds(ids, found)) missing.push(name);
  }
  return missing;
}

async function reportOutsideData(engine: Engine, { serviceId, names }: VolumesQuery): Promise<OutsideDataReport> {
  const containerId = await findLastContainer(engine, serviceId, names[0] ?? "");
  const query = { containerId, volumes: names.map((name) => ({ name })), signal: AbortSignal.timeout(queryTimeoutMs) };
  return { hasContainer: containerId !== undefined, data: await findOutsideData(engine, query) };
}

async function computeFingerprints(engine: Engine, { names }: VolumesQuery): Promise<readonly string[]> {
  const signal = AbortSignal.timeout(queryTimeoutMs);
  const fingerprints: string[] = [];
  for (const name of names) {
    const { directory } = await requireLocalVolume(engine, name);
    fingerprints.push((await listVolumeFiles(directory, { isLive: false, signal })).fingerprint);
  }
  return fingerprints;
}
