import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { assertPresent } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { decodeEntry } from "../../manager/store/codec.ts";
import { restoreSnapshot } from "../../manager/store/snapshot.ts";
import { apply, type State } from "../../manager/store/state.ts";
import { realFiles } from "../../raft/io/files.ts";
import { KeyRing } from "../../raft/io/keys.ts";
import { readSnapshot } from "../../raft/io/snapshot/file.ts";
import { load } from "../../raft/io/startup.ts";

/*
 * Reads the archives in test/data/releases. Each archive was written by the code of one release, and contains:
 * - m1: the state directory of the only manager, with a Raft snapshot and the log after it.
 * - w1, w2: the state directories of a killed worker and of a stopped worker.
 * - network: the files of the network driver, from another cluster.
 * - cluster.age: a cluster backup, and target: a backup target, if the release had them.
 * - manifest.json: see `Manifest`.
 * write/scenario.ts lists the objects.
 */

// biome-ignore lint/suspicious/noExplicitAny: JSON in the format of another release.
export type Json = any;

/** The cluster as the release itself reported it. */
export interface Manifest {
  readonly writtenAt: Instant;
  /** The stored rows, by table. */
  readonly rows: Readonly<Record<string, readonly Json[]>>;
  /** The responses to GET requests, by path. */
  readonly responses: Readonly<Record<string, Json>>;
  /** The IDs of the tasks whose containers were running, by hostname. */
  readonly runningTasks: Readonly<Record<string, readonly string[]>>;
  /** The loopback URL to which the cluster sends alerts. */
  readonly webhook: string;
  /** The key of cluster.age and of the backup target. */
  readonly backupKey: string;
}

export const fixtureDirectory = fileURLToPath(new URL("../data/releases", import.meta.url));

/** The commits that have a fixture. */
export const releases = readdirSync(fixtureDirectory).map((name) => basename(name, ".tgz"));

export const releasesWithoutBackups = ["984c749", "6b3cf54"];

/** Extracts the whole archive, or only `entries`. */
export function extractFixture(release: string, directory: string, entries?: readonly string[]): Manifest {
  const members = entries === undefined ? [] : ["manifest.json", ...entries].map((name) => `./${name}`);
  const archive = join(fixtureDirectory, `${release}.tgz`);
  execFileSync("tar", ["-C", directory, "--no-same-owner", "-xzf", archive, ...members]);
  return readJson(join(directory, "manifest.json"));
}

export function readJson(path: string): Json {
  return JSON.parse(readFileSync(path, "utf8"));
}

/**
 * Returns the state that a follower holds after it has read the release's snapshot and log. The rows are migrated, but
 * `migrateState` and the planner have not run. Use `manifest.writtenAt` as the current time.
 */
export async function loadFixture(release: string): Promise<{ readonly state: State; readonly manifest: Manifest }> {
  const directory = mkdtempSync(join(tmpdir(), "skein-release-"));
  try {
    const manifest = extractFixture(release, directory);
    return { manifest, state: await readState(join(directory, "m1")) };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function readState(stateDir: string): Promise<State> {
  const { raft, advertiseAddress } = readJson(join(stateDir, "identity.json"));
  const fail = (error?: Error): never => {
    throw error ?? new Error("the disk is full");
  };
  const { log, store, snapshot, saved } = await load({
    directory: join(stateDir, "raft"),
    files: realFiles,
    keys: new KeyRing(Buffer.from(raft.key, "base64")),
    segmentBytes: 65_536,
    keepEntries: 0,
    log: () => undefined,
    onError: fail,
    onFull: fail,
    onSpace: () => undefined,
    self: { id: raft.id, address: advertiseAddress, formerIds: [] },
    bootstrap: undefined,
  });
  await log.close();
  const { path, header } = assertPresent(snapshot, "the fixture's snapshot");
  const sink = restoreSnapshot();
  for await (const chunk of readSnapshot(store, path)) sink.push(chunk);
  const state = sink.finish(header.index);
  for (const entry of saved.entries)
    if (entry.kind === "normal" && entry.data.length > 0)
      apply(state, { index: entry.index, ...decodeEntry(entry.data) });
  assertPresent(state.index > header.index || undefined, "a log entry after the fixture's snapshot");
  return state;
}
