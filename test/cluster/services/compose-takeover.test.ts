import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { composeLabel } from "../../../model/labels/compose.ts";
import type { ComposeContainer } from "../../../model/stack/compose-takeover.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Docker Compose runs the project `shop` on w1. The CLI runs in a directory with another name, as on a workstation. */

const anonymous = "a".repeat(64);
const digest = `sha256:${"1".repeat(64)}`;
const deploy = { update_config: { monitor: "1ms" } };
const db = { image: "db:1", volumes: ["./data:/data"], deploy };
const web = { image: "web:1", volumes: ["files:/files"], ports: ["8080:80"], depends_on: ["db"], deploy };
const cron = { image: "busybox", deploy };

let cluster: TestCluster;
let m1: TestNode;
let w1: TestNode;
const engines: ReturnType<typeof createServer>[] = [];

function createContainer(service: string, fields: Partial<ComposeContainer>): ComposeContainer {
  const [id, name] = [`id-${service}`, `shop-${service}-1`];
  const defaults = { image: `${service}:1`, isRunning: true, restartPolicy: "always", dependsOn: [], ports: [] };
  return { id, name, service, mounts: [], openPorts: [], ...defaults, ...fields };
}

useTestCluster((made) => {
  cluster = made;
});
beforeEach(async () => {
  [m1, w1] = [await cluster.start("m1"), await cluster.start("w1")];
  const engine = createServer(({ url = "" }, response) => {
    if (url.includes("/networks/")) response.statusCode = 404;
    response
      .setHeader("content-type", "application/json")
      .end(url.includes("/networks") ? "[]" : '{"ApiVersion":"1.41"}');
  });
  engines.push(engine);
  await once(engine.listen(m1.engineSocket), "listening");
  await m1.request("POST", "/swarm/init", {});
  const JoinToken = (await m1.request("GET", "/swarm")).body.JoinTokens.Worker;
  await w1.request("POST", "/swarm/join", { RemoteAddrs: [m1.address], JoinToken });
  for (const node of [m1, w1])
    for (const image of [`db:1@${digest}`, "db:1", "web:1", "busybox:latest"]) node.engine.registry.add(image);
  const containers = [
    createContainer("cron", { image: "busybox", restartPolicy: "no" }),
    createContainer("db", { digest, mounts: [{ source: "/srv/shop/data", target: "/data", isWritable: true }] }),
    createContainer("web", {
      restartPolicy: "on-failure:3",
      dependsOn: [{ service: "db", needsHealth: false }],
      ports: [8080],
      mounts: [
        { source: "shop_files", target: "/files", isWritable: true },
        { source: anonymous, target: "/var/www/html", isWritable: true },
      ],
    }),
  ];
  w1.engine.compose.projects = [{ name: "shop", directory: "/srv/shop", containers }];
  mkdirSync(join(cluster.directory, "checkout"));
  writeFile({ db, web, cron });
  await until("the project", async () => (await readStatus("shop", "?search=true")).Projects?.length === 1);
});
afterEach(() => void engines.pop()?.close());

function writeFile(services: object): void {
  writeFileSync(join(cluster.directory, "checkout/compose.yaml"), JSON.stringify({ services, volumes: { files: {} } }));
}

function run(line: string): Promise<Outcome> {
  const args = line.replace("stack deploy", "stack deploy --resolve-image never").split(" ");
  return skein(args, { host: `unix://${m1.socket}`, directory: join(cluster.directory, "checkout"), now: Date.now });
}

async function mustRun(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await run(line);
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout;
}

async function readStatus(stack: string, query = "") {
  return (await m1.request("GET", `/skein/v1/stacks/${stack}/compose${query}`)).body;
}

const awaitPhase = (phase: string | undefined, stack = "shop"): Promise<boolean> =>
  until(`the phase ${phase}`, async () => {
    const { Projects, Takeover } = await readStatus(stack);
    return Projects !== undefined && Takeover?.Phase === phase;
  });

const listCompose = (): readonly string[] =>
  w1.engine.compose.containers.map(
    ({ service, isRunning, restartPolicy }) => `${service} ${isRunning ? "running" : "stopped"} ${restartPolicy}`,
  );
const original = ["cron running no", "db running always", "web running on-failure:3"];
const takenOver = ["cron stopped no", "db stopped unless-stopped", "web stopped unless-stopped"];

