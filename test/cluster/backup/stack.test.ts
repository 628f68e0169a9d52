import { execFileSync } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { get } from "node:http";
import { buffer } from "node:stream/consumers";
import { generateX25519Identity } from "age-encryption";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { createFastRepository } from "../../../worker/features/backups/test/fast-repository.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* Follows a stack without backup settings, with real restic. Each test continues the previous one. */

describe.runIf(hasMountNamespaces)("the backups of a stack", { timeout: 180_000 }, () => {
  const world = new VolumeCluster();
  const services = ["shop_db", "shop_web"];
  const repository = { RESTIC_REPOSITORY: "", RESTIC_PASSWORD: "" };
  const cli = (line: string): Promise<Outcome> =>
    skein(line.split(" "), { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory });
  const getFile = (node: string, service: string): string => world.path(node, `${service}_data`, "base", "my file");
  const write = (text: string): void => {
    for (const service of services) fs.writeFileSync(getFile("w1", service), `${text} ${service}`);
  };
  const read = (node: string): readonly string[] =>
    services.map((name) => fs.readFileSync(getFile(node, name), "utf8"));

  async function exportBackup(query: string): Promise<readonly [number, Buffer]> {
    const request = get({ socketPath: world.node("m1").socket, path: `/skein/v1/backups/export?${query}` });
    const [response] = await once(request, "response");
    return [response.statusCode, await buffer(response)];
  }

  beforeAll(async () => {
    await world.setUp();
    const Labels = { "com.docker.stack.namespace": "shop" };
    for (const service of services) await world.createService(service, Labels);
    const TaskTemplate = { ContainerSpec: { Image: "busybox" } };
    await world.request("POST", "/services/create", { Name: "shop_worker", Labels, TaskTemplate });
    const [URL, Key] = [`${world.cluster.directory}/target`, await generateX25519Identity()];
    repository.RESTIC_REPOSITORY = `${URL}/stacks/shop`;
    repository.RESTIC_PASSWORD = createHmac("sha256", Key).update("stacks/shop").digest("hex");
    createFastRepository(repository.RESTIC_REPOSITORY, repository.RESTIC_PASSWORD);
    const target = { Name: "nas", URL, Key, AllowLocal: true, SkipCheck: true };
    expect(await world.request("POST", "/skein/v1/backups/targets", target)).toMatchObject({
      body: { Warnings: expect.anything() },
    });
    write("good");
  }, 120_000);

  afterAll(() => world.cluster.close());

  test("restores no service while another service has no backup", async () => {
    expect(await cli("backup run shop_db")).toMatchObject({ exitCode: 0 });
    const stderr = expect.stringMatching(/no complete backup of shop_web.*nothing was changed/s);
    expect(await cli("backup restore --yes shop")).toMatchObject({ exitCode: 1, stderr });
  });

  test("backs up and restores every service with data", async () => {
    const stdout = expect.stringMatching(/shop_db.1: backup \w+ is complete.*shop_web.1: backup \w+ is complete/s);
    expect(await cli("backup run shop")).toMatchObject({ exitCode: 0, stdout });
    write("bad");
    expect((await cli("backup restore --slot 1 shop")).stderr).toContain("--slot applies to a service");
    expect(await cli("backup restore shop")).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("--yes") });
    expect(read("w1")).toEqual(["bad shop_db", "bad shop_web"]);
    expect(await cli("backup restore --yes shop")).toMatchObject({ exitCode: 0 });
    expect(read("w1")).toEqual(["good shop_db", "good shop_web"]);
  });

  test("exports a file and a directory, and rejects a missing path", async () => {
    expect((await exportBackup("service=shop_web&path=/data/base/my+file")).map(String)).toEqual([
      "200",
      "good shop_web",
    ]);
    const [, input] = await exportBackup("service=shop_db");
    expect(String(execFileSync("tar", ["-xO", "_data/base/my file"], { input }))).toBe("good shop_db");
    const missing = await exportBackup("service=shop_web&path=/data/other");
    expect(missing.map(String)).toEqual(["400", expect.stringContaining("does not contain that path")]);
    expect((await cli("audit")).stdout).toContain("backup export");
  });

  test("asks for a backup's ID if the newest backup is from volumes that started empty", async () => {
    const [newest, earlier] = (await world.request("GET", "/skein/v1/backups/snapshots?service=shop_db&warnings=true"))
      .body.Backups;
    const tag = (action: string): unknown =>
      execFileSync(
        "restic",
        ["tag", "--no-cache", "--tag=service=shop_db", `${action}=data-since=${newest.CreatedAt}`],
        {
          env: { PATH: process.env["PATH"], ...repository },
        },
      );
    tag("--add");
    const stderr = expect.stringContaining(`--backup ${earlier.ID}`);
    for (const line of ["backup restore --yes shop_db", "backup export shop_db"])
      expect(await cli(line)).toMatchObject({ exitCode: 1, stderr });
    tag("--remove");
  });

  test("recovers the services only after their node has failed", async () => {
    expect((await cli("service recover --from-backup shop")).stderr).toContain("has no replica to recover");
    await world.node("w1").stop();
    await until(
      "the failure of w1",
      async () => (await world.request("GET", "/nodes/w1")).body.Status.State === "down",
    );
    expect(await cli("service recover --from-backup shop")).toMatchObject({ exitCode: 0 });
    expect(read("w2")).toEqual(["good shop_db", "good shop_web"]);
  });

  test("exports from the backup of a removed service", async () => {
    expect(await cli("service rm --yes shop_web")).toMatchObject({ exitCode: 0 });
    expect((await exportBackup("service=shop_web&path=/data/base/my+file")).map(String)).toEqual([
      "200",
      "good shop_web",
    ]);
  });
});
