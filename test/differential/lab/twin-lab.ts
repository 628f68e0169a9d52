import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { until } from "../../../deploy/tools/until.ts";
import { Side } from "./side.ts";

/** Two clusters that use the same Docker Engine version. Each cluster has one manager and one worker. */
export interface Twins {
  readonly skein: Side;
  readonly swarm: Side;
}

export function createTwins(lab: Lab): Twins {
  const client = lab.host("client");
  return {
    skein: new Side("skein", { manager: lab.host("m1"), worker: lab.host("w1"), client }),
    swarm: new Side("swarm", { manager: lab.host("m2"), worker: lab.host("w2"), client }),
  };
}

/**
 * Starts Skein on m1 and w1, and Docker Swarm on m2 and w2. Returns a function that stops the upstream nameserver of
 * these hosts.
 */
export async function startTwinLab(lab: Lab): Promise<() => void> {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 2, workers: 2, agents: false, images });
  const { skein, swarm } = createTwins(lab);
  await Promise.all([startDaemons(skein.hosts.manager, true), startDaemons(skein.hosts.worker, true)]);
  await Promise.all([formCluster(skein), formCluster(swarm)]);
  const script = fileURLToPath(new URL("./upstream-dns.ts", import.meta.url));
  const nameserver = spawn("ip", ["netns", "exec", getLabPaths(lab.name).underlay, process.execPath, script], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  await once(nameserver.stdout, "data");
  return () => nameserver.stdin.end();
}

async function formCluster(side: Side): Promise<void> {
  const { manager, worker } = side.hosts;
  // Use a long heartbeat period, so that CPU load cannot cause a node to be marked as down. Use a high task history
  // limit, so that the results do not depend on when old tasks are deleted.
  const settings = "--dispatcher-heartbeat 1m --task-history-limit 20";
  await side.mustRun("manager", `docker swarm init --advertise-addr ${manager.address} ${settings}`);
  const token = await side.mustRun("manager", "docker swarm join-token --quiet worker");
  await side.mustRun(
    "worker",
    `docker swarm join --advertise-addr ${worker.address} --token ${token} ${manager.address}`,
  );
  await until({ what: `two ready nodes of ${side.name}`, timeoutMs: 60_000, everyMs: 200 }, async () => {
    return (await side.mustRun("manager", "docker node ls --format '{{.Status}}'")) === "Ready\nReady";
  });
}
