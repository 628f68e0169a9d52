import { serverScript } from "../ingress/servers.ts";
import type { ReleaseCluster } from "./cluster.ts";

/* The soak test's stack, which uses as many features as possible, and the operations that a user performs on it. */

export const siteUrl = "https://shop.test/cgi-bin/wait?0";
export const rowsUrl = "https://db.test/cgi-bin/rows";

/** Appends the query string to a file, and responds once it is on disk. Without a query string, lists the rows. */
const databaseScript = `mkdir -p /www/cgi-bin && cd /www && touch /data/rows
printf '%s\\n' '#!/bin/sh' 'printf "Content-Type: text/plain\\r\\n\\r\\n"' '[ -n "$QUERY_STRING" ] || exec cat /data/rows' \\
  'echo $QUERY_STRING >>/data/rows && sync /data/rows && echo stored' >cgi-bin/rows
chmod +x cgi-bin/rows
exec httpd -f -p 3000`;

function toCommand(script: string): readonly string[] {
  return ["sh", "-c", script.replaceAll("$", () => "$$")];
}

/** Pushes a new image, and deploys it with a new version of a secret. The update runs a release command and a canary. */
export async function deployVersion(cluster: ReleaseCluster, version: number): Promise<void> {
  await cluster.pushImage("site:latest", `${version}`);
  const common = { image: "busybox:latest", stop_signal: "SIGKILL" };
  const routeOptions = {
    compress: true,
    "rate-limit": "1000/s",
    "response-headers": { "Strict-Transport-Security": "max-age=600" },
    "forward-auth": "auth/hostname",
  };
  const services = {
    web: {
      image: "site:latest",
      command: toCommand(serverScript),
      environment: { VERSION: '{{secret "version"}}' },
      secrets: ["version"],
      ports: ["8080:3000"],
      deploy: { replicas: 2, update_config: { monitor: "1s" } },
      "x-skein": {
        http: { host: "shop.test", port: 3000, ...routeOptions },
        release: { command: "true" },
        canary: { replicas: 1, "promote-after": "2s", "max-error-rate": "100%" },
      },
    },
    auth: {
      ...common,
      command: ["httpd", "-f", "-h", "/etc"],
      deploy: { replicas: 2, resources: { limits: { cpus: "0.5" } } },
      "x-skein": { http: { host: "auth.test", port: 80, tls: "internal" }, autoscale: "2..3" },
    },
    db: {
      ...common,
      command: toCommand(databaseScript),
      volumes: ["data:/data"],
      "x-skein": {
        http: { host: "db.test", port: 3000 },
        backup: { to: "share", schedule: "*/5 * * * *", keep: "3l" },
        standby: "10s",
        "volume-move-keep": "1m",
      },
    },
    report: {
      ...common,
      command: ["wget", "-qO-", "http://auth/hostname"],
      deploy: { mode: "replicated-job" },
      "x-skein": { schedule: "* * * * *" },
    },
  };
  // Faults are so frequent that no task would run for the default ten minutes, which reset the restart backoff.
  for (const service of Object.values(services))
    Object.assign(service["x-skein"], { restart: { "stable-after": "30s" } });
  const secrets = { version: { file: cluster.writeShared("version", `${version}`) } };
  const file = cluster.writeShared("shop.json", JSON.stringify({ services, secrets, volumes: { data: {} } }));
  await cluster.sh("m1", `skein stack deploy -c ${file} shop`);
  await cluster.waitForSite(siteUrl, new RegExp(`^${version} `));
}

async function moveDatabase(cluster: ReleaseCluster, round: number): Promise<void> {
  const source = await cluster.findNode("shop_db");
  const others = cluster.hosts.filter((host) => host !== source);
  await cluster.sh("m1", `skein service move shop_db --to ${others[round % others.length]}`);
}

function runLine(line: string): Operation {
  return async (cluster) => void (await cluster.sh("m1", line));
}

export type Operation = (cluster: ReleaseCluster, round: number) => Promise<void>;

export const operations: Readonly<Record<string, Operation>> = {
  deploy: deployVersion,
  move: moveDatabase,
  // Without --yes, the command fails instead of losing writes if the source node is down.
  failover: runLine("skein service failover shop_db </dev/null"),
  backup: runLine("skein backup run shop_db && skein backup verify shop_db"),
  "one-off task": runLine("skein service run shop_auth true </dev/null"),
  logs: runLine("skein stack logs --tail 10 shop"),
};
