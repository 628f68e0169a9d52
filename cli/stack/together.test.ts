import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Cluster, docker } from "../test/cluster.ts";
import { type Outcome, skein } from "../test/session.ts";

/* Several command lines about one stack at the same time, as two jobs of a pipeline run them. */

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

/** Makes a folder with the stack's files. Its images have the tag `tag`, its secret and its config have `content`. */
function checkout(name: string, tag = name, content = tag): string {
  const folder = join(directory, name);
  mkdirSync(folder);
  const file = `version: "3.8"
services:
  web: { image: "web:${tag}", networks: [front, back], secrets: [key], configs: [app], ports: ["8080:80"] }
  api: { image: "api:${tag}", networks: [back], configs: [app] }
networks: { front: { labels: { by: "${tag}" } }, back: {} }
secrets: { key: { file: ./key } }
configs: { app: { file: ./app } }
`;
  writeFileSync(join(folder, "stack.yml"), file);
  writeFileSync(join(folder, "key"), content);
  writeFileSync(join(folder, "app"), content);
  return folder;
}

const deploy = ["stack", "deploy", "--detach", "--resolve-image", "never", "-c", "stack.yml", "shop"];
const bySkein =
  (folder: string, words: readonly string[] = deploy) =>
  (): Promise<Outcome> =>
    skein(words, { host: cluster.host, directory: folder });
const byDocker =
  (folder: string, words: readonly string[] = deploy) =>
  (): Promise<Outcome> =>
    cluster.docker(words, folder);

const well = { exitCode: 0, stderr: "" };
/** The image's tag and the content of the config that a service uses. */
function contentOf(name: string): string {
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
const whole = ["shop_front", "shop_back", "shop_key", "shop_app", "shop_web", "shop_api"];

describe("two deploys of the same files", () => {
  test("of a new stack, and then of one that is there", async () => {
    const folders = [checkout("a", "1"), checkout("b", "1")];
    for (let round = 0; round < 2; round += 1) {
      expect(await cluster.together(folders.map((folder) => bySkein(folder)))).toMatchObject([well, well]);
      expect(names().toSorted()).toEqual(whole.toSorted());
    }
  });

  test.runIf(existsSync(docker))("one of them with docker's command, or both", async () => {
    const folders = [checkout("a", "1"), checkout("b", "1")] as const;
    expect(await cluster.together([bySkein(folders[0]), byDocker(folders[1])])).toMatchObject([well, well]);
    await bySkein(directory, ["stack", "rm", "shop"])();
    for (let round = 0; round < 2; round += 1) {
      expect(await cluster.together(folders.map((folder) => byDocker(folder)))).toMatchObject([well, well]);
      expect(names().toSorted()).toEqual(whole.toSorted());
    }
  });
});

describe("two deploys of different files", () => {
  test("end well, and each service is as one of them has it", async () => {
    const folders = [checkout("1"), checkout("2")];
    for (let round = 0; round < 2; round += 1) {
      const outcomes = await cluster.together(folders.map((folder) => bySkein(folder)));
      expect(outcomes).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
      for (const name of ["shop_web", "shop_api"]) expect(contentOf(name)).toMatch(/^(:1 1|:2 2)$/);
    }
  });

  test("say so where one of them changes what the other has just made", async () => {
    const folders = [checkout("1", "1", "same"), checkout("2", "2", "same")];
    for (let round = 0; round < 2; round += 1) {
      const outcomes = await cluster.together(folders.map((folder) => bySkein(folder)));
      expect(outcomes).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
      const said = outcomes.map(({ stderr }) => stderr).join("");
      expect(said).toContain("service shop_web was modified concurrently; this deploy overwrote that change");
    }
  });
});

describe("a deploy that waits for a service before it goes on", () => {
  const attached = deploy.filter((word) => word !== "--detach");
  const ordered = (name: string, tag: string): string => {
    const folder = checkout(name, tag);
    const services = `{ web: { image: "web:${tag}", depends_on: [db] }, db: { image: db } }`;
    writeFileSync(join(folder, "stack.yml"), `services: ${services}\n`);
    return folder;
  };

  test("beside another one of the same file", async () => {
    const folders = [ordered("a", "1"), ordered("b", "1")];
    const outcomes = await cluster.together(folders.map((folder) => bySkein(folder, attached)));
    expect(outcomes).toMatchObject([well, well]);
  });

  test("leaves what a later one has made meanwhile", async () => {
    const early = bySkein(ordered("a", "1"), attached)();
    await cluster.restingWith("shop_db");
    expect(await bySkein(ordered("b", "2"))()).toMatchObject(well);
    cluster.work();
    const stderr = "service shop_web was made by another deploy meanwhile: it stays as that has it\n";
    expect(await early).toMatchObject({ exitCode: 1, stderr });
    expect(contentOf("shop_web")).toBe(":2 ");
  });

  test("does not bring back what somebody removes meanwhile", async () => {
    const early = bySkein(ordered("a", "1"), attached)();
    await cluster.restingWith("shop_db");
    expect(await bySkein(directory, ["stack", "rm", "shop"])()).toMatchObject(well);
    expect(await early).toMatchObject({ exitCode: 1 });
    expect(names()).toEqual([]);
  });
});

describe("a stack that is removed while it is deployed", () => {
  test("is there as a whole or not at all", async () => {
    const folder = checkout("1");
    for (let round = 0; round < 3; round += 1) {
      const remove = bySkein(folder, ["stack", "rm", "shop"]);
      const [deployed, removed] = await cluster.together([bySkein(folder), remove]);
      expect({ deployed, removed }).toMatchObject({ deployed: { exitCode: 0 }, removed: { exitCode: 0 } });
      expect([[], whole.toSorted()]).toContainEqual(names().toSorted());
    }
  });
});
