import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { docker, eventually, lab, nodeNames, skein, splitLines } from "../harness/cluster.ts";
import type { HttpsLoadOptions, HttpsResult } from "./https-load.ts";
import { findProxyProcesses, startOnClient } from "./processes.ts";
import { preparePebble, serverScript } from "./servers.ts";

/*
 * Test helpers for HTTPS routes: Pebble as the ACME CA, a web service and HTTPS clients. Everything except the service
 * runs on the lab's client host.
 */

export interface Pebble {
  /** The root CA certificate to which Pebble's certificates chain. */
  readonly ca: string;
  countOrders(): number;
  stop(): Promise<void>;
}

/** Starts Pebble, and a DNS server that resolves every name to `target`. Configures the cluster to use both servers. */
export async function startPebble(target: string, validitySeconds = 86_400): Promise<Pebble> {
  const { address, stateDirectory } = lab.host("client");
  const pebble = await preparePebble(stateDirectory, address, lab.host(target).address, validitySeconds);
  const servers = startOnClient(["sh", pebble.script]);
  const ca = await eventually("Pebble's root certificate", async () => {
    const { code, stdout } = await lab.exec("client", pebble.fetchRootCommand);
    return code === 0 && stdout;
  });
  await skein("m1", "ingress", "update", ...pebble.ingressFlags);
  return { ca, countOrders: () => servers.getOutput().split("Added order").length - 1, stop: servers.stop };
}

/** Creates the service `name` with a route for NAME.test. Its responses are "VERSION NODE CLIENT_ADDRESS". */
export async function createSite(name: string, ...flags: readonly string[]): Promise<void> {
  const labels = ["--label", `skein.http.host=${name}.test`, "--label", "skein.http.port=3000"];
  const environment = ["--env", "VERSION=1", "--env", "NODE={{.Node.Hostname}}"];
  const common = ["--detach", "--no-resolve-image", "--name", name, "--update-monitor", "500ms"];
  await docker(
    "m1",
    "service",
    "create",
    ...common,
    ...labels,
    ...environment,
    ...flags,
    "busybox",
    "sh",
    "-c",
    serverScript,
  );
}

/** Replaces every task of the service, and waits until the update has completed. */
export async function updateSite(name: string, version: number, ...flags: readonly string[]): Promise<void> {
  await docker("m1", "service", "update", "--quiet", "--detach", "--env-add", `VERSION=${version}`, ...flags, name);
  await eventually(`the update of ${name}`, async () => {
    return (await docker("m1", "service", "inspect", "--format", "{{.UpdateStatus.State}}", name)) === "completed";
  });
}

/** Waits until each node responds over HTTPS with a certificate from `ca`. Returns the certificates' serial numbers. */
export function waitForSite(host: string, ca: string, nodes: readonly string[] = nodeNames): Promise<string[]> {
  const waitForNode = (node: string): Promise<string> =>
    eventually(`https://${host} on ${node}`, async () => {
      const connect = ["-connect", `${lab.host(node).address}:443`, "-servername", host, "-verify_hostname", host];
      const { stdout } = await lab.exec(
        "client",
        ["timeout", "15", "openssl", "s_client", ...connect, "-CAfile", caFile, "-verify_return_error", "-ign_eof"],
        `GET /cgi-bin/wait?0 HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`,
      );
      return stdout.includes("HTTP/1.1 200") && new X509Certificate(stdout).serialNumber;
    });
  const caFile = `${lab.host("client").stateDirectory}/ca.crt`;
  writeFileSync(caFile, ca);
  return Promise.all(nodes.map(waitForNode));
}

export interface LoadOptions extends Omit<HttpsLoadOptions, "addresses"> {
  readonly nodes?: readonly string[];
}

/** Runs `work` under steady load, and fails if any request fails. Returns all results. */
export async function expectNoFailedRequest(
  { nodes = nodeNames, ...options }: LoadOptions,
  work: (getResults: () => readonly HttpsResult[]) => Promise<unknown>,
): Promise<readonly HttpsResult[]> {
  const addresses = nodes.map((node) => lab.host(node).address);
  const script = `${import.meta.dirname}/https-load.ts`;
  const load = startOnClient([process.execPath, script, JSON.stringify({ ...options, addresses })]);
  onTestFinished(load.stop);
  const getResults = (): readonly HttpsResult[] =>
    load
      .getOutput()
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const waitForEveryNode = async (): Promise<void> => {
    const before = getResults().length;
    const countNodes = (): number =>
      new Set(
        getResults()
          .slice(before)
          .map(({ address }) => address),
      ).size;
    await eventually("a response from every node", async () => countNodes() === addresses.length);
  };
  await waitForEveryNode();
  await work(getResults);
  await waitForEveryNode();
  await load.stop();
  const results = getResults();
  console.log(`${results.length} requests, slowest ${Math.max(...results.map(({ durationMs }) => durationMs))} ms`);
  expect(results.filter(({ error }) => error !== undefined)).toEqual([]);
  return results;
}

/** Waits until every node has stopped its proxy and no longer listens on ports 80 and 443. */
export async function waitForNoProxy(nodes: readonly string[] = nodeNames): Promise<void> {
  for (const node of nodes) {
    await eventually(`no proxy on ${node}`, async () => findProxyProcesses(node).length === 0);
    const listeners = await run(lab.wrapCommand(node, ["ss", "-Hltn", "sport = 80 or sport = 443"]));
    expect(splitLines(listeners.stdout.trim())).toEqual([]);
  }
}
