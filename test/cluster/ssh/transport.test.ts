import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, request } from "node:http";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { version } from "../../../base/version.ts";
import { setUpImageTest } from "../../../cli/image/test/setup.ts";
import { TestSshServer } from "../../../cli/ssh/test/server.ts";
import { SshTransport } from "../../../cli/ssh/transport.ts";
import { skein } from "../../../cli/test/session.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

const server = new TestSshServer();
const cluster = new TestCluster();
const main = fileURLToPath(new URL("../../../cli/main.ts", import.meta.url));
let [m1, m2, w1] = [] as unknown as readonly [TestNode, TestNode, TestNode];

const toUrl = (socket: string, host = "m"): string => `ssh://${host}${socket}`;
const runOn = (host: string, ...args: string[]) => skein(args, { host, environment: server.environment });

/** Creates and selects a context in a new Docker config directory. */
async function createContext(...hosts: string[]) {
  const environment = { ...server.environment, DOCKER_CONFIG: mkdtempSync(`${server.directory}/docker-`) };
  const run = (...args: string[]) => skein(args, { host: "", environment });
  expect(await run("context", "create", "shop", ...hosts)).toMatchObject({ exitCode: 0 });
  return { environment, run: (...args: string[]) => run("--context", "shop", ...args) };
}

/**
 * Starts a fake manager, and returns its URL. The manager responds to pings, and passes all other requests to `handle`.
 */
async function serveManager(handle: RequestListener, features = "idempotency-key"): Promise<string> {
  const path = `${mkdtempSync(`${server.directory}/api-`)}/api.sock`;
  const manager = createServer((incoming, response) => {
    if (incoming.url !== "/_ping") return handle(incoming, response);
    response
      .writeHead(200, {
        "api-version": "1.50",
        "skein-features": features,
        "skein-version": version,
        swarm: "active/manager",
      })
      .end();
  });
  await once(manager.listen(path), "listening");
  onTestFinished(() => void manager.close());
  // Simulate a crash: once this manager has dropped a connection, it stays down.
  manager.on("request", (incoming) => incoming.socket.once("crash", () => rmSync(path, { force: true })));
  return toUrl(path);
}

/** Passes requests to m1, and crashes after m1 has applied the first write. */
const crashAfterWrite: RequestListener = (incoming, response) => {
  const { method, url: path, headers, socket } = incoming;
  const forwarded = request({ socketPath: m1.socket, method, path, headers }, (reply) => {
    if (method === "GET") return void reply.pipe(response.writeHead(reply.statusCode ?? 500, reply.headers));
    reply.resume();
    socket.emit("crash");
    socket.destroy();
  });
  incoming.pipe(forwarded);
};

beforeAll(async () => {
  await server.start();
  symlinkSync(docker, `${server.remoteBin}/docker`);
  [m1, m2, w1] = (await startSwarm(cluster, 2, 1)) as [TestNode, TestNode, TestNode];
});
// Prevent slow SSH logins on a busy host from affecting which manager is selected.
beforeEach(() => {
  SshTransport.headStartMs = 600_000;
});
afterEach(() => until("all ssh processes to exit", async () => server.listClients().length === 0));
afterAll(async () => {
  await cluster.close();
  await server.stop();
});

describe("a single host", () => {
  test("sends all requests of a command over one SSH login", async () => {
    const loginCount = server.loginCount;
    const result = await runOn(
      toUrl(m2.socket),
      "service",
      "create",
      "--name",
      "web",
      "--no-resolve-image",
      "--detach",
      "busybox",
    );
    expect(result).toMatchObject({ exitCode: 0, stderr: "" });
    expect((await m1.request("GET", "/services/web")).status).toBe(200);
    expect(server.loginCount).toBe(loginCount + 1);
  });

  test("pushes an image", async () => {
    const { run, docker: local, store } = await setUpImageTest();
    const environment = { PATH: `${server.directory}/client:${local.environment["PATH"]}` };
    const result = await run(["image", "push", "app"], {
      host: toUrl(store.host.slice("unix://".length)),
      environment,
    });
    expect(result).toMatchObject({ exitCode: 0 });
    expect(store.uploads.toSorted()).toEqual(["base", "v1"]);
  });

  test("follows logs, and closes the remote stream when the CLI is killed", async () => {
    const closed = Promise.withResolvers<void>();
    const host = await serveManager(({ url = "" }, response) => {
      if (!url.includes("/logs")) {
        const service = { ID: "s1", Spec: { Name: "web", Mode: {}, TaskTemplate: { ContainerSpec: { TTY: true } } } };
        return void response.end(JSON.stringify(url.includes("/services/") ? service : []));
      }
      response.once("close", closed.resolve).write("first line\n");
    });
    const cli = spawn(process.execPath, [main, "-H", host, "service", "logs", "--raw", "-f", "web"], {
      env: server.environment,
    });
    onTestFinished(() => void cli.kill());
    cli.stderr.pipe(process.stderr);
    expect(String(await once(cli.stdout, "data"))).toContain("first line");
    cli.kill("SIGKILL");
    await closed.promise;
  });

  test("reports a stopped daemon and an unknown host key", async () => {
    writeFileSync(`${server.remoteBin}/skein`, "", { mode: 0o755 });
    onTestFinished(() => rmSync(`${server.remoteBin}/skein`));
    const { stderr } = await runOn(toUrl(`${server.directory}/none.sock`), "node", "ls");
    expect(stderr).toMatch(/^Cannot connect to the daemon on m: .*none.sock does not exist. Is skeind running\?/);
    expect((await runOn(toUrl(m1.socket, "unknown"), "node", "ls")).stderr).toContain("the host key is unknown");
  });
});

