import { describe, expect, test } from "vitest";
import { serviceSpec } from "../../manager/plan/scenario/spec.ts";
import { getTimeIfClockWasBehind } from "../cluster/clock-jump.ts";
import { parseBackupPolicy } from "../labels/features/backups.ts";
import { applyTargetRequest, parseJobReport, parseSnapshotList } from "../parse/backup/messages.ts";
import type { TargetRequest } from "./api.ts";
import { completeTag, type Snapshot } from "./job.ts";
import { coversRetention, parseRetention, selectRetainedBackups } from "./retention.ts";
import { findBackups, findNewestBackup, formatTags, selectExpiredSnapshots } from "./stored-backup.ts";

describe("labels", () => {
  const parse = (...options: readonly string[]) =>
    parseBackupPolicy(serviceSpec("db", ["volume=shop_data:/data", "skein.backup.to=offsite", ...options]));

  test("uses pause mode by default, and command mode when a backup command is set", () => {
    expect([parse()?.mode, parse("skein.backup.command=pg_dumpall")?.mode]).toEqual(["pause", "command"]);
  });

  test("accepts a volume name without the stack's prefix", () => {
    const options = ["volume+=cache:/c", "label=com.docker.stack.namespace=shop", "skein.backup.volumes=data"];
    expect(parse(...options)?.sources).toEqual(["shop_data"]);
  });

  test.each([
    ["skein.backup.to=../x", "label skein.backup.to"],
    ["skein.backup.schedule=often", "label skein.backup.schedule"],
    ["skein.backup.verify=0 0 31 2 *", "label skein.backup.verify"],
    ["skein.backup.timezone=Mars", "label skein.backup.timezone"],
    ["skein.backup=on", '"off", which is the only value'],
    ["skein.backup.dump=oracle", "not one of postgres, mysql, mariadb, mongo"],
    ["skein.backup.keep=7", "label skein.backup.keep"],
    ["skein.backup.keep=0d", "label skein.backup.keep"],
    ["skein.backup.keep=1d/2d", "uses a unit twice"],
    ["skein.backup.mode=freeze", "label skein.backup.mode"],
    ["skein.backup.mode=command", "requires the label skein.backup.command"],
    ["skein.backup.command= ", "is not a shell command"],
    ["skein.backup.volumes=logs", "not one of the local volumes shop_data"],
    ["skein.backup.max-downtime=0", "from 1s to 168h"],
    ["skein.backup.timeout=9999h", "from 1s to 168h"],
    ["skein.volume-affinity=off", "cannot be combined"],
    ["label=com.docker.stack.namespace=../cluster", "the stack name"],
    ["global", "only replicated services"],
  ])("rejects an invalid or incomplete backup setting: %s", (option, message) => {
    expect(() => parse(option)).toThrow(message);
  });
});

describe("targets", () => {
  const Key = `AGE-SECRET-KEY-1${"Q".repeat(58)}`;
  const Credentials = { AccessKeyId: "id", SecretAccessKey: "hunter2" };
  const s3 = { Key, URL: "s3:https://s3.example.com/bucket/", Credentials };

  test.each<[TargetRequest, string]>([
    [{ URL: "s3:https://id:hunter2@s3.example.com/b" }, "invalid URL"],
    [{ URL: "sftp:-oProxyCommand=x@host:/b" }, "invalid URL"],
    [{ URL: "rclone:remote:b" }, "invalid URL"],
    [{ URL: "/mnt/../etc" }, "invalid URL"],
    [{ URL: "/" }, "invalid URL"],
    [{ URL: "/mnt" }, "Credentials.AccessKeyId applies only to S3"],
    [{ URL: "sftp:me@nas:/b", Credentials: {} }, "Credentials.SshKey is required"],
    [{ Credentials: { AccessKeyId: "id" } }, "Credentials.SecretAccessKey is required"],
    [{ Key: "hunter2" }, "invalid Key"],
    [{ ClusterKeep: "7d" }, "requires ClusterSchedule"],
    [{ ClusterSchedule: "never" }, "ClusterSchedule"],
  ])("rejects the invalid target settings %j without revealing credentials in the error", (change, message) => {
    const apply = () => applyTargetRequest({ ...s3, ...change }, undefined);
    expect(apply).toThrow(message);
    expect(apply).not.toThrow("hunter2");
  });

  test("updates only the target fields that the request contains", () => {
    const before = applyTargetRequest({ ...s3, ClusterSchedule: "@daily", ClusterKeep: "7d" }, undefined);
    expect(applyTargetRequest({ Credentials: { SecretAccessKey: "new" }, ClusterSchedule: "" }, before)).toEqual({
      url: "s3:https://s3.example.com/bucket",
      key: Key,
      credentials: { accessKeyId: "id", secretAccessKey: "new" },
    });
    expect(() => applyTargetRequest({ Key }, before)).toThrow("cannot be changed");
  });
});

