import { once } from "node:events";
import { createInterface } from "node:readline";
import { assertPresent } from "../../../base/assert.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { until } from "../../../deploy/tools/until.ts";
import { debianPackage } from "../harness/debian-package.ts";
import { SshLab } from "../machines/ssh-lab.ts";

export const password = "takeover-secret 'x' $(id)";

/**
 * This script repeatedly appends the container's ID to a file in the volume. It keeps writing for two seconds after
 * SIGTERM. If two containers write at the same time, their IDs are interleaved in the file.
 */
const heartbeat = `trap 'left=4' TERM; left=-1; id=$$(hostname); while [ $$left != 0 ]; do echo $$id >>/data/writers; sleep 0.5; [ $$left -lt 0 ] || left=$$((left-1)); done`;
export const client = `trap exit TERM; n=0; id=$$(hostname); while :; do n=$$((n+1)); v=$$id-$$n; timeout 2 redis-cli -h db rpush log $$v | grep -qE '^[0-9]+$$' && echo $$v >>/data/acknowledged; sleep 0.5; done`;

/**
 * Returns a compose service that uses DNS round robin. Swarm's virtual IPs and routing mesh need IPVS, which the kernel
 * may lack.
 */
export function createService(image: string, script: string, rest: object, deploy: object = {}): object {
  return { image, command: ["sh", "-c", script], ...rest, deploy: { endpoint_mode: "dnsrr", ...deploy } };
}

function createStacks(firstNodeId: string): Readonly<Record<string, object>> {
  const shared = { shared: { external: true } };
  const redis = "redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always";
  return {
    data: {
      services: {
        db: createService(
          "redis:7",
          `${redis} & ${heartbeat}; kill $$!; wait`,
          { volumes: ["db:/data"], networks: { shared: { aliases: ["db"] } }, secrets: ["password"] },
          { placement: { constraints: ["node.hostname==w1"] } },
        ),
        shard: createService("busybox", heartbeat, { volumes: ["shard:/data"] }, { replicas: 2 }),
      },
      volumes: { db: {}, shard: { name: "shard-{{.Task.Slot}}" } },
      secrets: { password: { external: true } },
      networks: shared,
    },
    app: {
      services: {
        client: createService(
          "redis:7",
          client,
          { volumes: ["log:/data"], networks: ["shared"] },
          { placement: { constraints: [`node.id==${firstNodeId}`] } },
        ),
      },
      volumes: { log: {} },
      networks: shared,
    },
    web: {
      services: {
        site: createService(
          "busybox",
          "trap exit TERM; httpd -h /www; sleep 9999 & wait",
          {
            ports: [{ target: 80, published: 8080, mode: "host" }],
            configs: [{ source: "page", target: "/www/index.html" }],
          },
          { mode: "global", placement: { constraints: ["node.labels.zone==edge"] } },
        ),
      },
      configs: { page: { external: true } },
    },
  };
}

/** A Docker Swarm on hosts with sshd and systemd. */
export class SwarmLab extends SshLab {
  /** The flags for `start` and `back`. The default of `--monitor` would add a minute to each of many switches. */
  switchFlags = "--monitor 5s";

  /** Boots the hosts, and creates a Swarm without services. */
  async startSwarm(heartbeatPeriod: string): Promise<void> {
    await debianPackage();
    // Disable the indexing of manual pages and package lists, which would take most of the installation time.
    await this.start(() => "rm -rf /var/lib/man-db/auto-update /var/lib/apt/lists/*");
    await this.loadImages(/busybox|redis/);
    const { address } = this.plan("m1");
    await this.sh("m1", `docker swarm init --advertise-addr ${address} --dispatcher-heartbeat ${heartbeatPeriod}`);
    for (const host of this.hosts.filter((name) => name !== "m1")) await this.joinSwarm(host);
  }

  async joinSwarm(host: string): Promise<void> {
    const token = await this.sh("m1", `docker swarm join-token --quiet ${this.plan(host).role}`);
    await this.sh(host, `docker swarm join --token ${token} ${this.plan("m1").address}`);
  }

  /** Deploys three stacks and two other services. The lab must have the hosts m1, m2 and w1. */
  async deployStacks(): Promise<void> {
    await this.sh("m1", "docker secret create password -", password);
    await this.sh(
      "m1",
      `printf '\\000\\377\\n' | docker secret create unused - && echo hello | docker config create page - &&
       docker network create --driver overlay shared && docker node update --label-add zone=edge m2`,
    );
    // Create an outdated copy of the database's volume, like the copy that Swarm leaves behind when it moves a task.
    await this.sh("m2", "docker run --rm --network none --volume data_db:/data busybox touch /data/outdated");
    const create = "docker service create --detach --no-resolve-image --constraint node.hostname==m1";
    await this.sh(
      "m1",
      `${create} --name host_agent --network host --stop-signal KILL --mount src=agent,dst=/data busybox sleep 9999`,
    );
    await this.sh(
      "m1",
      `${create} --name job --mode replicated-job --mount src=job,dst=/data busybox sh -c 'echo run >>/data/runs'`,
    );
    const firstNodeId = await this.sh("m1", "docker info --format '{{.Swarm.NodeID}}'");
    for (const [name, stack] of Object.entries(createStacks(firstNodeId)))
      await this.sh(
        "m1",
        `docker stack deploy --resolve-image never -c - ${name}`,
        JSON.stringify({ version: "3.8", ...stack }),
      );
    await until(
      { what: "the tasks to run", timeoutMs: 120_000, everyMs: 1_000 },
      async () => (await this.listTasks()).length === 6,
    );
    // Remove the placement constraint. The test can then verify that the takeover itself keeps the database on its
    // node.
    await this.sh("m1", "docker service update --detach --no-resolve-image --constraint-rm node.hostname==w1 data_db");
  }

  /** Lists the running task containers as "ORCHESTRATOR SERVICE[.SLOT] HOST CONTAINER". */
  async listTasks(): Promise<readonly string[]> {
    const lists = await Promise.all(
      this.hosts.map(async (host) => {
        const lines = await this.sh(host, "docker ps --format '{{.Names}} {{.ID}} {{.Labels}}'");
        return [...lines.matchAll(/^([a-z]+_[a-z]+(?:\.\d(?=\.))?)\S* (\S+) (.*)$/gm)].map(
          ([, name, id, labels]) => `${labels?.includes("skein.managed") ? "Skein" : "Swarm"} ${name} ${host} ${id}`,
        );
      }),
    );
    return lists.flat().sort();
  }

  /** Runs `skein takeover`. `onLine` receives each line of output, and a function that signals the process group. */
  async takeOver(
    line: string,
    onLine: (text: string, kill: (signal: NodeJS.Signals) => void) => void = () => undefined,
  ): Promise<{ readonly code: number | null; readonly output: string }> {
    const withFlags = line.replace(/^(start|back) /, `$1 ${this.switchFlags} `);
    const child = this.spawn(
      `SKEIN_PACKAGE=${repositoryRoot}/${await debianPackage()} exec skein takeover ${withFlags}`,
    );
    child.stdin.end();
    let output = "";
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on("line", (text) => {
        output += `${text}\n`;
        onLine(text, (signal) => process.kill(-assertPresent(child.pid, "the process ID"), signal));
      });
    }
    const [code] = await once(child, "close");
    return { code, output };
  }
}
