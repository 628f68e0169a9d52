import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Runs the skein CLI against a single-node swarm. The node's engine resolves image tags for one private registry. */

const host = "registry.example";
const tag = `${host}/app:1`;
const pinned = (release: number): string => `${tag}@sha256:${String(release).repeat(64)}`;
let cluster: TestCluster;
let manager: TestNode;
let engine: Server;
let registry: { release: number; outage?: string; credentialsSentFor: string[] };

useTestCluster((made) => {
  cluster = made;
});
beforeEach(async () => {
  registry = { release: 1, credentialsSentFor: [] };
  manager = await cluster.start("m1");
  for (const image of [tag, pinned(1), pinned(2)]) manager.engine.registry.add(image);
  engine = createServer((request, response) => {
    const [status, body] = respond(request);
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  });
  await once(engine.listen(manager.engineSocket), "listening");
  await manager.request("POST", "/swarm/init", { ListenAddr: manager.address });
  writeFileSync(
    join(cluster.directory, "config.json"),
    JSON.stringify({ auths: { [host]: { auth: btoa("joe:pw") } } }),
  );
  const deploy = { update_config: { monitor: "1ms" } };
  writeFileSync(join(cluster.directory, "compose.yaml"), JSON.stringify({ services: { app: { image: tag, deploy } } }));
});
afterEach(() => void engine.close());

function respond({ url = "", headers }: IncomingMessage): readonly [number, object] {
  if (url.endsWith("/version")) return [200, { ApiVersion: "1.41" }];
  if (/\/networks(\?|$)/.test(url)) return [200, []];
  if (!url.includes("/distribution/")) return [404, { message: `no route for ${url}` }];
  if (registry.outage !== undefined) return [500, { message: registry.outage }];
  const header = String(headers["x-registry-auth"] ?? "");
  if (header !== "") registry.credentialsSentFor.push(url);
  // Like a real engine, the fake ignores credentials without Base64 padding.
  const isLoggedIn = header.length % 4 === 0 && Buffer.from(header, "base64url").includes('"password":"pw"');
  if (!isLoggedIn) return [401, { message: "unauthorized: authentication required" }];
  return [200, { Descriptor: { digest: pinned(registry.release).split("@")[1] } }];
}

function run(line: string): Promise<Outcome> {
  const { directory } = cluster;
  return skein(line.split(" "), {
    host: `unix://${manager.socket}`,
    directory,
    environment: { DOCKER_CONFIG: directory },
  });
}

async function storedImage(): Promise<string> {
  return (await manager.request("GET", "/services/s_app")).body.Spec.TaskTemplate.ContainerSpec.Image;
}

/**
 * Sends the same request as `docker service update --image` in Docker 29, whose CLI never resolves the tag to a digest.
 */
async function updateLikeDocker29(Image: string, more: object = {}): ReturnType<TestNode["request"]> {
  const { Spec, Version } = (await manager.request("GET", "/services/s_app")).body;
  Object.assign(Spec.TaskTemplate.ContainerSpec, { Image, ...more });
  return manager.request("POST", `/services/s_app/update?version=${Version.Index}&registryAuthFrom=spec`, Spec);
}

test.each([
  ["skein service update", () => run(`service update -d --image ${tag} s_app`)],
  ["skein stack deploy", () => run("stack deploy -d s")],
  ["docker 29", () => updateLikeDocker29(tag)],
])("resolves an updated tag with the stored registry credentials (`%s`)", async (_, update) => {
  await run("stack deploy -d --with-registry-auth s");
  registry.release = 2;
  expect(JSON.stringify(await update())).not.toMatch(/could not|failed/);
  expect(await storedImage()).toBe(pinned(2));
});

test("never sends stored credentials to another registry", async () => {
  await run("stack deploy -d --with-registry-auth s");
  const { body } = await updateLikeDocker29("other.example/app:1");
  expect(registry.credentialsSentFor.filter((url) => url.includes("other.example"))).toEqual([]);
  expect(body.Warnings).toEqual([expect.stringMatching(/^failed to resolve image other.example.*no longer pinned/)]);
});

test("keeps the pinned digest when the tag still points to the same image", async () => {
  await run("stack deploy -d --with-registry-auth s");
  await updateLikeDocker29(tag, { Env: ["A=1"] });
  expect(await storedImage()).toBe(pinned(1));
});

test.each([`service update --image ${tag} s_app`, "stack deploy s", "stack deploy -d s"])(
  "fails and reports which image is running when the tag cannot be resolved (`%s`)",
  async (line) => {
    await run("stack deploy --with-registry-auth s");
    registry.outage = "connection refused";
    const { exitCode, stdout, stderr } = await run(line);
    expect(stderr).toContain(
      `failed to resolve image ${tag}: connection refused. Service s_app keeps running ${pinned(1)}`,
    );
    expect([exitCode, stdout.includes("converged")]).toEqual([1, false]);
    expect(await run("stack deploy --resolve-image changed s")).toMatchObject({ exitCode: 0, stderr: "" });
  },
);

test("warns when an update leaves the image unchanged and the service is not pinned to a digest", async () => {
  await run("stack deploy -d s");
  expect((await run("stack deploy -d s")).stderr).toMatch(
    /--with-registry-auth\. The tasks of s_app keep running the image/,
  );
  expect((await updateLikeDocker29(tag)).body.Warnings.at(-1)).toContain("docker service update --force s_app");
  expect((await run("stack deploy -d --resolve-image never s")).stderr).toBe("");
});

test("shows a warning when a task uses a cached image because the pull failed", async () => {
  await run("stack deploy --resolve-image never s");
  manager.engine.isRegistrySilent = true;
  const warning = `pull failed, using cached image ${tag}@sha256:${tag}: the registry did not respond`;
  expect((await run("service update -q --force s_app")).stderr).toBe(`warning: s_app.1: ${warning}\n`);
  await manager.stop();
  manager = await cluster.start("m1");
  await until("the node", async () => (await run("node ls")).stdout.includes("Ready"));
  expect((await run("service ps --no-trunc -f desired-state=running s_app")).stdout).toContain(warning);
  manager.engine.isRegistrySilent = false;
  expect(await run("service update -q --force s_app")).toMatchObject({ exitCode: 0, stderr: "" });
});

test("shows the progress of a slow pull in the task's status", async () => {
  manager.engine.pullsHang = true;
  await run("stack deploy -d --resolve-image never s");
  await until("the progress message", async () => {
    const [task] = (await manager.request("GET", "/tasks")).body;
    return task?.Status.Message === "pulling image: waiting for the registry";
  });
  expect((await run("stack deploy --resolve-image never --timeout 1s s")).stdout).toContain("s_app.1: pulling image");
});
