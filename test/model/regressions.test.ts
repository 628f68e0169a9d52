import { expect, test } from "vitest";
import { findViolation, runSeed } from "./run.ts";

/* Minimized histories that once violated an invariant. A seed's history changes whenever an operation is added. */

const shards = "shop_shards volume=shop_shard{{.Task.Slot}}:/data";

function replay(lines: readonly string[]): Promise<string | undefined> {
  return findViolation(lines, { fullReconcileMaxTasks: 0, hasStorage: true });
}

test("keeps the moved data when a cluster state from the middle of the move is restored", async () => {
  const history = [
    "join w3",
    `admin create ${shards} replicas=3`,
    "work",
    "admin move shop_shards 1 w3",
    "busy 386419",
    "save-state",
    "restore-state",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("starts fresh when a moved volume was deleted while no service mounted it", async () => {
  const history = [
    "join w1",
    "admin create shop_db volume=blog_files:/data",
    "admin stop shop_db",
    "work",
    "admin move shop_db 1 m1",
    "work",
    "delete m1",
    "admin deploy shop_db volume=shop_other:/data",
    "busy 687090",
    "admin deploy shop_db volume=blog_files:/data",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("keeps skein.min-available when another replica fails just before a move stops its task", async () => {
  const history = [
    "join w1",
    "join w2",
    `admin create ${shards} replicas=2 skein.min-available=1`,
    "work",
    "admin move shop_shards 1 w2",
    "busy 20",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("waits for a volume that was deleted while the service was stopped during a held update", async () => {
  const history = [
    "join w3",
    "admin create shop_db volume=shop_data:/data skein.backup.to=offsite skein.backup.mode=stop skein.standby=1h",
    "ci deploy shop_db volume=shop_other:/data skein.backup.to=offsite release=false skein.standby=1h",
    "work",
    "admin stop shop_db",
    "work",
    "delete m1",
    "admin start shop_db",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("remembers a replica's node when only the release task of another volume remains in its slot", async () => {
  const history = [
    "join w1",
    "join w3",
    "admin create shop_db volume=shop_data:/data skein.backup.to=offsite dump check constraint=node.hostname==w1",
    "work",
    "ci create shop_db volume=shop_data:/data skein.backup.to=offsite skein.backup.mode=stop image=app:1",
    "ci backup shop_db 1 w3",
    "admin deploy shop_db volume=shop_data:/data skein.backup.to=offsite dump bind=/srv image=app:1 constraint=node.hostname==w1",
    "admin deploy shop_db volume=shop_data:/data skein.backup.to=offsite volume=blog_files:/data image=app:1",
    "admin deploy shop_db volume=shop_data:/data skein.backup.to=offsite skein.backup.mode=stop skein.volume-move=on constraint=node.hostname!=w2",
    "work",
    "ci create shop_db volume=shop_other:/data skein.backup.to=offsite check skein.volume-move=on release=false",
    "fault 810469",
    "work",
    "ci restore shop_db 1 w1",
    "busy 875105",
    "delete w1",
    "work",
    "admin stop shop_db",
    "admin start shop_db",
    "leader",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("keeps an old copy that is newer than the standby copy that a failover installs", async () => {
  const history = [
    "join w1",
    "join w3",
    "admin create shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.min-available=50% skein.backup.to=offsite skein.volume-move=on skein.standby=1h",
    "work",
    "admin failover shop_shards 2",
    "work",
    "admin deploy shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.backup.to=offsite skein.backup.mode=stop bind=/srv skein.standby=1h",
    "work",
    "busy 839291",
    "busy 365790",
    "admin stop shop_shards",
    "work",
    "delete w1",
    "work",
    "ci failover shop_shards 2",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("keeps the copy of a failed move if the volume was deleted on the source node", async () => {
  const history = [
    "join w1",
    "join w2",
    "join w3",
    "admin create shop_db volume=shop_data:/data skein.backup.to=offsite check skein.volume-move=on bind=/srv volume=blog_files:/data image=current release=true onfail=rollback skein.standby=1h",
    "work",
    "admin create shop_db volume=shop_other:/data skein.backup.to=offsite volume=blog_files:/data image=app:1 release=true constraint=node.hostname==w1 skein.standby=1h",
    "work",
    "admin create shop_db volume=shop_data:/data skein.backup.to=offsite skein.backup.mode=stop check skein.volume-move=on volume=blog_files:/data release=false skein.standby=1h",
    "admin deploy shop_db volume=shop_data:/data skein.backup.to=offsite dump volume=blog_files:/data skein.standby=1h",
    "admin failover shop_db 1",
    "busy 308770",
    "delete w1",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("starts a replica when its host rejoins without the volume that a task might have created", async () => {
  const history = [
    "join w3",
    "admin create shop_web replicas=2 onfail=rollback",
    "ci create shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.backup.to=offsite dump skein.volume-move=on image=digest onfail=rollback skein.standby=1h",
    "busy 272706",
    "remove w3",
    "heal",
  ];
  expect(await replay(history)).toBe(undefined);
});

test("starts a one-off task on a drained node whose volumes cannot be moved", async () => {
  const history = [
    "join w1",
    "admin create shop_db volume=shop_data:/data skein.volume-move=on constraint=node.hostname==w1",
    "work",
    "availability w1 drain",
    "work",
    "admin run shop_db",
    "work",
    "heal",
  ];
  expect(await replay(history)).toBe(undefined);
});

// These two histories end with a node still lost, so the result is the error of the waiting task.

test("stops recommending a failover when the standby copy is gone", async () => {
  const history = [
    "join w1",
    "join w2",
    "admin create shop_db volume=shop_data:/data constraint=node.hostname!=m1 skein.standby=1h",
    "work",
    "remove w1",
    "work",
    "remove w2",
  ];
  expect(await replay(history)).toMatch(/cannot start: .*permanently lost, start with an empty volume/);
});

test("recommends an old copy once its node is back, while the replica's node is down", async () => {
  const history = [
    "join w1",
    "join w2",
    "admin create shop_db volume=shop_data:/data constraint=node.hostname!=m1",
    "work",
    "admin move shop_db 1 w2",
    "work",
    "crash w1",
    "crash w2",
    "wait 700000",
    "revive w1",
  ];
  expect(await replay(history)).toMatch(/cannot start: .*"skein volume use shop_data --node w1"/);
});

test("keeps a waiting task's advice current when the only node that matches its constraints fails", async () => {
  const history = [
    "admin create shop_db volume=shop_data:/data",
    "work",
    "join w1",
    "admin deploy shop_db volume=shop_data:/data constraint=node.hostname==w1",
    "work",
    "kill w1",
  ];
  expect(await replay(history)).toBeUndefined();
});

test("starts a replica on its rejoined host while another replica still waits for its node", async () => {
  const lines = [
    "join w1",
    "join w2",
    "join w3",
    "admin push shop_shards",
    "admin create shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.min-available=1 skein.backup.to=offsite",
    "admin backup shop_shards",
    "work",
    "admin move shop_shards 1 w2",
    "ci restore shop_shards 3 w2",
    "ci verify shop_shards 2 w1",
    "work",
    "kill w1",
    "kill w2",
    "ci deploy shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.backup.to=offsite release=true",
    "admin verify shop_shards 1 m1",
    "admin deploy shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.min-available=1 skein.backup.to=offsite constraint=node.hostname!=w2",
    "ci deploy shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 skein.backup.to=offsite dump check release=false",
    "ci run shop_shards",
    "remove w1",
    "heal",
  ];
  expect(await findViolation(lines, { fullReconcileMaxTasks: 0, rehearse: true, hasStorage: true })).toBe(undefined);
});

test("starts the successor of a container that its node restarted before a second reboot", async () => {
  const checks = "skein.ready.tcp=1 skein.primary.tcp=2";
  const history = [
    "join w1",
    "network back",
    `create a replicas=3 max=1 hostname=pg-{{.Task.Slot}} volume=pg-{{.Task.Slot}}:/data network=back port=80:80 ${checks}`,
    "create b replicas=2 network=back skein.ready.tcp=1 order=start-first",
    "work",
    "busy 642411",
    "reboot w1",
    "reboot w1",
  ];
  expect(await findViolation(history, { fullReconcileMaxTasks: 0 })).toBe(undefined);
});

test("keeps the majority of a grown set when the backup before its update meets a move", async () => {
  const members = `${shards} hostname=pg-{{.Task.Slot}} skein.ready.tcp=1 skein.primary.tcp=2 skein.backup.to=offsite`;
  const history = [
    ...["w1", "w2", "w3"].map((name) => `join ${name}`),
    `admin create ${members} replicas=2 skein.backup.mode=stop image=app:1`,
    "work",
    "availability w1 drain",
    `admin deploy ${members} replicas=3 skein.volume-move=on`,
  ];
  expect(await replay(history)).toBe(undefined);
});

test("keeps a task on a node that is drained as it returns, until the replacement runs", async () => {
  const create = "create b replicas=2 skein.ready.tcp=1 order=start-first";
  const history = ["join w1", "join w4", create, "update b image=x:6", "work", "kill w4", "revive w4"];
  expect(await findViolation([...history, "availability w4 drain", "busy 599122"], {})).toBe(undefined);
});

test("runs no backup command of a deployer with the host mount that a rollback restores", async () => {
  expect(await runSeed(1074, { hasStorage: true })).toBe(undefined);
});
