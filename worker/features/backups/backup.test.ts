import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { realClock } from "../../../base/io/real.ts";
import type { BackupJob, JobReport, VolumesJob } from "../../../model/backup/job.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { until } from "../../io/test/harness.ts";
import { Repository } from "./restic/repository.ts";
import { BackupNode } from "./test/node.ts";

let node: BackupNode;
beforeEach(async () => {
  node = await BackupNode.create();
  writeFileSync(node.path("data", "rows"), "first");
});
afterEach(() => node.close());

const live: VolumesJob = { kind: "volumes", volumes: [{ name: "data", tags: ["service=db"] }] };
const paused = (): VolumesJob => ({ ...live, pause: { taskIds: [node.taskId], maxMs: 60_000 }, isExclusive: true });
const dump = (): BackupJob => ({ kind: "dump", taskId: node.taskId, command: "dump", tags: ["service=db"] });
/** Replaces `restic backup` with a script. `$first` is set during the first pass of a two-pass backup. */
const fakeBackup = (script: string): void =>
  node.wrapRestic(`case "$*" in *first-pass*) first=1;; esac\ncase "$*" in *" backup "*) ${script};; esac`);
const summary = `echo '{"message_type":"summary","snapshot_id":"0123abcd"}'`;
const hangInFinalPass = (): void => fakeBackup(`[ -n "$first" ] || exec sleep 600; ${summary}; exit 0`);

