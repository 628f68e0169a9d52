import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo, Server } from "node:net";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { skein } from "../../../cli/test/session.ts";
import { serveMetrics } from "../../../daemon/metrics-server.ts";
import { sample } from "../../../manager/api/test/fake-manager.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { RemoteEndpoint, sha256 } from "../../../node/api/test/remote-endpoint.ts";
import { freePort } from "../../../test/cluster/harness/cluster.ts";
import { readOnlyCaller } from "../../../worker/docker-socket.ts";
import { until } from "../../tools/until.ts";
import { addProductionFeatures, fillCluster } from "./test/cluster.ts";
import { Prometheus } from "./test/prometheus.ts";

/*
 * Runs a real Prometheus server with the example's files against an in-memory cluster. Tests both the read-only socket
 * and TLS.
 */

const directory = fileURLToPath(new URL(".", import.meta.url));
const read = (name: string): string => readFileSync(`${directory}${name}`, "utf8");

interface Compose {
  readonly services: Readonly<
    Record<string, { readonly command?: readonly string[]; readonly deploy?: { readonly labels?: Labels } }>
  >;
}
interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
  readonly templating: {
    readonly list: readonly { readonly name: string; readonly query: { readonly query: string } }[];
  };
}

const queries = readdirSync(`${directory}boards`).flatMap((name) => {
  const { panels, templating } = JSON.parse(read(`boards/${name}`)) as Dashboard; // Reads the dashboard in Grafana's format.
  const shown = panels.flatMap(({ title, targets }) => targets.map(({ expr }) => [name, title, expr] as const));
  const chosen = templating.list.map(({ name: variable, query }) => {
    return [name, `$${variable}`, query.query.replace(/^label_values\((.+), \w+\)$/, "$1")] as const;
  });
  return [...shown, ...chosen];
});

const cleanups: (() => unknown)[] = [];
let prometheus: { readonly local: Prometheus; readonly remote: Prometheus; readonly guide: Prometheus };
let port: number;
let relayPort: number;
let metricsPort: number;

beforeAll(async () => {
  const endpoint = await RemoteEndpoint.start();
  cleanups.push(() => endpoint.stop());
  const { base } = endpoint;
  base.node.presumed = { manager: base.manager, confirm: async () => true };
  const rest = createServer((_, response) => response.end("queries_total 1\n")).listen(0, "127.0.0.1");
  await once(rest, "listening");
  cleanups.push(() => rest.close().closeAllConnections());
  port = getPort(rest);
  // Reads the labels from compose.yml, so that the test fails if compose.yml and prometheus.yml are inconsistent. The
  // cast is safe, because `stack config` validates the file.
  const { services } = parse(read("compose.yml")) as Compose;
  relayPort = await freePort();
  const args = (services["skeind"]?.command ?? []).map((word) =>
    word
      .replace("9324", `${relayPort},bind=127.0.0.1`)
      .replace("/relay.sh", "relay.sh")
      .replace("/var/run/docker.sock", base.socketPath),
  );
  const relay = spawn("socat", args, { cwd: directory, stdio: "ignore" });
  cleanups.push(() => relay.kill());
  await once(relay, "spawn");
  const labelsOf = (name: string): Labels => services[name]?.deploy?.labels ?? {};
  fillCluster(base.manager, {
    skeind: labelsOf("skeind"),
    alertmanager: { "prometheus.job": "alertmanager" },
    db: { "prometheus.port": `${port}` },
    web: {},
  });
  addProductionFeatures(base.manager);
  const metrics = await serveMetrics("127.0.0.1:0", base.node, "1");
  cleanups.push(() => metrics.close().closeAllConnections());
  metricsPort = getPort(metrics);
  const [, guideConfig = ""] = /```yaml\n(scrape_configs:[^`]+)/.exec(read("../../../docs/guides/monitoring.md")) ?? [];
  base.manager.put("service", sample.service("broken", sample.spec("broken")));
  const text = read("prometheus.yml")
    .replaceAll("15s", "1s")
    .replace("port: 9324", `port: ${relayPort}`)
    .replace("port: 9093", `port: ${port}`);
  base.caller = readOnlyCaller;
  const start = async (name: string, config: string): Promise<Prometheus> => {
    const started = await Prometheus.start(`${base.directory}/${name}`, { config, rules: `${directory}rules.yml` });
    cleanups.push(() => started.stop());
    return started;
  };
  const [local, remote, guide] = await Promise.all([
    start("local", text.replaceAll("unix:///var/run/docker.sock", `unix://${base.socketPath}`)),
    start("remote", await createTlsConfig(endpoint, text)),
    start(
      "guide",
      `global: { scrape_interval: 1s, evaluation_interval: 1s }\nrule_files: [rules.yml]\n${guideConfig.replace(/\[m1:.*\]/, `["127.0.0.1:${metricsPort}"]`)}`,
    ),
  ]);
  prometheus = { local, remote, guide };
});
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