describe("a context with several managers", () => {
  test("skips hosts that are unreachable or are workers, and prints a warning for each", async () => {
    const { run } = await createContext(toUrl(m1.socket, "down"), toUrl(w1.socket), toUrl(m2.socket));
    const { exitCode, stdout, stderr } = await run("node", "ls", "-q");
    expect([exitCode, stdout.trim().split("\n").length]).toEqual([0, 3]);
    expect(stderr).toContain("Connection refused");
    expect(stderr).toContain("the node is not a swarm manager");
  });

  test("does not wait for an unresponsive host to time out", async () => {
    const silent = createTcpServer((socket) => socket.on("error", () => undefined).resume());
    await once(silent.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void silent.close());
    SshTransport.headStartMs = 1;
    const { run } = await createContext(`m:${(silent.address() as AddressInfo).port}`, toUrl(m2.socket));
    expect(await run("node", "ls", "-q")).toMatchObject({ exitCode: 0, stderr: "" });
  });

  test("reports the failure of each manager when no manager can be used", async () => {
    const { run } = await createContext(toUrl(m1.socket, "down"), toUrl(m1.socket, "denied"));
    const { exitCode, stderr } = await run("node", "ls");
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/^Cannot connect to any manager:\n(?=.*Connection refused)(?=.*Permission denied)/s);
  });

  test("uses the next manager when a manager has no leader", async () => {
    const isolated = await serveManager((_request, response) => {
      response.writeHead(503, { "retry-after": "1" }).end('{"message":"The swarm does not have a leader."}');
    });
    const { run } = await createContext(isolated, toUrl(m2.socket));
    expect(await run("service", "create", "--no-resolve-image", "--detach", "busybox")).toMatchObject({
      exitCode: 0,
      stderr: "",
    });
  });

  test("applies a write exactly once when the manager fails before responding", async () => {
    const { run } = await createContext(await serveManager(crashAfterWrite), toUrl(m2.socket));
    const before = (await m1.request("GET", "/services")).body.length;
    // The service has no name, so a retry without an idempotency key would create a second service.
    const { exitCode, stdout, stderr } = await run("service", "create", "--no-resolve-image", "--detach", "busybox");
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining("waiting for the managers")]);
    const services = (await m1.request("GET", "/services")).body;
    expect(services).toHaveLength(before + 1);
    expect(services).toContainEqual(expect.objectContaining({ ID: stdout.trim() }));
  });

  test("does not retry a write on a manager that does not support idempotency keys", async () => {
    const requests: unknown[] = [];
    const older = await serveManager(({ method, url }, response) => {
      requests.push(`${method} ${url}`);
      response.end("{}");
    }, "");
    const { run } = await createContext(await serveManager(crashAfterWrite), older);
    const { exitCode, stderr } = await run("service", "create", "--no-resolve-image", "--detach", "busybox");
    expect([exitCode, requests]).toEqual([1, []]);
    expect(stderr).toContain("check whether the command took effect");
  });

  test("rejects a command that changes only the connected node when the context lists several managers", async () => {
    const { run } = await createContext(toUrl(m1.socket), toUrl(m2.socket));
    expect((await run("swarm", "leave", "--force")).stderr).toContain(`use -H ${toUrl(m1.socket)} or -H`);
  });

  test("works with the docker CLI, and keeps the list of managers when that CLI updates the context", async () => {
    const { environment: env, run } = await createContext(toUrl(m1.socket), toUrl(m2.socket));
    writeFileSync(`${env.DOCKER_CONFIG}/config.json`, '{"auths":{"registry.test":{"auth":"YTpi"}}}');
    await run("context", "use", "shop");
    expect(JSON.parse(readFileSync(`${env.DOCKER_CONFIG}/config.json`, "utf8")).auths).toHaveProperty([
      "registry.test",
    ]);
    const runDocker = (...args: string[]) => promisify(execFile)(docker, args, { env });
    expect((await runDocker("node", "ls", "-q")).stdout.trim().split("\n")).toHaveLength(3);
    await runDocker("context", "update", "--description", "Shop", "shop");
    expect((await run("context", "ls")).stdout).toContain(`${toUrl(m1.socket)}, ${toUrl(m2.socket)}\n`);
    expect((await run("context", "rm", "shop")).stderr).toContain("is in use");
    await run("context", "rm", "--force", "shop");
    expect((await runDocker("context", "ls", "-q")).stdout).toBe("default\n");
  });
});
