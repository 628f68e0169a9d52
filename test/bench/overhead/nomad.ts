import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import type { Lab } from "../../../deploy/lab/lab.ts";
import type { HostPlan } from "../../../deploy/lab/plan.ts";
import { installNomad } from "../../../deploy/setup/conda-programs.ts";
import { until } from "../../../deploy/tools/until.ts";
import { openBoundSocket, runInNamespace } from "../../../overlay-net/io/kernel/ffi.ts";
import { RestClient } from "../rest-client.ts";

const httpPort = 4646;

/** Nomad servers on the managers of a lab. There are no Nomad clients, so no job ever runs. */
export class NomadServers {
  readonly #lab: Lab;
  readonly #hosts: readonly HostPlan[];
  readonly #exits = new Map<HostPlan, Promise<unknown>>();

  constructor(lab: Lab) {
    this.#lab = lab;
    this.#hosts = lab.nodes.filter(({ role }) => role === "manager");
  }

  async start(): Promise<void> {
    const binary = await installNomad();
    for (const host of this.#hosts) {
      const directory = getDirectory(host);
      mkdirSync(directory);
      writeFileSync(`${directory}/config.json`, JSON.stringify(buildConfig(host, this.#hosts)));
      const script = 'echo $$ >"$2/pid"; CHECKPOINT_DISABLE=1 exec "$1" agent -config "$2/config.json"';
      const [command = "", ...args] = this.#lab.wrapCommand(host.name, ["sh", "-c", script, "sh", binary, directory]);
      const log = openSync(`${directory}/log`, "w");
      this.#exits.set(host, once(spawn(command, args, { stdio: ["ignore", log, log] }), "exit"));
      closeSync(log);
    }
    await until({ what: "three Nomad voters", timeoutMs: 60_000 }, async () => {
      const servers = await this.#listServers().catch(() => []);
      return servers.filter(({ Voter }) => Voter).length === this.#hosts.length;
    }).catch((error: unknown) => {
      const logs = this.#hosts.map((host) => readFileSync(`${getDirectory(host)}/log`, "utf8").slice(-500));
      throw new Error(`failed to start Nomad: ${logs.join("\n")}`, { cause: error });
    });
  }

  async find(role: "leader" | "follower"): Promise<HostPlan> {
    return await until({ what: `a ${role} of Nomad`, timeoutMs: 30_000 }, async () => {
      const server = (await this.#listServers()).find(({ Leader }) => Leader === (role === "leader"));
      return this.#hosts.find(({ address }) => server?.Address.startsWith(`${address}:`));
    });
  }

  async stop(): Promise<void> {
    for (const [host, exited] of this.#exits) {
      // The process ID is valid only on the host.
      await this.#lab.exec(host.name, ["sh", "-c", 'kill -KILL "$(cat "$1/pid")"', "sh", getDirectory(host)]);
      await exited;
      rmSync(getDirectory(host), { recursive: true });
    }
    this.#exits.clear();
  }

  async #listServers(): Promise<readonly RaftServer[]> {
    const rest = connectToNomad(this.#lab.host("m1"), 1);
    try {
      return ((await rest.requestOk("GET", "/v1/operator/raft/configuration")) as { Servers: RaftServer[] }).Servers;
    } finally {
      await rest.close();
    }
  }
}

interface RaftServer {
  readonly Address: string;
  readonly Leader: boolean;
  readonly Voter: boolean;
}

/** Nomad's API has no Unix socket, so this client opens its sockets in the host's network namespace. */
export function connectToNomad({ netns }: HostPlan, connections: number): RestClient {
  return new RestClient((_options, connected) => {
    const fd = runInNamespace(`/run/netns/${netns}`, () => openBoundSocket("stream", 0, [127, 0, 0, 1]));
    // Without `pauseOnCreate`, Node.js would start reading before the socket is connected.
    const options = { fd, pauseOnCreate: true };
    const socket = new Socket(options).connect(httpPort, "127.0.0.1").setNoDelay();
    once(socket, "connect").then(
      () => connected(null, socket),
      (error: Error) => connected(error, null),
    );
  }, connections);
}

function getDirectory({ stateDirectory }: HostPlan): string {
  return `${stateDirectory}/nomad`;
}

/** Turns off everything that would contact an address outside the lab, or a service that the lab does not have. */
function buildConfig(host: HostPlan, servers: readonly HostPlan[]): object {
  return {
    name: host.name,
    data_dir: `${getDirectory(host)}/data`,
    log_level: "warn",
    bind_addr: host.address,
    addresses: { http: "127.0.0.1" },
    advertise: { http: host.address, rpc: host.address, serf: host.address },
    ports: { http: httpPort },
    server: {
      enabled: true,
      bootstrap_expect: servers.length,
      server_join: { retry_join: servers.map(({ address }) => address), retry_interval: "1s" },
    },
    disable_update_check: true,
    client: {
      enabled: false,
      options: { "fingerprint.denylist": "env_aws,env_gce,env_azure,env_digitalocean,consul,vault" },
    },
    consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
    vault: { enabled: false },
  };
}
