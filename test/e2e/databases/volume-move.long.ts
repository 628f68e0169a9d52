import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { ServiceMove } from "../../../model/api/volume-responses.ts";
import { docker, engine, environment, eventually, lab, root, skein, skeinTry, splitLines } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { findContainer, PostgresWriter, query } from "./postgres-client.ts";

/*
 * Moves PostgreSQL and SQLite databases between real engines while the databases receive writes. Kills daemons and
 * hosts during the moves.
 */

/** A directory that all hosts share. The SQLite task records its committed transactions there. */
let shared: string;
let writer: PostgresWriter | undefined;

/**
 * The script takes a lock to detect a second writer. It also replaces a directory with a symbolic link to the host's
 * files.
 */
const sqliteScript = `
{ echo 'begin exclusive;'; sleep 1d; } | { sqlite3 -bail /shared/lock || echo "second writer" >>/shared/violations; } &
if [ ! -s /data/db ]; then
  [ -s /shared/acks ] && echo "empty start" >>/shared/violations
  sqlite3 /data/db 'pragma journal_mode = wal; create table acks (id text primary key, padding blob)'
fi
trap exit TERM
i=0; while :; do
  i=$((i + 1))
  sqlite3 /data/db "insert into acks values ('$HOSTNAME-$i', randomblob(20000))" && echo "$HOSTNAME-$i" >>/shared/acks
  rm -rf /data/swapped
  if [ $((i % 2)) = 0 ]; then ln -s "$OUTSIDE" /data/swapped; else mkdir /data/swapped; echo inside >/data/swapped/file; fi
  sleep 0.02
done`;

async function create(name: string, options: readonly string[], command: readonly string[]): Promise<void> {
  const common = `service create -d --no-resolve-image --name ${name} --mount src=${name},dst=/data`;
  await docker("m1", "node", "update", "--availability", "pause", "w2");
  await docker("m1", ...common.split(" "), ...options, databaseImage, ...command);
  await findContainer("w1", name);
  await docker("m1", "node", "update", "--availability", "active", "w2");
}

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: 1, workers: 2, agents: true, images: [await buildDatabaseImage()] });
  await docker("m1", "node", "update", "--availability", "pause", "m1");
  shared = `${lab.host("client").stateDirectory}/shared`;
  mkdirSync(`${shared}/outside`, { recursive: true });
  for (const name of ["acks", "violations"]) writeFileSync(`${shared}/${name}`, "");
  writeFileSync(`${shared}/outside/file`, "outside the volume");
});
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.log((await skeinTry("m1", "node", "ps", "--no-trunc", "w1", "w2")).stdout);
});
afterAll(async () => {
  await writer?.stop();
  await lab.down();
});

function untilMove(service: string, isReached: (move: ServiceMove) => boolean): Promise<ServiceMove> {
  return until({ what: `the move of ${service}`, timeoutMs: 120_000, everyMs: 20 }, async () => {
    const move = (await tryGetJson(lab.host("m1").skeinSocket, `/skein/v1/services/${service}/move`, 5_000)) as
      | ServiceMove
      | undefined;
    return move?.State !== undefined && isReached(move) && move;
  });
}

const hasEnded = ({ EndedAt }: ServiceMove): boolean => EndedAt !== undefined;
const readAcks = (): string[] => splitLines(readFileSync(`${shared}/acks`, "utf8").trim());

/** Ignores the task that a failed move has asked to stop, because it keeps running until its skeind is back. */
function findCurrentContainer(host: string): Promise<string> {
  return eventually(`the current task of lite on ${host}`, async () => {
    const task = await docker("m1", "service", "ps", "-q", "--no-trunc", "--filter", "desired-state=running", "lite");
    if (task === "") return undefined;
    return (await engine(host, "ps", "-q", "--filter", `label=com.docker.swarm.task.id=${task}`)) || undefined;
  });
}

async function checkSqlite(host: string): Promise<void> {
  const container = await findCurrentContainer(host);
  const before = readAcks().length;
  await eventually("more SQLite transactions", async () => readAcks().length > before + 5);
  const acknowledged = readAcks();
  const sql = "pragma integrity_check; select id from acks";
  const [integrity, ...ids] = splitLines(
    await engine(host, "exec", container, "sqlite3", "-cmd", ".timeout 20000", "/data/db", sql),
  );
  expect(integrity).toBe("ok");
  const stored = new Set(ids);
  expect(acknowledged.filter((id) => !stored.has(id))).toEqual([]);
  expect(readFileSync(`${shared}/violations`, "utf8")).toBe("");
}

