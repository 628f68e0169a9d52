import { setTimeout as sleep } from "node:timers/promises";
import { run } from "../../../deploy/tools/command.ts";
import { sendCommand } from "../../../ingress/io/runtime-api.ts";
import { lab, nodeNames, removeAllServices, waitForContainers } from "../../e2e/harness/cluster.ts";
import { findProxyProcesses } from "../../e2e/ingress/processes.ts";
import { residentMb } from "../process-cost.ts";
import { quantile, RestClient } from "../rest-client.ts";
import type { Benchmark, Row } from "../run.ts";
import { createSiteSpec, installHaproxy3, measureChange } from "./site.ts";

const services = 40;
const routesPerService = 25;
const changes = 5;
const haproxyPath = "/usr/sbin/haproxy";
const server = ["sh", "-c", "echo ok >/tmp/index.html; exec httpd -f -p 3000 -h /tmp"];

/**
 * Creates 1,000 routes and certificates. Measures the proxy's memory usage, and how long a change takes to reach all
 * nodes.
 */
export const manyRoutes: Benchmark = async (reportProgress) => {
  const api = new RestClient(lab.host("m1").skeinSocket, 1);
  const listHosts = (service: number): string[] =>
    Array.from({ length: routesPerService }, (_, route) => `r${route}.s${service}.test`);
  const measureLabels = async (host: string, status: number, labels: object): Promise<number> => {
    await sleep(1_000); // Wait, so that the cluster is idle before each change.
    const { Version, Spec } = (await api.requestOk("GET", "/services/s0")) as {
      Version: { Index: number };
      Spec: { Labels: object };
    };
    const spec = { ...Spec, Labels: { ...Spec.Labels, ...labels } };
    return measureChange(host, status, () =>
      api.requestOk("POST", `/services/s0/update?version=${Version.Index}`, spec),
    );
  };
  // The probe sees only the status, so change an option that rejects its requests.
  const limitRate = (route: number, limit: string): Promise<number> =>
    measureLabels(`r${route}.s0.test`, 429, { [`skein.http.r${route}.rate-limit`]: limit });
  const measureOptions = async (firstRoute: number): Promise<readonly Row[]> => {
    const [limited, closed]: [number[], number[]] = [[], []];
    for (let route = firstRoute; route < firstRoute + changes; route += 1) {
      closed.push(await measureLabels(`r${route}.s0.test`, 503, { [`skein.http.r${route}.maintenance`]: "true" }));
      limited.push(await limitRate(route, "1/h"));
    }
    const title = `1,000 routes, HAProxy ${await listRunningVersions()}`;
    return [getRow(`${title}: a maintenance page`, closed), getRow(`${title}: a new rate limit`, limited)];
  };
  const upgradedNodes: string[] = [];
  try {
    for (let index = 0; index < services; index += 1) {
      reportProgress(`service ${index + 1} of ${services}`);
      const hosts = listHosts(index);
      const spec = createSiteSpec(`s${index}`, hosts, server);
      await measureChange(hosts.at(-1) ?? "", 200, () => api.requestOk("POST", "/services/create", spec));
    }
    await waitForContainers("s0", 1);
    const [added, restricted]: [number[], number[]] = [[], []];
    const memory = [measureMemory()];
    for (let index = 0; index < changes; index += 1) {
      reportProgress(`change ${index + 1} of ${changes}`);
      const [host, prefix] = [`new${index}.test`, `skein.http.new${index}`];
      const route = { [`${prefix}.host`]: host, [`${prefix}.port`]: "3000", [`${prefix}.tls`]: "internal" };
      added.push(await measureLabels(host, 200, route));
      memory.push(measureMemory());
      restricted.push(await measureLabels(host, 403, { [`${prefix}.allow`]: "192.0.2.0/24" }));
    }
    const optionRows = [...(await measureOptions(0))];
    // An unusual period needs a reload.
    optionRows.push(getRow("1,000 routes: a change that needs a reload", [await limitRate(2 * changes, "1/7h")]));
    const haproxy3 = await installHaproxy3();
    for (const node of nodeNames) {
      // Each node has its own mount namespace. The next reload starts the new binary, as after a package update.
      await run(lab.wrapCommand(node, ["mount", "--bind", haproxy3, haproxyPath]));
      upgradedNodes.push(node);
    }
    await limitRate(2 * changes + 1, "1/8h");
    optionRows.push(...(await measureOptions(changes)));
    const details = "resident memory of master and workers; the highest sample of any node";
    return [
      getRow("1,000 routes: a new route and certificate", added),
      getRow("1,000 routes: a new allow list", restricted),
      ...optionRows,
      { what: "1,000 routes: proxy memory", result: `${Math.max(...memory).toFixed(0)} MB`, details },
    ];
  } finally {
    await api.close();
    await removeAllServices();
    for (const node of upgradedNodes) await run(lab.wrapCommand(node, ["umount", "--lazy", haproxyPath]));
  }
};

async function listRunningVersions(): Promise<string> {
  const sockets = nodeNames.map((node) => `${lab.host(node).runDirectory}/ingress/run/runtime.sock`);
  const infos = await Promise.all(sockets.map((socket) => sendCommand(socket, "show info")));
  return [...new Set(infos.map((info) => /^Version: (\d+\.\d+)/m.exec(info)?.[1]))].join(" and ");
}

function measureMemory(): number {
  const sum = (node: string): number => findProxyProcesses(node).reduce((mb, { pid }) => mb + residentMb(pid), 0);
  return Math.max(...nodeNames.map(sum));
}

function getRow(what: string, times: readonly number[]): Row {
  const details = `until live on all five nodes; slowest of ${times.length}: ${Math.max(...times)} ms`;
  return { what, result: `${quantile(times, 0.5)} ms`, details };
}