describe("volumes", () => {
  test("does not pause a starting task until it is healthy", async () => {
    fakeBackup(`${summary}; exit 0`);
    const { engine } = node;
    engine.setHealth("db", "starting");
    const inspect = engine.inspect.bind(engine);
    engine.inspect = async (id) => {
      const status = await inspect(id);
      engine.calls.push(`${status?.health}`);
      engine.setHealth("db", "healthy");
      return status;
    };
    expect((await node.run(paused())).state).toBe("complete");
    expect(engine.calls.slice(-4)).toEqual(["starting", "healthy", "pause db", "unpause db"]);
  });

  test("marks only the snapshot taken during the pause as complete, and lets plain restic restore it with the root directory's metadata", async () => {
    chmodSync(node.path("data"), 0o710);
    if (hasMountNamespaces) chownSync(node.path("data"), 999, 998);
    const pause = node.engine.pause.bind(node.engine);
    node.engine.pause = (id) => {
      writeFileSync(node.path("data", "rows"), "final");
      return pause(id);
    };
    const report = await node.run(paused());
    expect(report).toMatchObject({ state: "complete", bytes: 5, pausedMs: expect.any(Number) });
    expect(node.engine.calls.slice(-2)).toEqual(["pause db", "unpause db"]);
    const commit = { kind: "commit", snapshotIds: report.snapshotIds ?? [] } as const;
    expect(await node.run(commit)).toEqual({ state: "complete" });
    expect(await node.run(commit)).toEqual({ state: "complete" });
    const snapshots = await node.list("service=db");
    expect(snapshots.map(({ tags }) => [tags.includes("first-pass"), tags.includes("complete")])).toEqual([
      [true, false],
      [false, true],
    ]);
    await node.restic("restore", "latest", "--tag", "complete", "--target", `${node.directory}/out`);
    expect(readFileSync(`${node.directory}/out/_data/rows`, "utf8")).toBe("final");
    const { mode, uid, gid } = statSync(node.path("data"));
    expect(statSync(`${node.directory}/out/_data`)).toMatchObject({ mode, uid, gid });
    expect(await node.run({ kind: "forget", snapshotIds: [snapshots[0]?.id ?? ""] })).toEqual({ state: "complete" });
    expect(await node.list()).toEqual(snapshots.slice(1));
  });

  test("rereads recently written files in the final pass, even if their timestamps look unchanged", async () => {
    fakeBackup(`stat -c %z _data/rows >> ${node.directory}/times; ${summary}; exit 0`);
    const { mtimeMs, mode } = statSync(node.path("data", "rows"));
    await node.run(paused());
    expect(new Set(readFileSync(`${node.directory}/times`, "utf8").trim().split("\n")).size).toBe(2);
    expect(statSync(node.path("data", "rows"))).toMatchObject({ mtimeMs, mode });
  });

  test("fails the backup and unpauses the task when restic exits with code 3 in the final pass", async () => {
    fakeBackup(`${summary}; exit 3`);
    expect(await node.run(paused())).toEqual({ state: "failed", error: "restic backup failed with exit code 3" });
    expect(node.engine.calls.slice(-2)).toEqual(["pause db", "unpause db"]);
  });

  test.each([
    ["complete", "a file was deleted", '{"message":"lstat _data/gone: no such file or directory"}', "gone"],
    ["complete", "restic 0.14 gives no cause and the file is gone", "{}", "gone"],
    ["failed", "a file is unreadable", '{"Op":"read","Err":5}', "rows"],
  ])("reports a backup of a running task as %s when %s", async (state, _, error, file) => {
    fakeBackup(`echo '{"message_type":"error","error":${error},"item":"_data/${file}"}' >&2; ${summary}; exit 3`);
    expect(await node.run(live)).toMatchObject({ state });
  });

  test("fails the backup when the time limit for pausing the task expires", async () => {
    hangInFinalPass();
    const report = node.run(paused());
    await until("the pause", () => node.engine.paused.size > 0);
    node.engine.paused.get(node.containerId)?.abort();
    expect((await report).error).toContain("raise skein.backup.max-downtime");
  });

  /** Each pass takes the next of the times. */
  function fakePassTimes(...seconds: readonly number[]): void {
    const { monotonic } = realClock;
    let extraMs = 0;
    const times = [...seconds];
    vi.spyOn(realClock, "monotonic").mockImplementation(() => monotonic.call(realClock) + extraMs);
    vi.spyOn(Repository.prototype, "backUpVolume").mockImplementation(async () => {
      extraMs += 1_000 * (times.shift() ?? 0);
      return { snapshotId: "0123abcd", bytes: 5, addedBytes: 1 };
    });
    onTestFinished(() => void vi.restoreAllMocks());
  }

  test("does not pause the task if the busy files take longer than the limit", async () => {
    fakePassTimes(600, 100, 99.5);
    expect((await node.run(paused())).error).toMatch(/pause the task for about 1m4\ds.*was not paused.*dump/);
    expect(node.engine.calls).not.toContain("pause db");
  });

  test("pauses the task if only the first pass is slow, or if the pause may just fit", async () => {
    fakePassTimes(600, 70);
    expect(await node.run(paused())).toMatchObject({ state: "complete", addedBytes: 3 });
  });

  test("fails when a user unpauses the task during the final pass", async () => {
    fakeBackup(`${summary}; exit 0`);
    const pause = node.engine.pause.bind(node.engine);
    node.engine.pause = (id) => pause(id).finally(() => node.engine.unpause(id));
    expect((await node.run(paused())).error).toContain("was unpaused or stopped");
  });

  test("unpauses the task when the job is canceled", async () => {
    hangInFinalPass();
    await node.poll(node.assign(paused()), 0);
    await until("the pause", () => node.engine.paused.size > 0);
    node.runner.update([]);
    await node.runner.idle();
    expect(node.engine.paused.size).toBe(0);
  });

  test("unpauses the task after skeind restarts without a leader, if an engine outage prevented the earlier unpause", async () => {
    hangInFinalPass();
    await node.poll(node.assign(paused()), 0);
    await until("the pause", () => node.engine.paused.size > 0);
    node.engine.setUnavailable(true);
    await node.restart();
    node.engine.setUnavailable(false);
    expect(node.engine.paused.size).toBe(1);
    node.runner.cleanUp();
    await node.runner.idle();
    expect(node.engine.paused.size).toBe(0);
  });

  test("does not unpause a task that a user has paused", async () => {
    fakeBackup(`${summary}; exit 0`);
    await node.engine.pause(node.containerId);
    expect((await node.run(paused())).error).toContain("failed to pause the task");
    await node.runner.idle();
    expect(node.engine.paused.size).toBe(1);
  });

  test("fails when another container can write to the volume", async () => {
    fakeBackup(`${summary}; exit 0`);
    await node.startContainer("other");
    expect((await node.run(paused())).error).toContain("container other can write to volume data");
  });

  test("rejects a mount point that is not a volume directory", async () => {
    node.wrapRestic(`echo "$*" >> ${node.directory}/calls`);
    node.engine.volumeRoot = undefined;
    node.engine.volumeDirectory = node.directory;
    expect((await node.run(live)).error).toContain("is not a volume directory");
    expect(readFileSync(`${node.directory}/calls`, "utf8")).toBe("version\n");
  });

  test.runIf(hasMountNamespaces)("does not let restic follow a symbolic link out of the volume", async () => {
    mkdirSync(`${node.directory}/outside`);
    writeFileSync(`${node.directory}/outside/file`, "outside");
    symlinkSync(`${node.directory}/outside`, node.path("data", "link"));
    fakeBackup("cat _data/rows _data/link/file >&2; exit 1");
    expect((await node.run(live)).error).toMatch(/first.*Too many levels of symbolic links/);
  });
});