test("keeps every acknowledged PostgreSQL transaction across a move and a drain", async () => {
  await create(
    "pg",
    ["--publish", "15432:5432", "--label", "skein.publish-on=all", "--label", "skein.volume-move=on"],
    [],
  );
  await query("w1", "pg", "create table acks (id int primary key); create extension amcheck");
  writer = new PostgresWriter(lab.host("m1").address, 15_432);
  await writer.waitForWrites(200);
  console.log(await skein("m1", "service", "move", "pg", "--to", "w2"));
  await writer.waitForWrites(200);
  expect(await writer.findLost("w2", "pg")).toEqual([]);

  await docker("m1", "node", "update", "--availability", "drain", "w2");
  expect(await untilMove("pg", (move) => move.To === "w1" && hasEnded(move))).toMatchObject({ State: "completed" });
  await writer.waitForWrites(200);
  expect(await writer.findLost("w1", "pg")).toEqual([]);
  await engine("w1", "exec", await findContainer("w1", "pg"), "pg_amcheck", "--heapallindexed", "postgres");
  await writer.stop();
  await docker("m1", "service", "rm", "pg");
  await docker("m1", "node", "update", "--availability", "active", "w2");
});

test("exports the leftover of a move, loads it into a service on another node, and removes it", async () => {
  const leftover = `skein-move-${"a".repeat(25)}-0123456789ab`;
  await engine("w1", "volume", "create", "--label", "skein.staging=lost", leftover);
  const fill = "echo precious >/in/file; chown 70:71 /in/file";
  await engine(
    "w1",
    "run",
    "-u",
    "0",
    "--network=none",
    "-v",
    `${leftover}:/in`,
    "--entrypoint=sh",
    databaseImage,
    "-c",
    fill,
  );
  await eventually("the leftover", async () => /skein-move-\S+ +w1 +abandoned/.test(await skein("m1", "volume", "ls")));
  await create("manual", ["--stop-grace-period", "1s"], ["sleep", "1d"]);
  await eventually("the volume", async () => (await skein("m1", "volume", "ls", "-q")).includes("manual"));
  const script = `"$@" service stop manual
    "$@" volume export ${leftover} --node w1 >${shared}/data.tar
    "$@" volume use manual --node w2 --empty
    "$@" service run -i -u 0 --entrypoint tar manual -C /data -xf - <${shared}/data.tar
    "$@" service start manual`;
  await run(["sh", "-ec", script, "sh", process.execPath, `${root}/cli/main.ts`], {
    env: environment(lab.host("m1").skeinSocket),
  });
  const read = ["sh", "-c", "cat /data/file; stat -c %u:%g /data/file"];
  expect(await engine("w2", "exec", await findContainer("w2", "manual"), ...read)).toBe("precious\n70:71");
  await skein("m1", "volume", "rm", "--force", leftover, "--node", "w1");
  await docker("m1", "service", "rm", "manual");
});

let [source, target] = ["w1", "w2"];

test("keeps every acknowledged SQLite transaction across a move", async () => {
  const options = [
    "--mount",
    `type=bind,src=${shared},dst=/shared`,
    "--label",
    "skein.volume-ignore=/shared",
    "--env",
    `OUTSIDE=${shared}/outside`,
    "--restart-delay",
    "1s",
  ];
  await create("lite", options, ["sh", "-c", sqliteScript]);
  await checkSqlite(source);
  await skein("m1", "service", "move", "lite", "--to", target);
  [source, target] = [target, source];
  await checkSqlite(source);
});

const faults = [
  ["skeind", "source"],
  ["skeind", "target"],
  ["skeind", "leader"],
  ["host", "source"],
  ["host", "target"],
] as const;

for (const state of ["copying", "switching"] as const) {
  test.each(faults)(
    `keeps a single writer and loses no data when the %s of the %s is killed in the state ${state}`,
    async (kind, role) => {
      const victim = { source, target, leader: "m1" }[role];
      await skein("m1", "service", "move", "--detach", "lite", "--to", target);
      await untilMove("lite", (move) => hasEnded(move) || (move.State === state && (move.Progress?.Pass ?? 0) > 0));
      await (kind === "host" ? lab.kill(victim) : lab.killAgent(victim));
      await lab.start(victim);
      const { State, Error: error = "" } = await untilMove("lite", hasEnded);
      console.log(State, error);
      if (State === "completed") [source, target] = [target, source];
      await checkSqlite(source);
      await eventually(
        "the cleanup",
        async () => !/reserved|unreachable/.test(await skein("m1", "volume", "ls", "--no-size")),
      );
      for (const host of [source, target])
        expect(await engine(host, "volume", "ls", "-q", "--filter", "label=skein.staging")).toBe("");
    },
  );
}
