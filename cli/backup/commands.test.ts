import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { type Outcome, skein } from "../test/session.ts";
import { type Stub, startStub } from "../test/stub.ts";
import type { Json } from "../test/stub-state.ts";

const key = `AGE-SECRET-KEY-1${"Q".repeat(58)}`;
const now = Date.parse("2026-03-01T12:00:00Z");
const backup = {
  ID: "b1",
  Service: "db",
  Slot: 1,
  CreatedAt: "2026-03-01T09:00:00Z",
  Mode: "pause",
  Snapshots: [{ ID: "0123abcd9999", Volume: "data" }],
};
const Plan = { Backup: backup, AgeSeconds: 10_800, NodeID: "n2", Hostname: "w2", Volumes: ["data"], Abandons: ["w1"] };
let stub: Stub;
let directory: string;
beforeEach(async () => {
  stub = await startStub();
  directory = mkdtempSync(`${tmpdir()}/skein-cli-backup-`);
  writeFileSync(`${directory}/backup.key`, `# a comment\n${key}\n`);
});
afterEach(async () => {
  await stub.stop();
  rmSync(directory, { recursive: true });
});

function run(line: string, environment: Readonly<Record<string, string>> = {}): Promise<Outcome> {
  return skein(line.split(" "), { host: stub.host, directory, environment, now: () => now });
}

/** Sets the stub's responses. Each key is matched against the end of the request path. */
function respond(responses: Readonly<Record<string, Json>>, status = 200): void {
  stub.state.respond = ({ path }) => {
    const [, json] = Object.entries({ services: [], ...responses }).find(([suffix]) => path.endsWith(suffix)) ?? [];
    return json === undefined ? { status: 200 } : { status, json };
  };
}

test("`backup target add` sends the S3 credentials from the environment, and prints the generated encryption key", async () => {
  respond({ targets: { Warnings: [] } });
  const { stdout } = await run("backup target add offsite s3:host/bucket", {
    AWS_ACCESS_KEY_ID: "id",
    AWS_SECRET_ACCESS_KEY: "secret",
  });
  const [Key] = /AGE-SECRET-KEY-\w+/.exec(stdout) ?? [];
  const Credentials = { AccessKeyId: "id", SecretAccessKey: "secret" };
  expect(stub.writes()[0]?.body).toEqual({ Name: "offsite", URL: "s3:host/bucket", Key, Credentials });
});

test("`backup target add` does not print the key if the user supplied it or the daemon rejected the target", async () => {
  respond({ targets: { Warnings: [] } });
  expect((await run("backup target add --key-file backup.key disk /backups")).stdout).toBe("disk\n");
  expect(stub.writes()[0]?.body).toMatchObject({ Key: key });
  respond({ targets: { message: "invalid URL" } }, 400);
  expect(await run("backup target add disk backups")).toMatchObject({ exitCode: 1, stdout: "" });
});

test.each([
  ["backup target add offsite s3:host/bucket", "AWS_SECRET_ACCESS_KEY"],
  ["backup target add nas sftp:user@host:path", "--known-hosts"],
  ["backup target add --ssh-key missing nas sftp:user@host:path", "failed to read --ssh-key missing"],
  ["backup target update offsite", "at least one setting"],
  ["backup target remvoe offsite", "skein backup target --help"],
  ["backup run", "either a service"],
  ["backup run --target offsite db", "either a service"],
  ["backup ls --cluster db", "either a service"],
  ["backup password --key-file backup.key shop", "stacks/STACK"],
  ["service recover db", "--from-backup is required"],
])("the invalid command `%s` fails without sending a request", async (line, message) => {
  expect(await run(line)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(message) });
  expect(stub.requests).toEqual([]);
});

test("`backup run --cluster` uses the default target, and fails if there is none", async () => {
  respond({ targets: [{ Name: "disk" }] });
  expect(await run("backup run --cluster")).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("--target") });
  respond({
    targets: [{ Name: "disk" }, { Name: "nas", Default: true }],
    "nas/backup": { Runs: ["r1"], Warnings: [] },
  });
  expect(await run("backup run --cluster --detach")).toMatchObject({ exitCode: 0, stdout: "r1\n" });
});

test.each(["backup ls --cluster", "backup prune --cluster --dry-run"])("`%s` uses the default target", async (line) => {
  respond({ targets: [{ Name: "disk" }, { Name: "nas", Default: true }], snapshots: { Backups: [], Warnings: [] } });
  expect(await run(line)).toMatchObject({ exitCode: 0 });
  expect(JSON.stringify(stub.requests.at(-1))).toMatch(/target\W+nas/);
});

test.each([
  ["service recover --from-backup", true],
  ["service recover --from-backup --node w2", false],
  ["backup restore", false],
])("`%s` for a stack says whether the planned nodes can change", async (command, canChange) => {
  const services = ["db", "web"].map((Name) => ({ Spec: { Name, Mode: { Replicated: {} } } }));
  const planned = { Runs: [], Plan, Warnings: [] };
  const snapshots = { Backups: [backup] };
  respond({ services, "services/shop": { Spec: {} }, backups: [], snapshots, recover: planned, restore: planned });
  const { exitCode, stdout } = await run(`${command} --dry-run shop`);
  expect([exitCode, stdout.includes("may use another node")]).toEqual([0, canChange]);
});