describe("dumps", () => {
  const exitAfterOutput = (exit: () => number): void => {
    node.engine.onExec = async ({ onOutput }) => {
      // This output is larger than the pipe buffers, so restic has already started reading when the command exits.
      await onOutput?.(Buffer.alloc(2_000_000, "row"));
      return { exitCode: exit(), messages: "server closed the connection" };
    };
  };

  test("stores no snapshot when the dump command fails after writing some output", async () => {
    exitAfterOutput(() => 2);
    expect((await node.run(dump())).error).toBe("the dump command exited with code 2: server closed the connection");
    expect(await node.list()).toEqual([]);
  });

  test("stores no snapshot when the engine fails while the dump command is running", async () => {
    exitAfterOutput(() => {
      throw new EngineError("away", "the engine is unavailable");
    });
    expect((await node.run(dump())).error).toBe("the engine is unavailable");
    expect(await node.list()).toEqual([]);
  });

  test("fails when the dump command produces no output", async () => {
    expect((await node.run(dump())).error).toContain("wrote nothing");
  });

  test("backs up the cluster state when its chunks arrive before the job starts", async () => {
    const send = (offset: number, text: string, isLast = false) =>
      node.query("backupState", { id: "job-1", offset, data: btoa(text), isLast });
    await send(0, "abandoned");
    await send(0, "cluster ");
    await expect(send(3, "x")).rejects.toThrow("expected the chunk at offset 8");
    await send(8, "state", true);
    expect(await node.run({ kind: "state", tags: [] })).toMatchObject({ state: "complete", bytes: 13 });
    expect(await node.restic("dump", "latest", "swarm.age")).toBe("cluster state");
  });
});

