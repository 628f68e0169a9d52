import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { encodeAuth, TestRegistry } from "../harness/registry.ts";

/*
 * The in-memory engines cannot reach the test registry. An engine can therefore get an image only from the image cache,
 * unless a test adds the image directly.
 */

const cluster = new TestCluster((hostname, description) => ({ ...description, hostname }));
const nodes: TestNode[] = [];
let manager: TestNode;
let registry: TestRegistry;
let mirror: TestRegistry;

async function addNode(name: string): Promise<TestNode> {
  const node = await cluster.start(name);
  node.engine.registries = { insecure: ["127.0.0.0/8"], hasMirrors: false, hasProxy: false };
  if (nodes.length === 0) await node.request("POST", "/swarm/init", {});
  else {
    const JoinToken = (await manager.request("GET", "/swarm")).body.JoinTokens.Worker;
    await node.request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken });
  }
  nodes.push(node);
  return node;
}

beforeAll(async () => {
  [registry, mirror] = [await new TestRegistry().listen(), await new TestRegistry().listen()];
  manager = await addNode("m1");
  for (const name of ["w1", "w2", "w3", "w4"]) await addNode(name);
  await until("five ready nodes", async () => (await run("node ls")).match(/Ready/g)?.length === 5);
});
beforeEach(() => {
  registry.login = "joe:opal";
  registry.failure = undefined;
  registry.beforeDownload = () => Promise.resolve();
  registry.downloads.length = 0;
  registry.manifestRequests.length = 0;
});
afterAll(async () => {
  registry.close();
  mirror.close();
  await cluster.close();
});

async function run(line: string): Promise<string> {
  const { stdout, stderr } = await skein(line.split(" "), { host: `unix://${manager.socket}` });
  return stdout + stderr;
}

interface Options {
  readonly stack?: string;
  readonly host?: string;
  readonly password?: string;
  /** Runs one task on this node, instead of one task on every node. */
  readonly node?: string;
}

/** Creates a service, and returns its image. */
async function create(Name: string, digest: string, options: Options = {}): Promise<string> {
  const { stack = "shop", host = registry.host, password = "opal", node } = options;
  const Image = `${host}/app:latest@${digest}`;
  const spec = {
    Name,
    Labels: { "com.docker.stack.namespace": stack },
    Mode: node === undefined ? { Global: {} } : {},
    TaskTemplate: {
      ContainerSpec: { Image },
      RestartPolicy: { Condition: "none" },
      Placement: { Constraints: node === undefined ? [] : [`node.hostname==${node}`] },
    },
  };
  const headers = { "x-registry-auth": encodeAuth("joe", password) };
  expect((await manager.request("POST", "/services/create", spec, headers)).status).toBe(201);
  return Image;
}

/** Waits until `count` tasks of the service are running or rejected, and returns their states. */
function getOutcomes(service: string, count = 1): Promise<readonly string[]> {
  return until(`the tasks of ${service}`, async () => {
    const filters = encodeURIComponent(JSON.stringify({ service: [service] }));
    const tasks: { Status: { State: string } }[] = (await manager.request("GET", `/tasks?filters=${filters}`)).body;
    const states = tasks.map(({ Status }) => Status.State).filter((state) => ["running", "rejected"].includes(state));
    return states.length >= count && states;
  });
}

const running = (count: number): readonly string[] => Array.from({ length: count }, () => "running");
const getLayers = (): readonly string[] =>
  registry.downloads.map((digest) => String(registry.contents.get(digest))).filter((text) => !text.startsWith("{"));

test("downloads each layer only once for five nodes, and downloads only the new layer of the next version", async () => {
  const { digest } = registry.push(["base", "one"]);
  await create("first", digest);
  expect(await getOutcomes("first", 5)).toEqual(running(5));
  expect([getLayers().toSorted(), registry.manifestRequests]).toEqual([["base", "one"], [`GET ${digest}`]]);
  await create("second", registry.push(["base", "two"]).digest);
  expect(await getOutcomes("second", 5)).toEqual(running(5));
  expect(getLayers().toSorted()).toEqual(["base", "one", "two"]);
});