/** Lists each running task with the sources of its mounts. */
const listTasks = ({ engine }: TestNode = w1): readonly string[] =>
  [...engine.containers.values()]
    .filter(({ state }) => state === "running")
    .map(({ name, mounts = [] }) => [name.split(".")[0], ...mounts.map(({ source }) => source)].join(" "))
    .sort();
const getTasks = (stack: string): readonly string[] => [
  `${stack}_cron`,
  `${stack}_db /srv/shop/data`,
  `${stack}_web shop_files ${anonymous}`,
];

/** Replays the engine's calls, and fails if a task and a container of Compose ever ran at the same time. */
function expectNeverBoth(): void {
  const running = new Set(w1.engine.compose.containers.map(({ name }) => name));
  for (const [verb, name = ""] of w1.engine.calls.map((call) => call.split(" "))) {
    if (verb === "start") running.add(name);
    else if (verb === "stop" || verb === "signal") running.delete(name);
    expect(new Set([...running].map((each) => each.startsWith("shop-"))).size, [...running].join()).toBeLessThan(2);
  }
}

interface Hold {
  readonly reached: Promise<void>;
  readonly resume: () => void;
  /** Fails the call and its retries, like an engine that is shutting down. */
  readonly fail: () => void;
}

/** Makes the engine wait before the call. */
function holdCall(held: string): Hold {
  const [reached, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  resumed.promise.catch(() => undefined);
  w1.engine.compose.beforeCall = (call) => {
    if (call !== held) return undefined;
    reached.resolve();
    return resumed.promise;
  };
  const { engine } = w1;
  const pull = engine.pull.bind(engine);
  engine.pull = async (image, request) => {
    await engine.compose.beforeCall(`pull ${image}`);
    await pull(image, request);
  };
  const fail = (): void => resumed.reject(new EngineError("away", "the engine is shutting down"));
  return { reached: reached.promise, resume: resumed.resolve, fail };
}

test("names the containers and the data, and changes nothing without a confirmation", async () => {
  const { exitCode, stderr } = await run("stack deploy shop");
  expect(exitCode).toBe(1);
  expect(stderr).toContain(
    "it stops the containers shop-cron-1, shop-db-1, shop-web-1, and keeps the path /srv/shop/data, the volume shop_files, the anonymous volume at /var/www/html of shop-web-1.",
  );
  const dryRun = await run("stack deploy --dry-run --yes shop");
  expect(dryRun.stderr).toContain("takes over the Compose project shop");
  expect((await readStatus("shop")).Takeover).toBeUndefined();
  expect([listCompose(), w1.engine.calls]).toEqual([original, []]);
});

test.each(["shop", "store"])(
  "stack %s pulls first, stops the project in order, and keeps its data and images",
  async (stack) => {
    await mustRun(`stack deploy --yes ${stack}`);
    const calls = w1.engine.calls.filter((call) => /^(pull db|stop shop-(web|db))/.test(call));
    expect(calls).toEqual([`pull db:1@${digest}`, "stop shop-web-1", "stop shop-db-1"]);
    expect([listTasks(), listTasks(m1), listCompose()]).toEqual([getTasks(stack), [], takenOver]);
    expect([...w1.engine.compose.blocked].sort()).toEqual(["id-db", "id-web"]);
    expect(await mustRun(`stack deploy ${stack}`)).toMatch(/is unchanged|Deploying revision 2/);
    writeFile({ db, cron, web: { ...web, environment: { NEW: "1" } } });
    await mustRun(`stack deploy ${stack}`);
    expect(listTasks()).toEqual(getTasks(stack));

    await mustRun(`stack rm --yes ${stack}`);
    expect([listTasks(), await w1.engine.networks("skein.managed")]).toEqual([[], []]);
    expect(listCompose()).toEqual(["cron stopped no", "db stopped unless-stopped", "web stopped unless-stopped"]);
    expect([w1.engine.volumeStore.has(anonymous), w1.engine.compose.blocked.size]).toEqual([false, 0]);
    expectNeverBoth();

    // Nothing stops now, so only another name needs a confirmation.
    expect((await run(`stack deploy --compose-project shop ${stack}`)).exitCode).toBe(stack === "shop" ? 0 : 1);
    expect(listTasks()).toEqual(stack === "shop" ? getTasks(stack) : []);
  },
);

test("stops the containers in the file's order if Compose has recorded no dependencies", async () => {
  w1.engine.compose.update("id-web", { dependsOn: [] });
  await mustRun("stack deploy --yes shop");
  expect(w1.engine.calls.filter((call) => /^stop shop-(web|db)/.test(call))).toEqual([
    "stop shop-web-1",
    "stop shop-db-1",
  ]);
});

test("names the services and the data that the file leaves behind", async () => {
  writeFile({ db: { ...db, volumes: ["files:/data"] }, web: { ...web, deploy: { mode: "global" } } });
  const { stderr } = await run("stack deploy shop");
  expect(stderr).toContain("the Compose service cron stops, and nothing replaces it");
  expect(stderr).toContain("service shop_db does not get the path /srv/shop/data");
  expect(stderr).toContain("service shop_web does not get the anonymous volume at /var/www/html");
});

test("leaves the project alone with --compose-project none, and for a file with other images", async () => {
  writeFile({ cron });
  await mustRun("stack deploy --yes other");
  await mustRun("stack deploy --yes --compose-project none shop");
  expect(listCompose()).toEqual(original);
  expect((await run("stack deploy --compose-project absent third")).stderr).toContain(
    "found no Compose project absent",
  );
});

test("deploys nothing if a ready node fails the search, unless the user wants no takeover", async () => {
  w1.engine.compose.listProjects = () => Promise.reject(new EngineError("away", "the engine does not respond"));
  writeFile({ cron });
  const { exitCode, stderr } = await run("stack deploy --yes shop");
  expect([exitCode, listTasks(), listTasks(m1)]).toEqual([1, [], []]);
  expect(stderr).toMatch(/search for a Compose project .* failed on .*--compose-project none/);
  await mustRun("stack deploy --compose-project none shop");
});

test.each(["has started", "is starting"])(
  "stops a container that Compose %s before the task that replaces it",
  async (state) => {
    await mustRun("stack deploy --yes store");
    await mustRun("service stop store_db");
    const { engine } = w1;
    engine.compose.update("id-db", { isRunning: state === "has started", restartPolicy: "always" });
    const [list, inspect] = [engine.list.bind(engine), engine.inspect.bind(engine)];
    const labels = { [composeLabel.project]: "shop", [composeLabel.service]: "db" };
    engine.list = async (label) =>
      label === composeLabel.configHash ? [{ id: "id-db", state: "exited", health: undefined, labels }] : list(label);
    // Like the real engine, responds to an inspection when the start has finished.
    engine.inspect = (id) => {
      if (id === "id-db") engine.compose.update(id, { isRunning: true });
      return inspect(id);
    };
    const mounts = [{ type: "bind", source: "/srv/shop/data", target: "/data", isWritable: true }];
    const listRunning = engine.listRunning.bind(engine);
    engine.listRunning = async () => [
      ...(await listRunning()),
      ...engine.compose.containers.flatMap(({ id, name, isRunning }) =>
        isRunning ? { id, name, labels: {}, mounts } : [],
      ),
    ];
    await mustRun("service start --timeout 10s store_db");
    expect(listTasks()).toEqual(getTasks("store"));
    expect(listCompose()).toEqual(takenOver);
    expect(engine.calls.filter((call) => /^(stop|start) \w+.db/.test(call)).slice(-2)).toEqual([
      "stop shop-db-1",
      expect.stringMatching(/^start store_db/),
    ]);
  },
);

test("keeps a database's port open only if the project has published it on all addresses", async () => {
  writeFile({ db: { ...db, ports: ["5432:5432"] }, web, cron });
  expect((await run("stack deploy --yes shop")).stderr).toContain("port 5432 (PostgreSQL) needs an explicit address");
  expect(listCompose()).toEqual(original);
  w1.engine.compose.update("id-db", { ports: [5432], openPorts: ["5432:5432/tcp"] });
  writeFile({ db: { ...db, ports: ["5432:5432", "5433:5432"] }, web, cron });
  expect((await run("stack deploy --yes shop")).stderr).toContain("needs an explicit address");
  writeFile({ db: { ...db, ports: ["5432:5432"] }, web, cron });
  expect((await run("stack deploy shop")).stderr).toContain(
    "shop_db keeps port 5432 (PostgreSQL) open, now on every node",
  );
  await mustRun("stack deploy --yes shop");
  await mustRun("stack deploy shop");
});

test("reads env files like Docker Compose in the takeover and in later deploys, but not for a separate copy", async () => {
  writeFileSync(join(cluster.directory, "checkout/web.env"), 'TITLE="My shop" # quoted\n');
  writeFile({ db, web: { ...web, env_file: "web.env" }, cron });
  expect((await run("stack deploy --compose-project none copy")).stderr).toContain("x-env-file-format");
  for (const flags of [" --yes", ""]) {
    await mustRun(`stack deploy${flags} shop`);
    const { Spec } = (await m1.request("GET", "/services/shop_web")).body;
    expect(Spec.TaskTemplate.ContainerSpec.Env).toEqual(["TITLE=My shop"]);
  }
});

test("names the fix for an external network of the project's engine, and stops nothing", async () => {
  const file = { services: { db: { ...db, networks: ["proxy"] }, cron }, networks: { proxy: { external: true } } };
  writeFileSync(join(cluster.directory, "checkout/compose.yaml"), JSON.stringify(file));
  expect((await run("stack deploy --yes shop")).stderr).toContain("skein network create proxy-overlay");
  expect(listCompose()).toEqual(original);
});

test("names the variables, commands and counts in which the file differs from the containers", async () => {
  const { compose } = w1.engine;
  const image = { imageEnv: ["PATH=/bin", "MODE=debug"], imageCommand: ["serve"] };
  const env = ["PATH=/bin", "MODE=production", "KEY=hunter2", "SAME=1"];
  compose.update("id-web", { settings: { ...image, env, command: ["serve", "--tls"] } });
  compose.update("id-db", { settings: { ...image, env: image.imageEnv, command: image.imageCommand } });
  compose.update("id-cron", { isRunning: false });
  const second = createContainer("web", { id: "id-web-2", name: "shop-web-2" });
  compose.projects = compose.projects.map((project) => ({ ...project, containers: [...project.containers, second] }));
  writeFile({ db, cron, web: { ...web, environment: { SAME: "1", KEY: "default" } } });
  const { stderr } = await run("stack deploy shop");
  expect(stderr.match(/service shop_\w+ [^:]+/g)?.sort()).toEqual([
    "service shop_cron starts and keeps restarting, although Compose does not run it",
    "service shop_web gets 1 of the 2 replicas that Compose runs",
    "service shop_web gets another command than container shop-web-1 has",
    "service shop_web gets other values of KEY, MODE than container shop-web-1 has",
  ]);
  expect(stderr).not.toContain("hunter2");
  writeFile({ db, web, cron: { ...cron, restart: "no" } });
  expect((await run("stack deploy shop")).stderr).not.toContain("keeps restarting");
});

test("names an uploaded file, and keeps a read-only path on the node if another container writes to it", async () => {
  const mounts = [
    { source: "/srv/shop/data/live", target: "/certs", isWritable: false },
    { source: "/srv/shop/crontab", target: "/etc/crontab", isWritable: false },
  ];
  w1.engine.compose.update("id-cron", { mounts });
  mkdirSync(join(cluster.directory, "checkout/data/live"), { recursive: true });
  for (const file of ["data/live/site.pem", "crontab"]) writeFileSync(join(cluster.directory, "checkout", file), "old");
  writeFile({ db, web, cron: { ...cron, volumes: ["./data/live:/certs:ro", "./crontab:/etc/crontab:ro"] } });
  const { stderr } = await run("stack deploy shop");
  expect(stderr).toContain("shop_cron gets your local files instead of /srv/shop/crontab on the server");
  await mustRun("stack deploy --yes shop");
  expect(listTasks()[0]).toContain("/srv/shop/data/live");
});

test("takes over a project with another name and other settings only if the user names it", async () => {
  writeFile({ db, cron, web: { ...web, ports: ["9090:80"] } });
  expect((await run("stack deploy --yes staging")).stderr).toContain(
    "stack staging has another name, and differs in the ports of staging_web",
  );
  expect(listCompose()).toEqual(original);
  expect((await run("stack deploy --compose-project shop staging")).stderr).toContain(
    "staging_web does not publish 8080",
  );
});

test("names the containers of other projects that lose their connection to the project", async () => {
  w1.engine.compose.update("id-web", { neighbors: ["wiki-app-1"] });
  expect((await run("stack deploy shop")).stderr).toContain(
    "the containers wiki-app-1 and the services can no longer reach each other",
  );
});

test("names the outdated data of the project before a removal, if the stack has switched to other data", async () => {
  await mustRun("stack deploy --yes shop");
  expect((await run("stack rm shop")).stderr).not.toContain("outdated data");
  writeFile({ db: { ...db, volumes: ["/srv/new:/data"] }, web, cron });
  await mustRun("stack deploy --yes shop");
  expect((await run("stack rm shop")).stderr).toContain(
    "would start on outdated data, because the stack no longer uses the path /srv/shop/data on",
  );
});

test("asks for the node if two nodes run the project", async () => {
  m1.engine.compose.projects = w1.engine.compose.projects;
  expect((await run("stack deploy --yes shop")).stderr).toContain("matches several Compose projects");
});

test("rejects constraints that exclude the project's node", async () => {
  writeFile({ db: { ...db, deploy: { placement: { constraints: ["node.role==manager"] } } }, web, cron });
  expect((await run("stack deploy --yes shop")).stderr).toContain(
    "the constraints of service shop_db exclude that node",
  );
  expect(listCompose()).toEqual(original);
});

test("rejects a new, empty volume beside an unused Compose volume with the same key", async () => {
  w1.engine.compose.projects = [];
  w1.engine.compose.unusedVolumes = [{ name: "shop_files", project: "shop", key: "files" }];
  writeFile({ web: { ...web, depends_on: [], ports: [] } });
  expect((await run("stack deploy store")).stderr).toContain(
    "volume store_files would start empty, although the unused volume shop_files",
  );
  await mustRun("stack deploy shop");
  // The volume now belongs to a stack.
  await mustRun("stack deploy store");
});

describe("returns to Compose", () => {
  async function expectUndone(outcome: Promise<Outcome>, cause: string): Promise<void> {
    const { exitCode, stderr } = await outcome;
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(cause)]);
    expect(stderr).toContain("The Compose project shop is running");
    expect([listTasks(), listCompose(), (await m1.request("GET", "/services")).body]).toEqual([[], original, []]);
    expectNeverBoth();
  }

  test("without stopping a container if an image is missing", async () => {
    writeFile({ db, cron, web: { ...web, image: "web:absent" } });
    await expectUndone(run("stack deploy --yes shop"), "failed to pull the image of shop_web");
    expect(w1.engine.calls.filter((call) => call.startsWith("stop"))).toEqual([]);
  });

  test("without stopping a container if a host path is missing", async () => {
    writeFile({ db: { ...db, volumes: ["/absent/data:/data"] }, cron, web });
    const cause = "mounts /absent/data, which does not exist on the project's node: mount /srv/shop/data";
    await expectUndone(run("stack deploy --yes shop"), cause);
    expect(w1.engine.calls.filter((call) => call.startsWith("stop"))).toEqual([]);
  });

  test("without stopping a container if a volume has other options", async () => {
    await w1.engine.createVolume("shop_files", {});
    const volumes = { files: { driver_opts: { type: "none", o: "bind", device: "/home/me/files" } } };
    writeFileSync(
      join(cluster.directory, "checkout/compose.yaml"),
      JSON.stringify({ services: { db, web, cron }, volumes }),
    );
    await expectUndone(run("stack deploy --yes shop"), "but service shop_web requests device=/home/me/files");
    expect(w1.engine.calls.filter((call) => call.startsWith("stop"))).toEqual([]);
  });

  test("without stopping a container if another container writes to the data, unless the service shares it", async () => {
    const { engine } = w1;
    const mounts = [{ type: "bind", source: "/srv/shop/data", target: "/data", isWritable: true }];
    const listRunning = engine.listRunning.bind(engine);
    engine.listRunning = async () => [
      ...(await listRunning()),
      ...["id-db", "backup"].map((id) => ({ id, name: id, labels: {}, mounts })),
    ];
    const cause = "container backup, which is not part of the project, writes to /srv/shop/data";
    await expectUndone(run("stack deploy --yes --timeout 20s shop"), cause);
    expect(engine.calls.filter((call) => call.startsWith("stop"))).toEqual([]);
    writeFile({ db: { ...db, deploy: { ...deploy, labels: { "skein.volume-sharing": "on" } } }, web, cron });
    await mustRun("stack deploy --yes shop");
  });

  test("if a container does not stop", async () => {
    w1.engine.compose.beforeCall = (call) => {
      if (call === "stop shop-db-1") throw new EngineError("refused", "permission denied");
    };
    await expectUndone(run("stack deploy --yes shop"), "failed to stop container shop-db-1: permission denied");
  });

  test("in dependency order if a service does not start, and can take the project over again", async () => {
    writeFile({ db, cron, web: { ...web, healthcheck: { test: "false" } } });
    await expectUndone(run("stack deploy --yes --timeout 3s shop"), "timed out");
    expect(w1.engine.calls.filter((call) => /^start shop-(db|web)/.test(call))).toEqual([
      "start shop-db-1",
      "start shop-web-1",
    ]);
    writeFile({ db, cron, web });
    await mustRun("stack deploy --yes shop");
    expect([listTasks(), listCompose()]).toEqual([getTasks("shop"), takenOver]);
  });

  test("after a slow stop if the stack is removed, and rejects another deploy until then", async () => {
    const { reached, resume } = holdCall("stop shop-db-1");
    const outcome = run("stack deploy --yes shop");
    await reached;
    expect((await run("stack deploy --yes shop")).stderr).toContain("is taking over the Compose project shop");
    const removal = run("stack rm shop");
    await awaitPhase("undoing");
    resume();
    await expectUndone(outcome, "the stack was removed");
    expect((await removal).exitCode).toBe(0);
  });

  test("and reports a container that does not start", async () => {
    w1.engine.compose.beforeCall = (call) => {
      if (call === "stop shop-db-1" || call === "start shop-web-1") throw new EngineError("refused", "broken");
    };
    const { stderr } = await run("stack deploy --yes shop");
    expect(stderr).toContain(
      "failed to return to the Compose project shop: failed to start container shop-web-1: broken",
    );
  });
});

