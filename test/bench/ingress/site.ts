import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { copyHaproxy } from "../../../deploy/setup/debian-haproxy.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { lab, nodeNames } from "../../e2e/harness/cluster.ts";
import { startOnClient } from "../../e2e/ingress/processes.ts";
import { benchImage } from "../rest-client.ts";

/**
 * Returns the spec of a service with one task. The service has one route for each host, and each route has an internal
 * certificate.
 */
export function createSiteSpec(name: string, hosts: readonly string[], command: readonly string[]) {
  const labels = hosts.flatMap((host, index) => [
    [`skein.http.r${index}.host`, host],
    [`skein.http.r${index}.port`, "3000"],
    [`skein.http.r${index}.tls`, "internal"],
  ]);
  return {
    Name: name,
    Labels: Object.fromEntries(labels),
    TaskTemplate: { ContainerSpec: { Image: benchImage, Command: command, StopGracePeriod: 1 } },
  };
}

/** Returns the path of a temporary copy of Debian 13's HAProxy 3, which the proxy's user can run on every node. */
export function installHaproxy3(): Promise<string> {
  const directory = mkdtempSync(`${tmpdir()}/skein-haproxy-`);
  chmodSync(directory, 0o755);
  process.once("exit", () => rmSync(directory, { recursive: true }));
  return copyHaproxy("trixie", directory);
}

/** Returns the major and minor version. */
export async function getHaproxyVersion(binary: string): Promise<string> {
  return /version (\d+\.\d+)/.exec((await run([binary, "-v"])).stdout)?.[1] ?? binary;
}

/** Returns the milliseconds from the start of `change` until every node responds to https://HOST/ with `status`. */
export async function measureChange(host: string, status: number, change: () => Promise<unknown>): Promise<number> {
  const addresses = nodeNames.map((node) => lab.host(node).address);
  const probe = startOnClient([process.execPath, `${import.meta.dirname}/probe.ts`, host, `${status}`, ...addresses]);
  const readLine = (index: number): Promise<string> =>
    until({ what: `status ${status} from ${host}`, timeoutMs: 300_000 }, async () => {
      return probe.getOutput().split("\n").slice(0, -1)[index];
    });
  try {
    await readLine(0);
    const started = Date.now();
    await change();
    return Number(await readLine(1)) - started;
  } finally {
    await probe.stop();
  }
}
