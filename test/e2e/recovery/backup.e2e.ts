import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Lab } from "../../../deploy/lab/lab.ts";
import { eventually, labName, root } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/*
 * Tests the loss of a cluster's only manager. This file uses a separate lab, because the restore replaces the managers.
 */

const lab = new Lab(`${labName}backup`);
const directory = mkdtempSync(`${tmpdir()}/skein-backup-`);
const skein = [process.execPath, `${root}/cli/main.ts`];

async function on(host: string, args: readonly string[], input = ""): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(host, args, input);
  if (code !== 0) throw new Error(`${args.join(" ")} on ${host}: ${stderr}`);
  return stdout.trim();
}
const docker = (host: string, ...args: string[]) => on(host, ["docker", ...args]);
const create = ["service", "create", "--quiet", "--no-resolve-image", "--init"];

async function page(host: string): Promise<string | false> {
  const { code, stdout } = await lab.exec("client", [
    "busybox",
    "timeout",
    "2",
    "busybox",
    "wget",
    "-qO-",
    `http://${lab.host(host).address}:8080/`,
  ]);
  return code === 0 && stdout;
}

beforeAll(() => startSmallLab(lab, 2));
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

test("restores a backup on another host without restarting containers", async () => {
  // m2 becomes the spare host.
  await docker("m1", "node", "demote", "m2");
  await eventually("m2 to leave", async () => (await lab.exec("m2", ["docker", "swarm", "leave"])).code === 0);
  await docker("m1", "node", "rm", "--force", "m2");
  await on("m1", ["docker", "secret", "create", "index.html", "-"], "the secret page");
  const web = ["--name", "web", "--constraint", "node.hostname==w1", "--secret", "index.html", "--publish", "8080:80"];
  await docker("m1", ...create, ...web, "busybox", "httpd", "-f", "-h", "/run/secrets");
  const db = ["--name", "db", "--constraint", "node.role==manager", "--mount", "src=data,dst=/data"];
  await docker("m1", ...create, ...db, "busybox", "sh", "-c", "echo start >> /data/rows; exec sleep 9999");
  await docker("m1", "service", "update", "--detach", "--constraint-rm", "node.role==manager", "db");
  const webContainer = await docker("w1", "ps", "--quiet", "--filter", "name=web");

  // The backup is written to a pipe and restored from a pipe, as with an upload to object storage.
  const file = `${directory}/swarm.age`;
  await on("m1", ["sh", "-c", `"$@" swarm backup - 2> ${directory}/key | cat > ${file}`, "sh", ...skein]);
  await lab.kill("m1");
  const report = await on(
    "m2",
    [...skein, "swarm", "restore", "--advertise-addr", lab.host("m2").address, file],
    readFileSync(`${directory}/key`, "utf8"),
  );
  const [, printed = ""] = /^ {4}skein (swarm reconnect .*)$/m.exec(report) ?? [];
  await on("w1", [...skein, ...printed.split(" ")]);
  expect(await eventually("the routing mesh on the restored manager", () => page("m2"))).toBe("the secret page");
  expect(await docker("w1", "ps", "--quiet", "--filter", "name=web")).toBe(webContainer);
  const errors = () => docker("m2", "service", "ps", "--no-trunc", "--format", "{{.Error}}", "db");
  await eventually("the database to wait for its volume", async () => (await errors()).includes("volume"));
  for (const host of ["m2", "w1"]) expect(await docker(host, "volume", "ls", "--quiet")).toBe("");

  // Simulate reinstalling the previous manager. Only its Docker Engine data is kept.
  rmSync(`${lab.host("m1").stateDirectory}/skein`, { recursive: true });
  await lab.start("m1");
  const token = await docker("m2", "swarm", "join-token", "--quiet", "worker");
  await docker("m1", "swarm", "join", "--token", token, lab.host("m2").address);
  const rows = async () => (await lab.exec("m2", ["docker", "exec", "db.1", "cat", "/data/rows"])).stdout;
  await eventually("the database to start with its data", async () => (await rows()).startsWith("start\nstart\n"));
});
