import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { dockerCliDirectory } from "../../deploy/setup/docker-cli.ts";
import { attempt } from "../../deploy/tools/command.ts";
import { FakeEngine } from "../../manager/api/test/fake-engine.ts";
import { apiLabel } from "../../model/node/node.ts";
import { TestCluster, type TestNode, until } from "../cluster/harness/cluster.ts";
import { joinSwarm } from "../cluster/harness/rotation.ts";
import { serveOverTcp } from "../cluster/harness/serve-over-tcp.ts";
import { root } from "./code-blocks.ts";
import { retryFunction, type Script } from "./plan.ts";

/** After this time, `timeout` kills the shell and its children, so that a hanging command leaves no process behind. */
const scriptTimeoutSeconds = 180;
/** The header flags of a DNS response that reports NXDOMAIN. */
const nxdomainFlags = 0x8183;
const taskNameLabel = "com.docker.swarm.task.name";
const defaultCompose = "services:\n  web:\n    image: busybox\n";
/** A fake `ssh` that runs the remote command locally. The docker CLI passes "--" before the hostname. */
const fakeSsh = `#!/bin/sh
case " $* " in *" -- "*) while [ "$1" != -- ]; do shift; done; shift ;; esac
shift
DOCKER_HOST=unix://$SOCKET exec sh -c "$*"
`;

/** An in-process cluster of real managers and workers with in-memory engines. Examples run the real docker and skein CLIs against it. */
export class ExampleCluster {
  readonly world = new TestCluster((name, description) => ({
    ...description,
    hostname: name,
    engineLabels: { ...description.engineLabels, ...(name === "m1" && { [apiLabel]: `tcp://${this.apiAddress}` }) },
    // This cluster has no data plane, so it can report IPv6 support even if the kernel has none.
    hasIpv6: true,
    encryption: { problem: "" },
  }));
  /** The address of m1's TLS API endpoint. */
  apiAddress = "";
  readonly #machines = new Map<string, TestNode>();
  readonly #cleanups = new AsyncDisposableStack();