test("rejects a snapshot ID from a node if restic could mistake the ID for an option", () => {
  expect(() => parseJobReport({ state: "complete", snapshotIds: ["--help"] })).toThrow("not a snapshot ID");
  expect(() => parseSnapshotList({ snapshots: [{ id: "latest" }] })).toThrow("not a snapshot ID");
});

test("retains the newest backup of each period, and skips periods without a backup", () => {
  const days = ["2025-12-31", "2026-01-15", "2026-01-31", "2026-03-01", "2026-03-02T01:00Z", "2026-03-02T02:00Z"];
  const backups = days.map((day) => ({ day, time: Date.parse(day) }));
  const retain = (policy: string) =>
    [...selectRetainedBackups(backups, parseRetention(policy, ""))].map(({ day }) => day);
  expect(retain("2l")).toEqual([days[5], days[4]]);
  expect(retain("3d")).toEqual([days[5], days[3], days[2]]);
  expect(retain("2w")).toEqual([days[5], days[3]]);
  expect(retain("2m/2y")).toEqual([days[5], days[2], days[0]]);
});

describe("snapshots", () => {
  const now = Date.parse("2026-03-02");
  const snapshot = (name: string, time: number, more: { clusterId?: string; isCommitted?: boolean } = {}): Snapshot => {
    const [id = "", volume = ""] = name.split("/");
    const description = { id, clusterId: more.clusterId ?? "c", service: "db", slot: 1, time };
    const tags = formatTags(description, { partCount: 2, volume, path: "/a,b" });
    return { id: name, tags: more.isCommitted === false ? tags : [...tags, completeTag] };
  };
  const pair = (id: string, time: number, more = {}) => ["x", "y"].map((name) => snapshot(`${id}/${name}`, time, more));
  const snapshots = [
    ...pair("old", now - 2),
    ...pair("new", now - 1),
    ...pair("foreign", now - 3, { clusterId: "other" }),
    ...pair("future", now + 86_400_000),
    snapshot("half/x", now),
    snapshot("half/y", now, { isCommitted: false }),
    { id: "manual", tags: [] },
  ];

  test("lists a backup only if all of its snapshots are committed", () => {
    const backups = findBackups(snapshots, "db");
    expect(backups.map(({ id }) => id)).toEqual(["future", "new", "old", "foreign"]);
    expect(findNewestBackup(backups, 1, now)?.id).toBe("new");
    expect(snapshots.flatMap(({ tags }) => tags).join("")).not.toContain(",");
  });

  test("keeps a backup that was made while the clock was behind for as long as its real age requires", () => {
    const day = 86_400_000;
    const cluster = { clockJumps: [{ at: now - 20 * day, byMs: 700 * day }] };
    const dated = (id: string, daysAgo: number) => pair(id, now - daysAgo * day);
    const options = {
      clusterId: "c",
      service: "db",
      keep: parseRetention("2d", ""),
      inUse: new Set<string>(),
      getAlternativeTime: (time: number) => getTimeIfClockWasBehind(cluster, time),
      now,
    };
    const all = [...dated("oldest", 23), ...dated("before", 22), ...dated("wrong", 720), ...dated("after", 19)];
    expect(selectExpiredSnapshots(all, options)).toEqual(["oldest/x", "oldest/y"]);
    expect(selectExpiredSnapshots([...all, ...dated("later", 18)], options)).toContain("wrong/x");
  });

  test("removes expired and incomplete backups, but keeps the backups of other clusters", () => {
    const options = {
      clusterId: "c",
      service: "db",
      keep: parseRetention("1l", ""),
      inUse: new Set<string>(),
      includesRecent: true,
      now,
    };
    expect(selectExpiredSnapshots(snapshots, options)).toEqual(["old/x", "old/y", "half/x", "half/y"]);
    expect(selectExpiredSnapshots(snapshots, { ...options, keep: undefined })).toEqual(["half/x", "half/y"]);
  });
});

test("keeps a daily backup that a slow clock has dated on the previous day", () => {
  const times = ["01T03", "02T03", "02T23", "04T03", "05T03"].map((time) => Date.parse(`2027-01-${time}:00Z`));
  const snapshots = times.map((time) => {
    const backup = { id: `${time}`, clusterId: "c", service: "db", slot: 1, isScheduled: true, time } as const;
    return { id: backup.id, tags: [...formatTags(backup, { partCount: 1 }), "complete"] };
  });
  const options = { clusterId: "c", service: "db", inUse: new Set<string>(), now: Math.max(...times) };
  expect(selectExpiredSnapshots(snapshots, { ...options, keep: parseRetention("7d", "") })).toEqual([]);
});

test.each([
  ["all", "7d/4w/6m", true],
  ["all", "10l", true],
  ["30d/12m", "7d/4w/6m", true],
  ["7d/4w/6m", "all", false],
  ["9999l", "all", false],
  ["7d", "7d/4w/6m", false],
])("whether the retention %s covers %s is %s", (next, previous, expected) => {
  expect(coversRetention(parseRetention(next, "next"), parseRetention(previous, "previous"))).toBe(expected);
});
