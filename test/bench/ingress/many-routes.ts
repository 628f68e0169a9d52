import { setTimeout as sleep } from "node:timers/promises";
import { lab, nodeNames, removeAllServices, waitForContainers } from "../../e2e/harness/cluster.ts";
import { findProxyProcesses } from "../../e2e/ingress/processes.ts";
import { residentMb } from "../process-cost.ts";
import { quantile, RestClient } from "../rest-client.ts";
import type { Benchmark, Row } from "../run.ts";
import { createSiteSpec, measureChange } from "./site.ts";

const services = 40;
const routesPerService = 25;
const changes = 7;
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
    await sleep(2_000); // Wait, so that the cluster is idle before each change.
    const { Version, Spec } = (await api.requestOk("GET", "/services/s0")) as {
      Version: { Index: number };
      Spec: { Labels: object };
    };
    const spec = { ...Spec, Labels: { ...Spec.Labels, ...labels } };
    return measureChange(host, status, () =>
      api.requestOk("POST", `/services/s0/update?version=${Version.Index}`, spec),
    );
  };
  try {
    for (let index = 0; index < services; index += 1) {
      reportProgress(`service ${index + 1} of ${services}`);
      const hosts = listHosts(index);
      const spec = createSiteSpec(`s${index}`, hosts, server);
      await measureChange(hosts.at(-1) ?? "", 200, () => api.requestOk("POST", "/services/create", spec));
    }
    await waitForContainers("s0", 1);
    const [added, restricted, closed]: [number[], number[], number[]] = [[], [], []];
    const changed: number[] = [];
    const memory = [measureMemory()];
    for (let index = 0; index < changes; index += 1) {
      reportProgress(`change ${index + 1} of ${changes}`);
      const [host, prefix] = [`new${index}.test`, `skein.http.new${index}`];
      const route = { [`${prefix}.host`]: host, [`${prefix}.port`]: "3000", [`${prefix}.tls`]: "internal" };
      added.push(await measureLabels(host, 200, route));
      memory.push(measureMemory());
      // The probe sees only the status, so change an option that rejects its requests.
      changed.push(await measureLabels(`r${index}.s0.test`, 429, { [`skein.http.r${index}.rate-limit`]: "1/h" }));
      closed.push(await measureLabels(host, 503, { [`${prefix}.maintenance`]: "true" }));
      restricted.push(await measureLabels(host, 403, { [`${prefix}.allow`]: "192.0.2.0/24" }));
    }
    const details = "resident memory of master and workers; the highest sample of any node";
    return [
      getRow("1,000 routes: a new route and certificate", added),
      getRow("1,000 routes: a new allow list", restricted),
      getRow("1,000 routes: a maintenance page (reload)", closed),
      getRow("1,000 routes: a new rate limit (reload)", changed),
      { what: "1,000 routes: proxy memory", result: `${Math.max(...memory).toFixed(0)} MB`, details },
    ];
  } finally {
    await api.close();
    await removeAllServices();
  }
};

function measureMemory(): number {
  const sum = (node: string): number => findProxyProcesses(node).reduce((mb, { pid }) => mb + residentMb(pid), 0);
  return Math.max(...nodeNames.map(sum));
}

function getRow(what: string, times: readonly number[]): Row {
  const details = `until live on all five nodes; slowest of ${times.length}: ${Math.max(...times)} ms`;
  return { what, result: `${quantile(times, 0.5)} ms`, details };
}
