import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { readCodeBlocks, splitCommands } from "../../docs/code-blocks.ts";
import { findRclone, serveStorage } from "../backup/rclone.ts";
import { eventually } from "../harness/cluster.ts";
import { DatabaseLab } from "./harness.ts";

/* Runs the commands of docs/guides/volume-backups.md against real S3 and SFTP servers on the lab's client host. */

const shop = new DatabaseLab("drill");
const { lab, directory } = shop;
const s3 = { id: "DRILLKEYID", secret: "drill/secret+key#1;x", port: 9100 };
const examples = readCodeBlocks()
  .filter(({ skipReason }) => skipReason?.includes("backup-drill.long.ts"))
  .map(({ text }) => splitCommands(text).join("\n"));
const unusedExamples = new Set(examples);

async function recreateLab(): Promise<void> {
  await shop.recreate();
  await serveStorage(lab, { protocol: "s3", port: s3.port, directory, flags: [`--auth-key=${s3.id},${s3.secret}`] });
}

/** Finds the guide's code block that contains `text`, and runs that block on the manager. */
function runExample(text: string): Promise<string> {
  const example = examples.find((commands) => commands.includes(text));
  if (example === undefined) throw new Error(`the guide has no example with "${text}"`);
  unusedExamples.delete(example);
  const script = example.replaceAll("https://s3.example.com", `http://${lab.host("client").address}:${s3.port}`);
  return shop.run(
    "m1",
    `export AWS_ACCESS_KEY_ID=${s3.id} AWS_SECRET_ACCESS_KEY='${s3.secret}' RESTIC_CACHE_DIR=$PWD/cache\n${script}`,
  );
}

/** Returns the command lines and environments of the worker's processes. */
function readWorkerProcesses(): readonly string[] {
  return findHostProcesses(readProcesses(), lab.host("w1")).all.map(({ pid, argv }) => {
    try {
      return `${argv.join(" ")} ${readFileSync(`/proc/${pid}/environ`, "latin1")}`;
    } catch {
      return argv.join(" "); // The process has exited.
    }
  });
}

beforeAll(async () => {
  await findRclone();
  await recreateLab();
});
afterAll(() => shop.close());

test("restores the cluster state and a database from S3 after all nodes were destroyed", async () => {
  writeFileSync(shop.keyFile, await runExample("backup target add"));
  await shop.deploy({ schedule: "@yearly", keep: "7d/4w/6m" });
  await shop.createTables();
  await shop.startWriters();
  shop.requireRows(await shop.countRows());
  expect(await runExample("backup verify")).toContain("was verified");

  // Change the data, so that the next volume backup is newer than the backup of the cluster state.
  await shop.exec("echo after the cluster state > /lite/note");
  shop.requireRows(await shop.countRows());
  const processes = new Set<string>();
  const sampler = setInterval(() => {
    for (const line of readWorkerProcesses()) processes.add(line);
  }, 200);
  const newest = await shop.run("m1", "skein backup run --quiet shop_db").finally(() => clearInterval(sampler));
  const password = await shop.run("m1", "skein backup password --key-file backup.key stacks/shop");
  const observed = [
    ...processes,
    shop.readLogs(),
    await shop.run("m1", "skein audit; skein backup target ls --format json"),
  ].join("\n");
  expect(observed).toContain("--tag=first-pass");
  for (const secret of [s3.secret, password, "AGE-SECRET-KEY"]) expect(observed.includes(secret), secret).toBe(false);

  await recreateLab();
  for (const host of ["w1", "m1"]) await shop.run(host, "skein swarm leave --force");
  await runExample("swarm restore");
  await shop.run(
    "w1",
    `skein swarm join --token ${await shop.run("m1", "skein swarm join-token -q worker")} ${lab.host("m1").address}`,
  );
  await eventually(
    "the old nodes to be down",
    async () => (await shop.run("m1", "skein node ls")).match(/ Down /g)?.length === 2,
    180_000,
  );
  expect(await shop.engine("volume ls -q")).toBe("");
  expect(await runExample("service recover")).toMatch(
    new RegExp(`Backup ${newest} was made at .*, so its data is .* old`),
  );
  await shop.exec("sh /checks/check.sh");
  expect(await shop.exec("cat /lite/note")).toBe("after the cluster state");
  expect(await shop.run("m1", "skein backup ls")).toContain("@yearly (suspended)");
});

test("restores a backup in place, and can also restore it with restic alone", async () => {
  await shop.exec("rm /lite/note");
  expect(await runExample("backup restore")).toContain("the previous data is kept in shop_data.before-");
  expect(await shop.exec("cat /lite/note")).toBe("after the cluster state");

  await runExample("openssl dgst");
  const mounts = `-v ${directory}/restored/_data:/data -v ${directory}/checks:/checks:ro -v ${directory}/token:/run/secrets/token:ro`;
  shop.requireRows({ postgres: Number(readFileSync(`${directory}/checks/postgres`, "utf8")) });
  await shop.engine(`run --detach --name stock --network none ${mounts} databases`);
  await eventually("PostgreSQL to start", async () =>
    (await shop.engine("exec stock pg_isready || :")).includes("accepting"),
  );
  await shop.engine("exec stock sh /checks/check.sh");
  await shop.engine("rm --force stock");
  expect([...unusedExamples]).toEqual([]);
});

test("rejects an S3 target with a wrong secret key", async () => {
  const url = `s3:http://${lab.host("client").address}:${s3.port}/backups/other`;
  const { code, stderr } = await shop.attempt(
    "m1",
    `AWS_ACCESS_KEY_ID=${s3.id} AWS_SECRET_ACCESS_KEY=wrong skein backup target add other ${url}`,
  );
  expect({ code, stderr }).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("failed to read the backup target"),
  });
});

test("backs up to an SFTP server only if the server presents the pinned host key", async () => {
  const { address } = lab.host("client");
  await shop.run("client", "for name in user host other; do ssh-keygen -q -t ed25519 -N '' -f $name; done");
  const flags = [`--key=${directory}/host`, `--authorized-keys=${directory}/user.pub`];
  await serveStorage(lab, { protocol: "sftp", port: 2022, directory, flags });
  const add = (hostKey: string): string =>
    `echo "[${address}]:2022 $(cat ${hostKey}.pub)" > known_hosts
    skein backup target add --key-file backup.key --ssh-key user --known-hosts known_hosts nas sftp://backup@${address}:2022//backups`;
  expect((await shop.attempt("m1", add("other"))).stderr).toMatch(/Host key verification failed: .* --known-hosts/);
  await shop.run("m1", add("host"));
  shop.requireRows(await shop.countRows());
  await shop.run(
    "m1",
    "skein service update --detach --label-add skein.backup.to=nas shop_db; skein backup run shop_db; skein backup verify shop_db",
  );
  expect(existsSync(`${directory}/sftp/backups/stacks/shop/config`)).toBe(true);
});
