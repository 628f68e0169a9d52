import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import type { IngressProxy } from "../../../ingress/io/proxy.ts";

interface Site {
  readonly host: string;
  readonly pem: string;
  /** The task, as "address:port". */
  readonly endpoint: string;
  /** The HTTPS port. The next port is used for HTTP. */
  readonly port: number;
}

/** Returns the HAProxy configuration that an earlier commit generates for one route. Its files go into `directory`. */
export async function renderEarlierConfig(commit: string, directory: string, site: Site): Promise<string> {
  mkdirSync(directory);
  const archive = `${directory}/source.tar`;
  const paths = ["package.json", "base", "model", "ingress"];
  await run(["git", "archive", `--output=${archive}`, commit, ...paths], { directory: repositoryRoot });
  await run(["tar", "--extract", "--file", archive], { directory });
  symlinkSync(`${repositoryRoot}/node_modules`, `${directory}/node_modules`);
  const earlier: { IngressProxy: typeof IngressProxy } = await import(`${directory}/ingress/io/proxy.ts`);
  const { host, pem, endpoint, port } = site;
  const [address = "", taskPort] = endpoint.split(":");
  const endpoints = [{ address, port: Number(taskPort) }];
  // The caller starts HAProxy on a node, so this script only saves the configuration and fails the start.
  const binary = `${directory}/haproxy`;
  const saved = `${directory}/saved`;
  const script = `#!/bin/sh\n[ "$3" = -c ] && exit 0\ncp "$2" ${saved}\nexit 1\n`;
  writeFileSync(binary, script, { mode: 0o755 });
  const ports = { addresses: ["0.0.0.0"], httpsPort: port, httpPort: port + 1 };
  const proxy = new earlier.IngressProxy({ ...ports, binary, directory: `${directory}/p`, log: () => undefined });
  const routes = [{ id: "site", hosts: [host], path: "/", isHttps: true, endpoints, replicas: 1 }];
  await proxy.apply({ routes, certificates: [{ host, pem }], trustedProxies: [] }).catch((error: unknown) => {
    if (!existsSync(saved)) throw error;
  });
  return readFileSync(saved, "utf8");
}