describe("restic", () => {
  test("names the package to install when restic is missing, and rejects an outdated restic version", async () => {
    node.environment.PATH = `${node.directory}/bin`;
    expect((await node.run(live)).error).toBe('restic is not installed on this node: install the package "restic"');
    node.wrapRestic("echo restic 0.12.1 compiled with go1.18; exit");
    expect((await node.run(live)).error).toContain("install restic 0.14 or later");
  });

  test("lists no snapshots for a missing repository, but fails for a missing target directory or a wrong password", async () => {
    node.access = { ...node.access, password: "another-password" };
    await expect(node.list()).rejects.toThrow("wrong password");
    rmSync(node.repository, { recursive: true });
    expect(await node.list()).toEqual([]);
    rmSync(node.access.targetUrl, { recursive: true });
    expect((await node.run(live)).error).toContain("does not exist on this node");
    expect(existsSync(node.access.targetUrl)).toBe(false);
  });

  test("stops restic when it retries a wrong S3 key or bucket, and shows the cause of other retries", async () => {
    const retry = (cause: string): void =>
      node.wrapRestic(
        `[ "$1" = version ] || { echo 'Stat(<config/>) returned error, retrying after 1.2s: ${cause}' >&2; exec sleep 600; }`,
      );
    retry("Stat: The AWS Access Key Id you provided does not exist in our records.");
    await expect(node.list()).rejects.toThrow("failed with exit code 1: Stat: The AWS Access Key Id");
    retry("Stat: The specified bucket does not exist");
    expect(await node.list()).toEqual([]);
    retry("connection refused");
    const id = node.assign(live);
    await until("the job to wait", async () => (await node.poll(id, 20)).message === "waiting: connection refused");
  });

  test("keeps credentials out of arguments, environment variables and errors, and removes the credential files", async () => {
    const credentials = { accessKeyId: "KEYID", secretAccessKey: "secret#key" };
    node.access = { ...node.access, targetUrl: "s3:http://127.0.0.1/bucket", credentials };
    const record = `{ echo "$*"; env; } > ${node.directory}/process`;
    node.wrapRestic(
      `[ "$1" = version ] || { ${record}; cat "$RESTIC_PASSWORD_FILE" "$AWS_SHARED_CREDENTIALS_FILE" >&2; exit 1; }`,
    );
    const { error } = await node.run(live);
    expect(error?.match(/\[redacted\]/g)).toHaveLength(3);
    for (const file of ["process", "state/jobs.json"])
      expect(readFileSync(`${node.directory}/${file}`, "utf8")).not.toMatch(/KEYID|secret#key|repository-password/);
    expect(readdirSync(`${node.directory}/secrets`)).toEqual([]);
  });

  test("fails to mark a backup as complete when a snapshot is missing or no snapshot IDs are given", async () => {
    expect((await node.run({ kind: "commit", snapshotIds: ["0123abcd"] })).error).toContain("0123abcd");
    expect((await node.run({ kind: "commit", snapshotIds: [] })).error).toBe("the backup has no snapshots");
  });

  test.each(["its next job", "the leader's request", "that request while another host has a lock"])(
    "removes the lock of a killed restic process on %s",
    async (trigger) => {
      const { snapshotIds = [] } = await node.run(live);
      node.wrapRestic(`echo $$ > ${node.directory}/pid`);
      node.engine.onExec = async ({ onOutput }) => {
        await onOutput?.(Buffer.alloc(2_000_000));
        process.kill(Number(readFileSync(`${node.directory}/pid`, "utf8")), "SIGKILL");
        await onOutput?.(Buffer.alloc(2_000_000));
        return { exitCode: 0, messages: "" };
      };
      expect(await node.run(dump())).toMatchObject({ state: "failed" });
      expect(readdirSync(`${node.repository}/locks`)).toHaveLength(1);
      const lock = JSON.stringify({ time: new Date(), hostname: "w9", pid: 7 });
      const id = "a".repeat(64);
      if (trigger.includes("another host"))
        node.wrapRestic(
          `case "$*" in *" list locks"*) echo ${id};; *" cat lock ${id}"*) echo '${lock}'; exit;; *--remove-all*) exit 1;; esac`,
        );
      if (trigger === "its next job")
        expect(await node.run({ kind: "commit", snapshotIds })).toEqual({ state: "complete" });
      else await node.query("backupUnlock", node.access);
      expect(readdirSync(`${node.repository}/locks`)).toEqual([]);
    },
  );

  test("keeps the lock of a running restic process on the leader's request", async () => {
    const locks: string[] = [];
    node.engine.onExec = async ({ onOutput }) => {
      await onOutput?.(Buffer.alloc(2_000_000));
      await node.query("backupUnlock", node.access);
      locks.push(...readdirSync(`${node.repository}/locks`));
      return { exitCode: 0, messages: "" };
    };
    expect(await node.run(dump())).toMatchObject({ state: "complete" });
    expect(locks).toHaveLength(1);
  });

  test.each([
    { minutes: 11, removedHosts: ["w9"], isRemoved: true },
    { minutes: 4, removedHosts: ["w9"], isRemoved: false },
    { minutes: 11, removedHosts: ["w8"], isRemoved: false },
    { minutes: 2, removedHosts: [], leaseEndedMinutesAgo: 1, isRemoved: true },
    { minutes: 1, removedHosts: [], leaseEndedMinutesAgo: 2, isRemoved: false },
  ])("removes a lock of w9 after $minutes minutes and the removal of $removedHosts: $isRemoved", async (row) => {
    const { snapshotIds = [] } = await node.run(live);
    const lock = JSON.stringify({ time: new Date(Date.now() - row.minutes * 60_000), hostname: "w9", pid: 7 });
    const unlocked = `${node.directory}/unlocked`;
    node.wrapRestic(`[ -e ${unlocked} ] || case "$*" in
      *" tag "*) echo "unable to create lock in backend: repository is already locked by PID 7" >&2; exit 1;;
      *" list locks"*) echo ${"a".repeat(64)}; exit;;
      *" cat lock"*) echo '${lock}'; exit;;
      *" unlock --remove-all"*) touch ${unlocked};;
    esac`);
    const { removedHosts, leaseEndedMinutesAgo: ago } = row;
    const expiredLeases = ago === undefined ? [] : [{ hostname: "w9", endedAt: Date.now() - ago * 60_000 }];
    const poll = { id: node.assign({ kind: "commit", snapshotIds }), waitMs: 20, removedHosts, expiredLeases };
    await until("the job to wait or end", async () => {
      const { state, isLocked } = await node.query<JobReport>("backupJob", poll);
      return state === "complete" || isLocked === true;
    });
    expect(existsSync(unlocked)).toBe(row.isRemoved);
  });

  test("waits while another host holds a recent repository lock", async () => {
    const lock = JSON.stringify({ time: new Date().toISOString(), hostname: "w9", pid: 7 });
    node.wrapRestic(`case "$*" in
      *" tag "*) echo "unable to create lock in backend: repository is already locked by PID 7" >&2; exit 1;;
      *" list locks"*) echo ${"a".repeat(64)}; exit;;
      *" cat lock"*) echo '${lock}'; exit;;
      *" unlock"*) touch ${node.directory}/unlocked;;
    esac`);
    const id = node.assign({ kind: "commit", snapshotIds: ["0123abcd"] });
    await until("the job to wait", async () => (await node.poll(id, 20)).message?.includes("process 7 on w9") === true);
    expect(existsSync(`${node.directory}/unlocked`)).toBe(false);
    const expiry = new Date(Date.parse(JSON.parse(lock).time) + 30 * 60_000).toISOString().slice(0, 19);
    expect((await node.poll(id, 20)).message).toContain(`Skein removes the lock automatically by ${expiry}Z`);
  });

  test("reports the cause only once when restic has retried its writes to a full target", async () => {
    const cause = 'Write: sftp: "Failure" (SSH_FX_FAILURE)';
    const retries = `for n in 1 2 3 4 5 6 7 8 9; do echo "Save(<data/b74a$n>) returned error, retrying after $n.2s:" '${cause}' >&2; done`;
    fakeBackup(`${retries}; echo 'Fatal: unable to save snapshot: ${cause}' >&2; exit 1`);
    expect((await node.run(live)).error).toBe(
      `restic backup failed with exit code 1: unable to save snapshot: ${cause}`,
    );
    fakeBackup(`${retries}; echo 'Fatal: context canceled' >&2; exit 1`);
    expect((await node.run(live)).error).toBe(`restic backup failed with exit code 1: ${cause}; context canceled`);
  });
});

test("starts a dump although the engine still lists the task as paused just after a pause", async () => {
  node.engine.onExec = vi
    .fn()
    .mockRejectedValueOnce(new EngineError("conflict", "Container db is paused, unpause the container before exec"))
    .mockImplementation(async ({ onOutput }) => {
      await onOutput?.(Buffer.from("rows"));
      return { exitCode: 0, messages: "" };
    });
  expect(await node.run(dump())).toMatchObject({ state: "complete" });
});

test("starts a dump after another feature's pause, and allows the next pause while the dump runs", async () => {
  const { signal } = new AbortController();
  const { pauseQueue, containerId } = node;
  const events: string[] = [];
  const pauseEnd = Promise.withResolvers<void>();
  void pauseQueue.run(containerId, signal, () => pauseEnd.promise);
  const queued = vi.spyOn(pauseQueue, "run");
  node.engine.onExec = async ({ onStart, onOutput }) => {
    events.push("dump");
    onStart?.();
    await pauseQueue.run(containerId, signal, async () => events.push("next pause"));
    await onOutput?.(Buffer.from("rows"));
    return { exitCode: 0, messages: "" };
  };
  const report = node.run(dump());
  await vi.waitFor(() => expect(queued).toHaveBeenCalled(), { timeout: 60_000 });
  events.push("unpause");
  pauseEnd.resolve();
  expect((await report).state).toBe("complete");
  expect(events).toEqual(["unpause", "dump", "next pause"]);
});
