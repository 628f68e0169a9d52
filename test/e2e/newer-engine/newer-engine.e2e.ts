import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { downloadContainerdEngine, downloadNewerEngine } from "../../../deploy/setup/newer-engine.ts";
import { silentSteps } from "../../../deploy/tools/steps.ts";
import { docker, engine, eventually, fetchFromClient, lab, root, splitLines } from "../harness/cluster.ts";

const hosts = ["m1", "w1"] as const;

/** The second test case configures its engine with the defaults of Docker Engine 29. */
describe.each([
  { kind: "Debian 13's engine", directory: downloadNewerEngine, oldestApi: undefined, shown: "1.24 overlay2" },
  {
    kind: "containerd's store, minimum API 1.44",
    oldestApi: "1.44",
    directory: downloadContainerdEngine,
    shown: "1.44 overlayfs",
  },
])("$kind", ({ directory, oldestApi, shown }) => {
  let registry: ChildProcess;
  let image: string;

  beforeAll(async () => {
    if (oldestApi !== undefined) process.env["DOCKER_MIN_API_VERSION"] = oldestApi;
    const images = await silentSteps.step("demo images", buildDemoImages);
    await lab.up({ managers: 1, workers: 1, agents: true, engine: await directory(), images });
    const [program = "", ...rest] = lab.wrapCommand("client", [process.execPath, `${root}/test/e2e/registry.ts`]);
    registry = spawn(program, rest, { stdio: ["pipe", "pipe", "inherit"] });
    await once(registry.stdout ?? registry, "data");
    image = `${lab.host("client").address}:5000/app:1`;
    await engine("m1", "tag", "busybox:latest", image);
    await engine("m1", "push", image);
  });
  afterAll(async () => {
    registry?.stdin?.end();
    await lab.down();
    delete process.env["DOCKER_MIN_API_VERSION"];
  });

  /** Fetches the page from every node's published port. Each page shows its version and the task's host. */
  const pages = () => Promise.all(hosts.map((host) => fetchFromClient(`http://${lab.host(host).address}:8080/`)));

  test("uses the expected engine configuration", async () => {
    const oldest = await engine("m1", "version", "--format", "{{.Server.MinAPIVersion}}");
    expect(`${oldest} ${await engine("m1", "info", "--format", "{{.Driver}}")}`).toBe(shown);
  });

  test("runs tasks from an image pulled by digest, and publishes their port", async () => {
    const command = 'echo "began $VERSION"; echo "$VERSION $(hostname)" >/index.html; exec httpd -f -p 80 -h /';
    await docker("m1", "network", "create", "--driver", "overlay", "app");
    const options = ["--mode", "global", "--network", "app", "--publish", "8080:80", "--env", "VERSION=1"];
    const polling = ["--stop-grace-period", "1s"];
    await docker("m1", "service", "create", "--name", "web", ...options, ...polling, image, "sh", "-c", command);
    await eventually("a page on both nodes", async () => (await pages()).every((page) => page?.startsWith("1 ")));
    const spec = await docker(
      "m1",
      "service",
      "inspect",
      "--format",
      "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
      "web",
    );
    expect(spec).toMatch(`${image}@sha256:`);
  });

  test("lets tasks reach each other by name over the overlay network", async () => {
    const container = await docker("m1", "ps", "--quiet", "--filter", "name=web");
    const responses = new Set<string>();
    await eventually("responses from both tasks", async () => {
      responses.add(await docker("m1", "exec", container, "wget", "-qO-", "http://web/"));
      return responses.size === 2;
    });
  });

  test("returns logs from both nodes, and updates tasks on both nodes", async () => {
    await eventually("logs of both tasks", async () => {
      return splitLines(await docker("m1", "service", "logs", "--raw", "web")).join() === "began 1,began 1";
    });
    await docker("m1", "service", "update", "--env-add", "VERSION=2", "web");
    await eventually("the new page on both nodes", async () => (await pages()).every((page) => page?.startsWith("2 ")));
  });

  test("removes all swarm resources from a node's engine when the node leaves the swarm", async () => {
    await docker("w1", "swarm", "leave");
    await eventually("the node to have left", async () => {
      return (await docker("w1", "info", "--format", "{{.Swarm.LocalNodeState}}")) === "inactive";
    });
    await eventually("its containers and networks to be removed", async () => {
      const containers = await engine("w1", "ps", "--all", "--quiet");
      return containers + (await engine("w1", "network", "ls", "--quiet", "--filter", "driver=skein")) === "";
    });
    await eventually("the manager to notice", async () => {
      const nodes = splitLines(await docker("m1", "node", "ls", "--format", "{{.Hostname}} {{.Status}}"));
      return nodes.includes("w1 Down");
    });
  });
});
