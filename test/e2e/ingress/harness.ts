import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { docker, eventually, lab, nodeNames, skein, splitLines } from "../harness/cluster.ts";
import type { HttpsLoadOptions, HttpsResult } from "./https-load.ts";
import { findProxyProcesses, startOnClient } from "./processes.ts";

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
  const [certificate, privateKey, config] = ["pebble.crt", "pebble.key", "pebble.json"].map(
    (name) => `${stateDirectory}/${name}`,
  ) as [string, string, string];
  const request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble".split(" ");
  await run([...request, "-addext", `subjectAltName=IP:${address}`, "-out", certificate, "-keyout", privateKey]);
  const listen = { listenAddress: ":14000", managementListenAddress: ":15000", httpPort: 80, tlsPort: 443 };
  const pebble = { ...listen, certificate, privateKey, certificateValidityPeriod: validitySeconds };
  writeFileSync(config, JSON.stringify({ pebble }));
  const servers = startOnClient([
    "sh",
    "-c",
    `pebble-challtestsrv -http01 '' -https01 '' -tlsalpn01 '' -defaultIPv6 '' -defaultIPv4 ${lab.host(target).address} >/dev/null & dns=$!
     PEBBLE_VA_NOSLEEP=1 pebble -config ${config} -dnsserver 127.0.0.1:8053 & ca=$!
     read -r _; kill $dns $ca; wait`,
  ]);
  const ca = await eventually("Pebble's root certificate", async () => {
    const url = `https://${address}:15000/roots/0`;
    const { code, stdout } = await lab.exec("client", ["curl", "--silent", "--fail", "--cacert", certificate, url]);
    return code === 0 && stdout;
  });
  const directory = ["--acme-directory", `https://${address}:14000/dir`, "--acme-ca", certificate];
  await skein("m1", "ingress", "update", ...directory, "--dns-resolver", `${address}:8053`);
  return { ca, countOrders: () => servers.getOutput().split("Added order").length - 1, stop: servers.stop };
}

/**
 * A web server that delays each response by the number of seconds in the query string. On SIGTERM, the server aborts
 * all requests in progress.
 */
export const serverScript = `mkdir -p /www/cgi-bin && cd /www
printf '%s\\n' '#!/bin/sh' 'sleep $QUERY_STRING' 'printf "Content-Type: text/plain\\r\\n\\r\\n%s %s %s\\n" $VERSION $NODE $HTTP_X_FORWARDED_FOR' >cgi-bin/wait
chmod +x cgi-bin/wait
trap exit TERM
httpd -f -p 3000 & wait`;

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