test("the example stack is valid without changes", async () => {
  const args = ["stack", "config", "--compose-file", `${directory}compose.yml`];
  const { exitCode, stderr } = await skein(args, { host: "unix:///nowhere/skein.sock" });
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
});

test("each alert fires only when its condition holds", () => {
  const printed = execFileSync("promtool", ["test", "rules", `${directory}rules.test.yml`], { encoding: "utf8" });
  expect(printed).toContain("SUCCESS");
});

test.each(["local", "remote"] as const)(
  "Prometheus discovers only the managers and the labeled tasks (%s)",
  async (access) => {
    expect(await prometheus[access].targets(2)).toEqual([
      { job: "skeind", instance: "m1" },
      { job: "tasks", instance: `127.0.0.1:${port}`, node: "m1", service: "db" },
    ]);
    // Poll, because Alertmanager discovery runs separately from target discovery and may finish later.
    await expect
      .poll(() => prometheus[access].request("alertmanagers"))
      .toMatchObject({ activeAlertmanagers: [{ url: `http://127.0.0.1:${port}/api/v2/alerts` }] });
  },
);

test("the metrics relay returns metrics regardless of the request path", async () => {
  await prometheus.local.targets(2);
  expect(await (await fetch(`http://127.0.0.1:${relayPort}/services`)).text()).toMatch(/^# HELP /);
});

test.each(queries)("a Grafana panel's query returns data (%s, %s)", async (_, __, query) => {
  const filled = query
    .replace(" or vector(0)", "")
    .replaceAll("$__rate_interval", "1m")
    .replaceAll("$service", "web")
    .replaceAll("$node", "m1");
  for (const server of [prometheus.local, prometheus.guide])
    await until({ what: filled, timeoutMs: 90_000 }, async () => (await server.count(filled)) > 0);
});

test("the guide's scrape job receives every metric that an alerting rule uses", async () => {
  await prometheus.guide.targets(1);
  // A metric without samples, such as the condition of a healthy node, still has metadata.
  const scraped = Object.keys((await prometheus.guide.request("metadata")) as object);
  const used = new Set(read("rules.yml").match(/\b(skein|swarm)_\w+/g));
  expect(used.size).toBeGreaterThan(20);
  expect([...used].filter((name) => !scraped.includes(name))).toEqual([]);
});

test("the Grafana dashboard's service selector includes a service that has no running tasks", async () => {
  const [, , query] = queries.find(([, title]) => title === "$service") ?? [];
  await until({ what: "services", timeoutMs: 90_000 }, async () => (await prometheus.local.count(`${query}`)) > 0);
  expect(
    await prometheus.local.count(
      `count by (service) (${query}) and on (service) skein_service_tasks_desired{service="broken"}`,
    ),
  ).toBe(1);
});

/**
 * Returns the Prometheus configuration with TLS enabled, using the settings shown in the file's header comment. Also
 * writes the files that those settings refer to.
 */
async function createTlsConfig(endpoint: RemoteEndpoint, text: string): Promise<string> {
  const { directory: secrets } = endpoint.base;
  writeFileSync(`${secrets}/token`, "skein_1\n");
  writeFileSync(`${secrets}/ca.pem`, endpoint.root.certificate);
  endpoint.grant("prometheus", { kind: "token", digest: sha256("skein_1") }, { role: "view" });
  const address = `https://127.0.0.1:${await endpoint.listen({})}`;
  const lines = [...text.matchAll(/^# {3}(\w+: .*)$/gm)].map(([, line = ""]) =>
    line.replace("https://m1:2376", address).replace("/run/secrets", secrets),
  );
  return text.replaceAll(/^( *)- host: .*$/gm, (_, indent: string) => `${indent}- ${lines.join(`\n${indent}  `)}`);
}

function getPort(server: Server): number {
  // The cast is safe, because the endpoint listens on a TCP port, not on a Unix socket.
  return (server.address() as AddressInfo).port;
}