const faults = {
  "the leader restarts": async ({ resume }: Hold): Promise<void> => {
    await m1.stop();
    resume();
    m1 = await cluster.start("m1");
  },
  "the node reboots": async ({ fail }: Hold): Promise<void> => {
    // A call that succeeded could complete the phase before the node is down.
    const stopped = w1.stop();
    fail();
    await stopped;
    w1.engine.compose.beforeCall = () => undefined;
    w1.engine.shutDown(137);
    w1.engine.compose.reboot();
    w1.engine.startAgain();
    w1 = await cluster.start("w1");
  },
};

describe.each(Object.entries(faults))("if %s", (_, inject) => {
  test.each(["preparing", "stopping", "starting"])("in the phase %s, the takeover completes", async (phase) => {
    const { engine } = w1;
    const hold = holdCall({ preparing: "pull web:1", stopping: "stop shop-db-1" }[phase] ?? "");
    writeFile({ db, cron, web: { ...web, healthcheck: { test: "false" } } });
    await mustRun("stack deploy --yes --detach shop");
    await (phase === "starting" ? until("the tasks", async () => listTasks().length === 3) : hold.reached);
    await awaitPhase(phase);
    await inject(hold);
    await until("the end of the takeover", async () => {
      for (const { name, state, health } of engine.containers.values())
        if (state === "running" && health === "starting") engine.setHealth(name, "healthy");
      return (await readStatus("shop")).Takeover?.Phase === "done";
    });
    await until("the tasks", async () => listTasks().length === 3);
    expect([listTasks(), listCompose()]).toEqual([getTasks("shop"), takenOver]);
    expectNeverBoth();
  });

  test("during an undo, Compose's containers run again", async () => {
    const hold = holdCall("start shop-db-1");
    writeFile({ db, cron, web: { ...web, healthcheck: { test: "false" } } });
    await mustRun("stack deploy --yes --detach --timeout 2s shop");
    await hold.reached;
    await inject(hold);
    await awaitPhase("undone");
    expect([listTasks(), listCompose()]).toEqual([[], original]);
    expectNeverBoth();
  });
});
