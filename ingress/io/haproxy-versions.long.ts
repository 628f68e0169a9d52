import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { copyHaproxy } from "../../deploy/setup/debian-haproxy.ts";
import { attempt, run } from "../../deploy/tools/command.ts";
import { sendCommand } from "./runtime-api.ts";
import { clients } from "./test/clients.ts";
import { createCertificate, createProxy, createRoute, startTask } from "./test/harness.ts";

const builds = [
  // Debian 12 has HAProxy 2.6, which is the oldest supported version.
  ...(["bookworm", "trixie", "sid"] as const).map((suite) => ({
    name: `Debian ${suite}`,
    install: (directory: string) => copyHaproxy(suite, directory),
  })),
  // Debian has no packages of Ubuntu's versions, 2.4 and 2.8. This variable lists more binaries, separated by colons.
  ...(process.env["SKEIN_TEST_EXTRA_HAPROXY"]?.split(":") ?? []).map((name) => ({
    name,
    install: () => Promise.resolve(name),
  })),
];

/** With a shared Lua state, HAProxy 2.6.12 crashed after at most about 20,000 requests. */
const loadRequests = 40_000;
const body = Buffer.from("body");
const logIn = (password: string) => ({ authorization: `Basic ${btoa(`ops:${password}`)}` });
/** Mostly ordinary requests, and one request for each outcome of each script. */
const requestMix = [
  ...Array.from({ length: 12 }, () => ({ method: "POST", path: "/", body, status: 200 })),
  ...Array.from({ length: 6 }, () => ({ method: "GET", path: "/", status: 200 })),
  { method: "POST", path: "/password", body, headers: logIn("right"), status: 200 },
  { method: "GET", path: "/password", headers: logIn("wrong"), status: 401 },
  { method: "POST", path: "/sso", body, headers: { cookie: "valid" }, status: 200 },
  { method: "GET", path: "/sso", status: 403 },
  { method: "POST", path: "/limit", body, status: 200 },
  { method: "GET", path: "/closed", status: 503 },
];

describe.each(builds)("HAProxy from $name", ({ install }) => {
  let directory: string;
  let binary: string;

  beforeAll(async () => {
    directory = mkdtempSync(`${tmpdir()}/skein-haproxy-`);
    chmodSync(directory, 0o755);
    binary = await install(directory);
    expect((await run([binary, "-v"])).stdout).toMatch(/^HAProxy version [2-9]\./);
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  test("passes the proxy's tests", async () => {
    const { code, stdout, stderr } = await attempt(["vitest", "run", "--reporter=default", "ingress/io/"], {
      directory: repositoryRoot,
      env: { SKEIN_TEST_HAPROXY: binary },
    });
    expect(code, stdout + stderr).toBe(0);
  });

  test("keeps the rate counters across reloads that rename the backends", async () => {
    const { apply, get, getWorkerPid, options } = createProxy({ binary });
    const tasks = [await startTask("web")];
    const limited = [1, 7].map((hours) =>
      createRoute(`h${hours}.test`, tasks, { options: { rateLimit: { requests: 2, periodMs: hours * 3_600_000 } } }),
    );
    // The two lowest flags mean that the worker has received the tables, or no longer waits for them.
    const readFlags = async () =>
      Number(/flags=(\S+)/.exec(await sendCommand(`${options.directory}/run/runtime.sock`, "show peers"))?.[1]) & 3;
    const pids = new Set<number>();
    for (const [index, status] of [200, 200, 429].entries()) {
      await apply(limited.toSpliced(index, 0, createRoute("other.test", tasks, { errorPage: `page ${index}` })));
      pids.add(getWorkerPid());
      await expect.poll(readFlags, { timeout: 30_000 }).toBe(3);
      for (const { hosts } of limited) expect((await get(`http://${hosts[0]}/`)).status).toBe(status);
    }
    expect(pids.size).toBe(3);
  });

  test("responds correctly under load on several threads with every script enabled", async () => {
    const { apply, proxy, address, options } = createProxy({ binary, threads: 2 });
    const tasks = [await startTask("web", (incoming, response) => incoming.resume().on("end", () => response.end()))];
    const sso = await startTask("sso", ({ headers }, response) => response.writeHead(headers.cookie ? 204 : 403).end());
    const host = "a.test";
    const certificate = createCertificate(host);
    // The fewest rounds that the hash allows, so that the checker is not the bottleneck.
    const hash = (await run(["openssl", "passwd", "-6", "-salt", "rounds=1000$salt", "right"])).stdout.trim();
    const routes = [
      { path: "/" },
      { path: "/password", users: [`ops:${hash}`] },
      { path: "/limit", options: { maxBodyBytes: 1_000, rateLimit: { requests: loadRequests, periodMs: 1_000 } } },
      { path: "/closed", maintenancePage: "" },
      {
        id: "app/sso",
        path: "/sso",
        options: { forwardAuth: { serviceName: "sso", path: "/", headers: [] } },
        authTarget: { routeId: "sso/web", host: "sso.test" },
      },
    ].map((route) => createRoute(host, tasks, { ...route, isHttps: true }));
    expect(
      await apply([...routes, createRoute("sso.test", [sso], { id: "sso/web" })], { certificates: [certificate] }),
    ).toEqual([]);

    // HAProxy 2.4 offers no HTTP/2. The gRPC client sends no length, so the script has to count the body.
    const protocols = ["HTTP/1.1", "HTTP/2", "gRPC"] as const;
    const protocolCount = proxy.getOutdatedVersion() === undefined ? protocols.length : 1;
    const failures: string[] = [];
    let sent = 0;
    const runClient = async (index: number): Promise<void> => {
      const protocol = protocols[index % protocolCount];
      const client = clients[protocol]({ origin: `${address}:${options.httpsPort}`, host, ca: certificate.pem });
      onTestFinished(() => client.close());
      while (sent < loadRequests && failures.length === 0) {
        const request = requestMix[sent++ % requestMix.length];
        const status = await client.send(request);
        if (status !== request.status) failures.push(`${protocol} ${request.method} ${request.path}: ${status}`);
      }
    };
    await Promise.all(Array.from({ length: 32 }, (_, index) => runClient(index)));
    expect({ sent, failures, isHealthy: await proxy.isHealthy() }).toEqual({
      sent: loadRequests,
      failures: [],
      isHealthy: true,
    });
  });
});
