import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { docker } from "../../deploy/setup/docker-cli.ts";
import { Cluster } from "../test/cluster.ts";
import { type Outcome, skein } from "../test/session.ts";

/* Runs concurrent commands on one stack, as two CI jobs would. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-together-"));
});
afterEach(async () => {
  rmSync(directory, { recursive: true, force: true });
  await cluster.stop();
});

/**
 * Creates a directory with the stack's files. `tag` is the image tag, and `content` is the content of the secret and
 * the config.
 */
function checkout(name: string, tag = name, content = tag): string {
  const checkoutDirectory = join(directory, name);
  mkdirSync(checkoutDirectory);
  const file = `version: "3.8"
services:
  web: { image: "web:${tag}", networks: [front, back], secrets: [key], configs: [app], ports: ["8080:80"] }
  api: { image: "api:${tag}", networks: [back], configs: [app] }
networks: { front: { labels: { by: "${tag}" } }, back: {} }
secrets: { key: { file: ./key } }
configs: { app: { file: ./app } }
`;
  writeFileSync(join(checkoutDirectory, "stack.yml"), file);
  writeFileSync(join(checkoutDirectory, "key"), content);
  writeFileSync(join(checkoutDirectory, "app"), content);
  return checkoutDirectory;
}

const deploy = ["stack", "deploy", "--detach", "--resolve-image", "never", "-c", "stack.yml", "shop"];
const deployWithSkein =
  (directory: string, args: readonly string[] = deploy) =>
  (): Promise<Outcome> =>
    skein(args, { host: cluster.host, directory });
const deployWithDocker =
  (directory: string, args: readonly string[] = deploy) =>
  (): Promise<Outcome> =>
    cluster.docker(args, directory);

const success = { exitCode: 0, stderr: "" };
/** Returns a service's image tag and config content. */
function describeDeployed(name: string): string {
  const { state } = cluster.world;
  const { Image = "", Configs = [] } = state.serviceByName(name)?.spec.TaskTemplate.ContainerSpec ?? {};
  const contents = Configs.map(({ ConfigID }) => state.get("config", ConfigID)?.spec.Data ?? "");
  return `${Image.replace(/^\w+/, "")} ${contents.map((text) => Buffer.from(text, "base64").toString()).join()}`;
}

const names = () => {
  const { state } = cluster.world;
  const rows = [...state.networks(), ...state.secrets(), ...state.configs(), ...state.services()];
  const seen = rows.filter((row) => !("removedAt" in row) && row.spec.Name.startsWith("shop"));
  return seen.map(({ spec }) => spec.Name);
};
const completeStack = ["shop_front", "shop_back", "shop_key", "shop_app", "shop_web", "shop_api"];

describe("concurrent deploys of the same files", () => {
  test("succeed for a new stack and for an existing stack", async () => {
    const directories = [checkout("a", "1"), checkout("b", "1")];
    for (let round = 0; round < 2; round += 1) {
      expect(await cluster.runConcurrently(directories.map((directory) => deployWithSkein(directory)))).toMatchObject([
        success,
        success,
      ]);
      expect(names().toSorted()).toEqual(completeStack.toSorted());
    }
  });

  test.runIf(existsSync(docker))("succeed when one or both deploys use the docker CLI", async () => {
    const directories = [checkout("a", "1"), checkout("b", "1")] as const;
    expect(
      await cluster.runConcurrently([deployWithSkein(directories[0]), deployWithDocker(directories[1])]),
    ).toMatchObject([success, success]);
    await deployWithSkein(directory, ["stack", "rm", "shop"])();
    for (let round = 0; round < 2; round += 1) {
      expect(await cluster.runConcurrently(directories.map((directory) => deployWithDocker(directory)))).toMatchObject([
        success,
        success,
      ]);
      expect(names().toSorted()).toEqual(completeStack.toSorted());
    }
  });
});

test("concurrent deploys of different files leave the services matching one of the files", async () => {
  const directories = [checkout("1"), checkout("2")];
  // Each file has its own secret, so the second round returns to earlier content.
  const line = [...deploy, "--yes"];
  for (let round = 0; round < 2; round += 1) {
    const outcomes = await cluster.runConcurrently(directories.map((directory) => deployWithSkein(directory, line)));
    expect(outcomes).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
    for (const name of ["shop_web", "shop_api"]) expect(describeDeployed(name)).toMatch(/^(:1 1|:2 2)$/);
    expect(describeDeployed("shop_web")).toBe(describeDeployed("shop_api"));
  }
});

describe("a deploy that waits for a dependency", () => {
  const attached = deploy.filter((word) => word !== "--detach");
  const ordered = (name: string, tag: string): string => {
    const directory = checkout(name, tag);
    const services = `{ web: { image: "web:${tag}", depends_on: [db] }, db: { image: db } }`;
    writeFileSync(join(directory, "stack.yml"), `services: ${services}\n`);
    return directory;
  };

  test("succeeds when the same file is deployed concurrently", async () => {
    const directories = [ordered("a", "1"), ordered("b", "1")];
    const outcomes = await cluster.runConcurrently(
      directories.map((directory) => deployWithSkein(directory, attached)),
    );
    expect(outcomes).toMatchObject([success, success]);
  });

  test("does not overwrite the changes of a deploy that started later", async () => {
    const early = deployWithSkein(ordered("a", "1"), attached)();
    await cluster.pauseUntilServiceExists("shop_db");
    expect(await deployWithSkein(ordered("b", "2"))()).toMatchObject(success);
    cluster.runTasks();
    const stderr = expect.stringContaining("superseded by revision 2");
    expect(await early).toMatchObject({ exitCode: 1, stderr });
    expect(describeDeployed("shop_web")).toBe(":2 ");
  });

  test("does not recreate objects that were removed during the wait", async () => {
    const early = deployWithSkein(ordered("a", "1"), attached)();
    await cluster.pauseUntilServiceExists("shop_db");
    expect(await deployWithSkein(directory, ["stack", "rm", "shop"])()).toMatchObject(success);
    expect(await early).toMatchObject({ exitCode: 1 });
    expect(names()).toEqual([]);
  });
});

describe("a stack that is removed during its deploy", () => {
  test("either exists completely or does not exist at all afterwards", async () => {
    const directory = checkout("1");
    for (let round = 0; round < 3; round += 1) {
      const remove = deployWithSkein(directory, ["stack", "rm", "shop"]);
      const [deployed, removed] = await cluster.runConcurrently([deployWithSkein(directory), remove]);
      expect({ deployed, removed }).toMatchObject({ deployed: { exitCode: 0 }, removed: { exitCode: 0 } });
      expect([[], completeStack.toSorted()]).toContainEqual(names().toSorted());
    }
  });
});
