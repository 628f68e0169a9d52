import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import { IngressProxy } from "../../../ingress/io/proxy.ts";
import type { HttpRoute } from "../../../model/http/route.ts";

interface Site {
  readonly routes: readonly HttpRoute[];
  readonly pem: string;
  /** The task, as "address:port". */
  readonly endpoint: string;
  /** The HTTPS port. The next port is used for HTTP. */
  readonly port: number;
}

async function importProxy(commit: string, directory: string): Promise<typeof IngressProxy> {
  const archive = `${directory}/source.tar`;
  const paths = ["package.json", "base", "model", "ingress"];
  await run(["git", "archive", `--output=${archive}`, commit, ...paths], { directory: repositoryRoot });
  await run(["tar", "--extract", "--file", archive], { directory });
  symlinkSync(`${repositoryRoot}/node_modules`, `${directory}/node_modules`);
  return (await import(`${directory}/ingress/io/proxy.ts`)).IngressProxy;
}

/**
 * Returns the HAProxy configuration that an earlier commit generates, or else the working tree. Its files go into
 * `directory`.
 */
export async function renderConfig(directory: string, site: Site, commit?: string): Promise<string> {
  mkdirSync(directory);
  const Generator = commit === undefined ? IngressProxy : await importProxy(commit, directory);
  const { pem, endpoint, port } = site;
  const [address = "", taskPort] = endpoint.split(":");
  const endpoints = [{ address, port: Number(taskPort) }];
  // The caller starts HAProxy on a node, so this script only saves the configuration and fails the start.
  const binary = `${directory}/haproxy`;
  const saved = `${directory}/saved`;
  const script = `#!/bin/sh\n[ "$3" = -c ] && exit 0\ncp "$2" ${saved}\nexit 1\n`;
  writeFileSync(binary, script, { mode: 0o755 });
  const ports = { addresses: ["0.0.0.0"], httpsPort: port, httpPort: port + 1 };
  const proxy = new Generator({ ...ports, binary, directory: `${directory}/p`, log: () => undefined });
  const routes = site.routes.map(({ name, hosts, path, options }) => ({
    id: name,
    hosts,
    path,
    isHttps: true,
    endpoints,
    replicas: 1,
    ...(options && { options }),
  }));
  const certificates = routes.flatMap(({ hosts }) => hosts.map((host) => ({ host, pem })));
  await proxy.apply({ routes, certificates, trustedProxies: [] }).catch((error: unknown) => {
    if (!existsSync(saved)) throw error;
  });
  return readFileSync(saved, "utf8");
}