  static async start({ withoutSwarm = false } = {}): Promise<ExampleCluster> {
    const cluster = new ExampleCluster();
    await cluster.#start(withoutSwarm).catch(async (error: unknown) => {
      await cluster.close();
      throw error;
    });
    return cluster;
  }

  machine(name: string): TestNode {
    const machine = this.#machines.get(name);
    if (machine === undefined) throw new Error(`unknown node ${name}`);
    return machine;
  }

  async close(): Promise<void> {
    await this.#cleanups.disposeAsync();
    await this.world.close();
  }

  /** Runs the script in one shell, and returns the standard output of its commands. Throws with the shell's trace if a command fails. */
  async run({
    before = [],
    commands,
    after = [],
    compose = defaultCompose,
  }: Partial<Script> & Pick<Script, "commands">): Promise<string> {
    const directory = `${this.world.directory}/work`;
    mkdirSync(`${directory}/bin`, { recursive: true });
    writeFileSync(`${directory}/compose.yml`, compose);
    writeFileSync(`${directory}/bin/ssh`, fakeSsh, { mode: 0o755 });
    symlinkSync(`${root}/deploy`, `${directory}/deploy`);
    const variables = {
      PATH: `${directory}/bin:${root}/bin:${dirname(process.execPath)}:${dockerCliDirectory}:/usr/local/bin:/usr/bin:/bin`,
      HOME: directory,
      NODE_COMPILE_CACHE: `${root}/.cache/docs-examples`,
      DOCKER_HOST: `unix://${this.machine("m1").socket}`,
      SOCKET: this.machine("m1").socket,
      M1: this.machine("m1").address,
      M1_PORT: this.machine("m1").address.replace(/.*:/, ""),
      SPARE: this.machine("spare").address,
      API: this.apiAddress,
      WEBHOOK: await this.#serveWebhook(),
    };
    const script = [
      retryFunction,
      `use() { DOCKER_HOST=unix://${this.world.directory}/$1.sock; }`,
      'on() { (use "$1"; shift; "$@"); }',
      `control() { node -e 'fetch(process.argv[1]).then(({ ok }) => process.exit(ok ? 0 : 1))' "$WEBHOOK/$1"; }`,
      "restart_m1() { control restart; }",
      "has_output() { control print; test -s followed; }",
      // `follow` runs a command such as `logs --follow`, and kills it after its first line of output. `kill` fails if
      // the command has already exited.
      'follow() { "$@" >followed & pid=$!; retry has_output; kill $pid; }',
      "set -x",
      ...["{", ":", ...before, "} >&2"],
      ...["{", ...commands, "} >output"],
      ...["{", ":", ...after, "} >&2"],
      "cat output",
    ].join("\n");
    const environment = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
    const shell = [
      "env",
      "-i",
      ...environment,
      "timeout",
      `${scriptTimeoutSeconds}`,
      "bash",
      "-e",
      "-o",
      "pipefail",
      "-c",
      script,
    ];
    const { code, stdout, stderr } = await attempt(shell, { directory, input: "" });
    if (code !== 0) throw new Error(`the example failed with exit code ${code}:\n${stderr}`);
    return stdout;
  }

  async #start(withoutSwarm: boolean): Promise<void> {
    for (const name of ["m1", "w1", "w2", "spare"]) {
      const machine = await this.world.start(name);
      this.#machines.set(name, machine);
      machine.engine.registry.has = () => true; // Pretend that the registry has every image, so that examples can use any image name.
      const engine = new FakeEngine();
      engine.networks = [];
      engine.replyTo = () => ({ status: 404, value: { message: "this engine has no registry and no containers" } });
      await engine.listen(machine.engineSocket);
      this.#cleanups.defer(() => engine.close());
    }
    const manager = this.machine("m1");
    const api = await serveOverTcp(this.world, manager);
    this.#cleanups.defer(() => api.close());
    this.apiAddress = `127.0.0.1:${api.port}`;
    if (withoutSwarm) return;
    await manager.request("POST", "/swarm/init", {});
    await this.#useLocalCa(manager);
    const { Worker } = (await manager.request("GET", "/swarm")).body.JoinTokens;
    for (const name of ["w1", "w2"]) await joinSwarm(this.machine(name), manager, Worker);
    await until("all nodes to be ready", async () =>
      [...(manager.node.appliedRows()?.nodes() ?? [])].every(({ status }) => status.state === "ready"),
    );
  }

  /**
   * Ensures that certificate orders never leave this host. Configures a local CA that is unavailable, and a DNS
   * resolver that resolves no hostnames.
   */
  async #useLocalCa(manager: TestNode): Promise<void> {
    const resolver = createSocket("udp4", (query, { address, port }) => {
      query.writeUInt16BE(nxdomainFlags, 2);
      resolver.send(query, port, address);
    }).bind(0, "127.0.0.1");
    const ca = createServer().listen(0, "127.0.0.1");
    this.#cleanups.defer(() => void resolver.close());
    this.#cleanups.defer(() => ca.close().closeAllConnections());
    await Promise.all([once(resolver, "listening"), once(ca, "listening")]);
    const { status } = await manager.request("POST", "/skein/v1/ingress", {
      AcmeDirectory: `https://127.0.0.1:${(ca.address() as AddressInfo).port}/dir`, // The cast is safe, because the server listens on TCP.
      DnsResolver: `127.0.0.1:${resolver.address().port}`,
    });
    if (status !== 200) throw new Error(`failed to set the ACME directory: status ${status}`);
  }

  /** Starts a webhook server for alerts. A request to /restart restarts m1, and a request to /print makes every container log a line. */
  async #serveWebhook(): Promise<string> {
    const restart = async (): Promise<void> => {
      await this.machine("m1").stop();
      this.#machines.set("m1", await this.world.start("m1"));
    };
    const print = async (): Promise<void> => {
      for (const { engine } of this.#machines.values()) {
        for (const { labels } of await engine.list(taskNameLabel))
          engine.print(labels[taskNameLabel] ?? "", "stdout", "a line", new Date().toISOString());
      }
    };
    const actions: Readonly<Record<string, () => Promise<void>>> = { "/restart": restart, "/print": print };
    const server = createServer((request, response) => {
      const done = actions[request.resume().url ?? ""]?.() ?? Promise.resolve();
      done.then(
        () => response.end(),
        () => response.writeHead(500).end(),
      );
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    this.#cleanups.defer(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`; // The cast is safe, because the server listens on TCP.
  }
}
