import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { type OutgoingHttpHeaders, type RequestOptions, request } from "node:http";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { Clock } from "../../../base/clock.ts";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { wait } from "../../../base/io/wait.ts";
import { version } from "../../../base/version.ts";
import { configureGarbageCollector } from "../../../daemon/garbage-collector.ts";
import { LogHistory } from "../../../daemon/log-history.ts";
import { createProxyLoader, removeProxy } from "../../../daemon/proxy.ts";
import {
  createContainerKeeper,
  createStateBackupReader,
  createWorkerStarter,
  describeNode,
} from "../../../daemon/start-worker.ts";
import type { ProxyOptions } from "../../../ingress/io/proxy.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { InterfaceAddress } from "../../../node/host/address-source.ts";
import { createLogger } from "../../../node/log.ts";
import type { StartWorker } from "../../../node/member/worker-handle.ts";
import { getMemoryDirectory } from "../../../node/state/memory-directory.ts";
import { SwarmNode } from "../../../node/swarm/local-node.ts";
import { freePort } from "../../../raft/test/free-port.ts";
import { noopDataPlane } from "../../../worker/data-plane.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import type { ProxyLoader } from "../../../worker/features/ingress/controller.ts";
import type { ContainerConnector } from "../../../worker/io/network/port-forward.ts";
import { noopProxy } from "../../../worker/io/test/noop-proxy.ts";

export { freePort };

configureGarbageCollector(); // Uses the same garbage collector settings as skeind.

export interface TestNode {
  readonly name: string;
  readonly address: string;
  readonly stateDir: string;
  readonly node: SwarmNode;
  readonly engine: MemoryEngine;
  /** The path of the engine's API socket. Nothing listens on this socket unless a test starts a server there. */
  readonly engineSocket: string;
  /** The API socket for clients. */
  readonly socket: string;
  /** The leader addresses that this node's worker has received from Raft, in order. */
  readonly announcedLeaders: readonly string[];
  readonly request: (method: string, path: string, body?: unknown, headers?: OutgoingHttpHeaders) => Promise<Reply>;
  /**
   * Stops the node as abruptly as possible within one process. Other nodes are not notified, and leadership is not
   * transferred.
   */
  readonly stop: () => Promise<void>;
}

type Customize = (name: string, description: NodeDescription) => NodeDescription;

interface ClusterOptions {
  /** Returns additions to a node's data plane, which otherwise does nothing. */
  readonly dataPlane?: (name: string) => Partial<typeof noopDataPlane>;
  /** Returns the addresses of a node's host. By default, a host has none that could leave it. */
  readonly hostAddresses?: (name: string) => readonly InterfaceAddress[];
  /** Receives the connections of `skein port-forward`. */
  readonly connectInContainer?: ContainerConnector;
  /** Returns a node's proxy: either the options for a real HAProxy, or a fake. By default, the proxy does nothing. */
  readonly proxy?: (name: string) => ProxyLoader | (Pick<ProxyOptions, "addresses"> & Partial<ProxyOptions>);
}

interface Reply {
  readonly status: number;
  // biome-ignore lint/suspicious/noExplicitAny: untyped JSON from the API; its type depends on the request.
  readonly body: any;
}

/**
 * In-process nodes on the loopback interface, each with a port, a state directory and an in-memory engine. Their
 * containers have no network.
 */
export class TestCluster {
  readonly directory = mkdtempSync(join(tmpdir(), "skein-world-"));
  /** A directory on a tmpfs. It replaces /run, because /run is not a tmpfs on some test hosts. */
  readonly #memory = join("/dev/shm", basename(this.directory));
  readonly #machines = new Map<string, TestNode>();
  readonly #engines = new Map<string, MemoryEngine>();
  readonly #ports = new Map<string, number>();
  readonly #logs: string[] = [];

  #skippedMs = 0;
  #skippedWallMs = 0;
  readonly #clockOffsets = new Map<string, number>();

  readonly #customize: Customize;
  readonly #options: ClusterOptions;
  readonly #proxies = new Map<string, ProxyLoader>();

  /** `customize` changes the description that a node reports, for example to set its hostname. */
  constructor(customize: Customize = (_name, description) => description, options: ClusterOptions = {}) {
    this.#options = options;
    // Let other users traverse the directory, because HAProxy runs as an unprivileged user.
    if (options.proxy !== undefined) chmodSync(this.directory, 0o711);
    this.#customize = customize;
  }

