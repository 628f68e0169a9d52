import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { getContextDirectory } from "../api/docker-context.ts";
import { useContext, writeSshContext } from "../context/store.ts";
import { parseSshAddress } from "../ssh/address.ts";
import { setUpImageTest } from "./test/setup.ts";

const push = ["image", "push", "app"];

describe("image push", () => {
  test("uploads only the layers that are missing from the cluster", async () => {
    const { run, docker, store } = await setUpImageTest();
    expect((await run(push)).stdout).toMatch(/^Pushed app:latest to m1, w1: sent 2 of 2 layers/m);
    docker.setImage(["base", "v2", "v2"]);
    expect(await run(push)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("sent 1 of 2 layers") });
    expect(store.uploads.toSorted()).toEqual(["base", "v1", "v2"]);
  });

  test("uploads a layer again after a leader election", async () => {
    const { run, store } = await setUpImageTest();
    store.uploadFailures.push(503);
    expect(await run(push)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining("waiting for the managers") });
    expect(store.uploads.toSorted()).toEqual(["base", "v1"]);
  });

  test("creates no image when an upload fails", async () => {
    const { run, store } = await setUpImageTest();
    store.uploadFailures.push(507);
    const stderr = expect.stringMatching(/^failed to push layer \w{12}: .*no space left on w1\n$/);
    expect(await run(push)).toMatchObject({ exitCode: 1, stderr });
    expect(store.images).toEqual([]);
  });

  test("draws a progress bar on a terminal", async () => {
    const { run } = await setUpImageTest();
    expect((await run(push, { isInteractive: true })).stdout).toMatch(/\w{12}: Pushing \[=+>\] \dB\/\dB/);
  });

  test("reports the cause when the image cannot be read", async () => {
    const { run, docker } = await setUpImageTest();
    const getError = async (args: readonly string[], environment = {}) => (await run(args, { environment })).stderr;
    expect(await getError(["image", "push", "App"])).toContain('invalid image name "App"');
    expect(await getError(push, { PATH: "/nonexistent" })).toContain("install the docker CLI");
    expect(await getError(push, { TMPDIR: "/nonexistent" })).toContain("set TMPDIR to another directory");
    docker.write("selected", "none");
    expect(await getError(push)).toContain("from Docker at ssh://builder.test: No such image: app:latest");
  });

  test.each([
    ["another Docker Engine", { DOCKER_HOST: "tcp://builder.test:2375" }, "Engine", "tcp://builder.test:2375"],
    ["SKEIN_BUILD_HOST", { SKEIN_BUILD_HOST: "ssh://other.test" }, "Engine", "ssh://other.test"],
    ["the context in SKEIN_BUILD_HOST", { SKEIN_BUILD_HOST: "laptop" }, "Engine", "context:laptop"],
    ["the local Docker if DOCKER_HOST is a cluster", { DOCKER_HOST: "tcp://m1.test:2376" }, "Skein", "context:"],
  ])("reads the image from %s", async (_, environment, component, expected) => {
    const { run, docker, directory } = await setUpImageTest();
    docker.write("components", JSON.stringify([{ Name: component }]));
    // The command fails because the image is missing, so it never connects to any of these addresses.
    docker.write("selected", "none");
    await run(push, { environment: { ...environment, DOCKER_CONFIG: directory } });
    expect(docker.takeCalls().at(-1)).toBe(`${expected} image inspect --format={{json .}} -- app:latest`);
  });

  test.each([
    ["the previous context", ["colima", "one", "two"], [], "colima"],
    ["another engine if the previous engine is stopped", ["one"], ["desktop-linux", "default"], "colima"],
    [
      "the previous context if no engine is running",
      ["colima", "one"],
      ["colima", "desktop-linux", "default"],
      "colima",
    ],
    ["the default context if it was the previous context", ["one"], [], "default"],
  ])("reads the image from %s, after a cluster's context was selected", async (_, selected, stopped, expected) => {
    const { run, docker, directory } = await setUpImageTest();
    const environment = { DOCKER_CONFIG: directory, DOCKER_HOST: "" };
    for (const Name of ["colima", "desktop-linux"]) {
      const meta = getContextDirectory(Name, "meta", environment);
      mkdirSync(meta, { recursive: true });
      const Endpoints = { docker: { Host: `unix://${directory}/${Name}.sock` } };
      writeFileSync(join(meta, "meta.json"), JSON.stringify({ Name, Endpoints }));
    }
    for (const name of ["one", "two"]) writeSshContext(name, [parseSshAddress("ssh://m1.test")], environment);
    for (const name of selected) useContext(name, environment);
    for (const name of stopped) docker.write(`stopped-${name}`, "");
    // The command fails because the image is missing, so it never connects to an engine.
    docker.write("selected", "none");
    await run(push, { environment });
    expect(docker.takeCalls().at(-1)).toContain(`context:${expected} image inspect`);
  });
});

test("`image ls` shows which nodes store each image, and `image rm` continues after an error", async () => {
  const { run, store } = await setUpImageTest();
  await run(["image", "push", "--stack=shop", "app"]);
  store.images = store.images.map((image) => ({
    ...image,
    Nodes: image.Nodes.map((node) => ({ ...node, Available: node.Hostname === "m1" })),
  }));
  const [titles, row] = (await run(["image", "ls"], { now: () => 7_200_000 })).stdout.split("\n");
  expect(titles).toMatch(/^IMAGE +DIGEST +STACK +SIZE +PLATFORMS +UPDATED +NODES +SERVICES$/);
  expect(row).toMatch(/^app:latest +\w{12} +shop +2KiB +linux\/amd64 +2 hours ago +m1,w1 \(down\) *$/);
  expect(await run(["image", "rm", "other", "app:latest"])).toEqual({
    exitCode: 1,
    stdout: expect.stringMatching(/^Untagged: app:latest\nDeleted: sha256:\w{64}\n$/),
    stderr: "Error response from daemon: No such image\n",
  });
});