test("shows the service's image name in the container list and in container inspect", async () => {
  const image = await create("named", registry.push(["named"]).digest, { node: "m1" });
  await getOutcomes("named");
  const plan = [...manager.engine.plans.values()].find(({ name }) => name.startsWith("named."));
  const Config = { Image: plan?.spec.ContainerSpec.Image, Labels: plan?.labels };
  expect(Config.Image).toMatch(/^skein\.internal\//);
  const [Id, engine] = ["c".repeat(64), new FakeEngine()];
  // Also list a container whose image was created with `docker commit` from a task container. Such an image inherits
  // the task container's labels.
  const list = [Config, { ...Config, Image: "committed" }];
  engine.replyTo = (url) =>
    url.includes("/containers/") ? { status: 200, value: url.includes(Id) ? { Id, Config } : list } : undefined;
  await engine.listen(manager.engineSocket);
  try {
    expect((await manager.request("GET", "/containers/json")).body).toMatchObject([
      { Image: image },
      { Image: "committed" },
    ]);
    expect((await manager.request("GET", `/containers/${Id}/json`)).body.Config.Image).toBe(image);
  } finally {
    await engine.close();
  }
});

test("downloads a multi-platform image only for the platforms that the nodes need", async () => {
  const manifests = [registry.push(["for arm"], "arm64"), registry.push(["for amd"])];
  await create("index", registry.add({ schemaVersion: 2, manifests }).digest);
  expect(await getOutcomes("index", 5)).toEqual(running(5));
  expect(getLayers()).toEqual(["for amd"]);
});

test("starts a task on another node from the cache while the registry is rejecting requests", async () => {
  const { digest } = registry.push(["moved"]);
  await create("before", digest, { node: "w1" });
  await getOutcomes("before");
  registry.failure = 429;
  registry.manifestRequests.length = 0;
  await create("after", digest, { node: "w2", password: "expired" });
  expect([await getOutcomes("after"), registry.manifestRequests]).toEqual([running(1), []]);
});

test("does not contact the registry when the engine has the image", async () => {
  const { digest } = registry.push(["present"]);
  manager.engine.images.add(`${registry.host}/app:latest@${digest}`);
  await create("present", digest, { node: "m1" });
  expect([await getOutcomes("present"), registry.manifestRequests]).toEqual([running(1), []]);
});

test("serves a cached private image to another stack only if that stack has its own credentials", async () => {
  const { digest } = registry.push(["private"]);
  await create("owner", digest, { node: "w1" });
  await getOutcomes("owner");
  await create("guest", digest, { node: "w1", stack: "blog", password: "wrong" });
  expect(await getOutcomes("guest")).toEqual(["rejected"]);
  await create("partner", digest, { node: "w2", stack: "wiki" });
  expect([await getOutcomes("partner"), getLayers()]).toEqual([running(1), ["private"]]);
});

test("does not serve cached private layers to another stack, even if that stack has a copy of the manifest", async () => {
  const { digest } = registry.push(["hidden"]);
  await create("original", digest, { node: "w1" });
  await getOutcomes("original");
  for (const [key, content] of registry.contents) if (String(content) !== "hidden") mirror.contents.set(key, content);
  await create("copy", digest, { node: "w1", stack: "blog", host: mirror.host });
  expect(await getOutcomes("copy")).toEqual(["rejected"]);
});

test("caches nothing and lets each engine pull the image when a layer is corrupt", async () => {
  const { digest } = registry.push(["intact"]);
  registry.contents.set(registry.add(Buffer.from("intact")).digest, Buffer.from("broken"));
  for (const { engine } of nodes) engine.registry.add(`${registry.host}/app:latest@${digest}`);
  const image = await create("corrupt", digest);
  expect([await getOutcomes("corrupt", 5), getLayers()]).toEqual([running(5), ["broken"]]);
  for (const { engine } of nodes) expect(engine.calls).toContain(`pull ${image}`);
  expect(await run("service ps --no-trunc corrupt")).toContain(
    "pulled from the registry, because the image cache failed",
  );
  expect(JSON.stringify((await manager.request("GET", "/skein/v1/images")).body)).not.toContain(digest);
});

test("lets the engines pull every image when the cache is disabled", async () => {
  expect(await run("swarm update --image-cache=false")).toBe("Swarm updated.\n");
  const { digest } = registry.push(["uncached"]);
  for (const { engine } of nodes) engine.registry.add(`${registry.host}/app:latest@${digest}`);
  await create("off", digest);
  expect([await getOutcomes("off", 5), registry.manifestRequests]).toEqual([running(5), []]);
  await run("swarm update --image-cache=true");
});