test("`backup run` waits for every replica, and exits with code 1 if any run fails", async () => {
  const common = { Kind: "backup", Service: "db" };
  respond({
    "db/backup": { Runs: ["r1", "r2"], Warnings: [] },
    r1: { ...common, ID: "r1", Slot: 1, State: "complete", Bytes: 2_048, AddedBytes: 1_024, DowntimeMs: 1_240 },
    r2: { ...common, ID: "r2", Slot: 2, State: "failed", Error: "no space left" },
  });
  expect(await run("backup run db")).toEqual({
    exitCode: 1,
    stdout: "db.1: backup r1 is complete (2KiB, 1KiB new, downtime 1.2s)\n",
    stderr: "db.2: backup r2 failed: no space left\n",
  });
});

test("`service recover` shows the backup's age, and then restores the displayed backup on the displayed node", async () => {
  respond({ recover: { Runs: ["r1"], Plan, Warnings: ["the image differs"] } });
  const dryRun = await run("service recover db --from-backup --dry-run");
  expect(dryRun.stdout).toMatch(/its data is 3 hours old.*The data on w1 is kept as an old copy/s);
  const { stdout, stderr } = await run("service recover db --from-backup --detach");
  expect(stdout).toBe("r1\n");
  expect(stderr.match(/the image differs|3 hours old/g)).toHaveLength(2);
  expect(stub.writes().map(({ body }) => body)).toEqual([
    { DryRun: true },
    { DryRun: true },
    { Backup: "b1", Node: "n2" },
  ]);
});

test.each([
  { Outcome: "converged", exitCode: 0, stderr: /^$/ },
  { Outcome: "failed", exitCode: 1, stderr: /db.2 failed: boom.*the backup was restored/s },
])("`backup restore` waits only for the restored replica, and exits with $exitCode", async (item) => {
  const service = { ID: "s1", Spec: { Name: "db", Mode: { Replicated: { Replicas: 2 } }, TaskTemplate: {} } };
  const failure = item.exitCode === 1 && { Failure: "task db.2 failed: boom" };
  const RolloutStatus = { Outcome: item.Outcome, Goal: "running", Done: 1, Desired: 1, Replicas: [], ...failure };
  const EndedAt = "2026-03-01T12:00:00Z";
  respond({
    restore: { Runs: ["r1"], Plan, Warnings: [] },
    r1: { ID: "r1", Kind: "restore", Service: "db", Slot: 2, State: "complete", EndedAt },
    "services/db": service,
    services: [{ ...service, RolloutStatus }],
  });
  const outcome = await run("backup restore --yes --slot 2 db");
  expect(outcome).toMatchObject({ exitCode: item.exitCode, stderr: expect.stringMatching(item.stderr) });
  expect(outcome.stdout).toMatch(/The backup contains volume data\.\nThe restore replaces data on w2/);
  const scope = { id: "s1", ignoresReleaseAndCanary: true, restoredSlot: 2, restoredAt: EndedAt };
  expect(stub.requests.map(({ call }) => call).join()).toContain(JSON.stringify([scope]));
});

test("`backup restore` says that a dump replaces the other files in its volume", async () => {
  const Backup = { ...backup, Snapshots: [{ ID: "0123abcd9999" }] };
  respond({ restore: { Runs: [], Plan: { ...Plan, Backup }, Warnings: [] } });
  expect((await run("backup restore --dry-run db")).stdout).toContain("such as uploads, will be missing");
});

test("`backup ls` shows a service's backups, or the status of all services", async () => {
  respond({
    snapshots: { Backups: [backup], Warnings: [] },
    backups: [{ Target: "offsite", Schedule: "@daily", Suspended: true, Problems: ["too old"] }],
  });
  expect((await run("backup ls db")).stdout).toMatch(
    /^b1 +db\.1 +2026-03-01T09:00:00Z +3 hours ago +pause +data=0123abcd$/m,
  );
  expect((await run("backup ls")).stdout).toMatch(
    /^\(cluster state\) +offsite +@daily \(suspended\) +never +never +too old$/m,
  );
});

test("`backup ls` marks the backups of a replaced manager", async () => {
  respond({ snapshots: { Backups: [{ ...backup, ID: "b2", IsFromReplacedManager: true }, backup], Warnings: [] } });
  expect((await run("backup ls db")).stdout).toMatch(/NOTE\nb2 .*made by a replaced manager\nb1 .*0123abcd *\n$/);
});

test("`backup ls` warns if the list may be incomplete", async () => {
  respond({ snapshots: { Backups: [backup], Warnings: ["failed to read w2"] } });
  expect(await run("backup ls -q db")).toEqual({ exitCode: 0, stdout: "b1\n", stderr: "Warning: failed to read w2\n" });
  expect(stub.requests.at(-1)?.call).toContain("warnings=true");
});

test("`backup prune --dry-run` lists the expired backups", async () => {
  respond({ snapshots: { Backups: [{ ...backup, ID: "b2" }, backup], Expired: ["b1"], Warnings: [] } });
  expect((await run("backup prune --dry-run db")).stdout).toBe(
    "Would remove backup b1 of db.1 from 2026-03-01T09:00:00Z\nBackups to remove: 1 of 2\n",
  );
  expect(stub.writes()).toEqual([]);
});

test.each([
  ["service recover --from-backup --detach db", "n\n", 0],
  ["service recover --from-backup --detach db", "y\n", 1],
  ["backup prune --detach db", "", 0],
  ["backup prune --detach --yes db", "", 1],
])("`%s` with piped output and the terminal input %j starts %i runs", async (line, reply, count) => {
  const started = { Plan, Runs: ["r1"], Warnings: [] };
  respond({ recover: started, prune: started });
  vi.spyOn(process, "stdin", "get").mockReturnValue(Object.assign(Readable.from([reply]), { isTTY: true }));
  onTestFinished(() => void vi.restoreAllMocks());
  expect((await run(line)).exitCode).toBe(1 - count);
  expect(stub.writes().filter(({ body }) => body.DryRun !== true)).toHaveLength(count);
});