  /** Gives the nodes the addresses that the nodes with the same names had in a cluster that is closed. */
  inheritAddresses(other: TestCluster): void {
    for (const [name, port] of other.#ports) this.#ports.set(name, port);
  }

  /** Starts a node. If a stopped node has this name, restarts it with its containers intact. */
  async start(name: string): Promise<TestNode> {
    const port = this.#ports.get(name) ?? (await freePort());
    const engine = this.#engines.get(name) ?? new MemoryEngine();
    this.#ports.set(name, port);
    this.#engines.set(name, engine);
    engine.images.add("busybox");
    const logHistory = new LogHistory(realClock.now);
    const print = (line: string): void => {
      logHistory.add(line);
      this.#logs.push(`${name} ${line}`);
    };
    const stateDir = join(this.directory, name);
    const log = createLogger({ level: "debug", now: realClock.now, print });
    const onFatal = (error: unknown): void => print(`FATAL ${error instanceof Error ? error.stack : error}\n`);
    const socket = join(this.directory, `${name}.sock`);
    const engineSocket = `${socket}.engine`;
    const given = this.#options.proxy?.(name) ?? noopProxy;
    const proxy =
      "load" in given
        ? given
        : createProxyLoader(socket, log, { directory: `${socket}.ingress`, threads: 1, ...given });
    this.#proxies.set(name, proxy);
    const sharedOptions = {
      proxy,
      connectInContainer: this.#options.connectInContainer,
      secretsDirectory: join(this.#memory, `${name}.secrets`),
      stateDir,
      engineSocket,
      log,
      clock: {
        now: () => realClock.now() + this.#skippedWallMs + (this.#clockOffsets.get(name) ?? 0),
        monotonic: () => realClock.monotonic() + this.#skippedMs,
      } satisfies Clock,
      random: realRandom,
      onFatal,
      describe: async () => this.#customize(name, await describeNode(engine)),
    };
    const parts: { api?: Api } = {};
    const announcedLeaders: string[] = [];
    const node = new SwarmNode({
      ...sharedOptions,
      listHostAddresses: async () => this.#options.hostAddresses?.(name) ?? [],
      credentialsDir: join(this.#memory, name),
      startWorker: recordLeaders(
        createWorkerStarter({
          ...sharedOptions,
          socket,
          engine,
          logHistory,
          dataplane: { ...noopDataPlane, ...this.#options.dataPlane?.(name) },
          probe: engine.probe,
        }),
        announcedLeaders,
      ),
      keepContainers: createContainerKeeper({ ...sharedOptions, engine, dataplane: noopDataPlane }),
      handle: (forwarded, signal) =>
        parts.api?.handle(forwarded, signal) ?? Promise.reject(new Error("the API is not initialized yet")),
      defaults: { advertise: `127.0.0.1:${port}`, dataPath: "", listen: `127.0.0.1:${port}` },
      cleanUp: () => Promise.resolve(),
    });
    const readStateBackup = createStateBackupReader(sharedOptions);
    const api = createApi({ node, engineSocket, version, log, clock: realClock, readStateBackup });
    parts.api = api;
    await node.resume();
    await api.listen(socket);
    const testNode: TestNode = {
      name,
      address: `127.0.0.1:${port}`,
      stateDir,
      node,
      engine,
      engineSocket,
      socket,
      announcedLeaders,
      request: (method, path, body, headers = {}) => sendRequest({ socketPath: socket, method, path, headers }, body),
      stop: async () => {
        this.#machines.delete(name);
        await api.close();
        await node.stop({ handOver: false });
      },
    };
    this.#machines.set(name, testNode);
    return testNode;
  }

  /** Advances the monotonic clock of all nodes, so that a test need not wait for a long grace period. */
  skipTime(ms: number): void {
    this.#skippedMs += ms;
  }

  /** Like `skipTime`, for a period that the managers measure with the times in their rows. */
  skipWallTime(ms: number): void {
    this.#skippedWallMs += ms;
  }

  /** Makes the clock of one node wrong. TLS still uses the host's clock. */
  setClockOffset(name: string, ms: number): void {
    this.#clockOffsets.set(name, ms);
  }

  /** Adds a marker line to the cluster's log. */
  note(text: string): void {
    this.#logs.push(`-- ${text}\n`);
  }

  /** The combined log of all nodes, which is printed when a test fails. */
  get logs(): string {
    return this.#logs.join("");
  }

  async close(): Promise<void> {
    for (const testNode of [...this.#machines.values()]) await testNode.stop();
    for (const name of this.#ports.keys()) {
      await removeProxy(join(this.directory, name), this.#proxies.get(name));
      for (const kind of ["worker", "secrets"] as const)
        rmSync(getMemoryDirectory(join(this.directory, name), kind), removeOptions);
    }
    for (const directory of [this.#memory, this.directory]) rmSync(directory, removeOptions);
  }
}

const removeOptions = { recursive: true, force: true } as const;

/** Wraps a worker factory to record the leader addresses that the worker receives. */
function recordLeaders(start: StartWorker, announcedLeaders: string[]): StartWorker {
  return async (context) => {
    const part = await start(context);
    const switchLeader = (leader: string): void => {
      announcedLeaders.push(leader);
      part.switchLeader(leader);
    };
    return { ...part, switchLeader };
  };
}

/** Polls until `check` returns a value. Throws after 90 seconds, with `description` in the message. */
export async function until<Value>(
  description: string,
  check: () => Promise<Value | undefined | false>,
): Promise<Value> {
  const deadline = AbortSignal.timeout(90_000);
  const pollMs = 20;
  for (;;) {
    const value = await check();
    if (value !== undefined && value !== false) return value;
    await wait(pollMs, deadline).catch(() => {
      throw new Error(`timed out waiting for ${description}`);
    });
  }
}

export function sendRequest(
  options: RequestOptions & { readonly headers: OutgoingHttpHeaders },
  body: unknown,
): Promise<Reply> {
  const { promise, resolve, reject } = Promise.withResolvers<Reply>();
  const headers = { ...(body !== undefined && { "content-type": "application/json" }), ...options.headers };
  const call = request({ ...options, headers }, (response) => {
    const parts: Buffer[] = [];
    response.on("data", (part: Buffer) => parts.push(part));
    response.on("end", () => {
      const bytes = Buffer.concat(parts);
      const isJson = response.headers["content-type"]?.includes("json") === true && bytes.length > 0;
      resolve({ status: response.statusCode ?? 0, body: isJson ? JSON.parse(bytes.toString()) : bytes.toString() });
    });
  });
  call.on("error", reject);
  call.end(body === undefined ? undefined : JSON.stringify(body));
  return promise;
}
