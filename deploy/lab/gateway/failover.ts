import { once } from "node:events";
import { connect, type Socket, type TcpNetConnectOpts } from "node:net";
import { respondsToPing, tryGetJson } from "../../tools/unix-http.ts";
import { until } from "../../tools/until.ts";

/** A host that is off sends no reply, so only a timeout detects it. */
const connectTimeoutMs = 500;
/** Long enough for the cluster to replace the tasks of a failed node. */
const forwardTimeoutMs = 15_000;

/** Forwards TCP connections to any node that accepts them, like a load balancer in front of the cluster. */
export class NodeForwarder {
  readonly #listTargets: () => readonly TcpNetConnectOpts[];
  /** The index of the last node that has accepted a connection. */
  #preferred = 0;

  constructor(listTargets: () => readonly TcpNetConnectOpts[]) {
    this.#listTargets = listTargets;
  }

  async forward(client: Socket): Promise<void> {
    client.allowHalfOpen = true;
    client.on("error", () => undefined); // The socket also emits "close".
    const node = await this.#connect().catch(() => undefined);
    if (node === undefined || client.destroyed) {
      node?.destroy();
      client.destroy();
      return;
    }
    node.on("error", () => client.destroy());
    client.on("close", () => node.destroy());
    client.pipe(node).pipe(client);
  }

  #connect(): Promise<Socket> {
    let next = this.#preferred;
    return until({ what: "a node to accept a connection", timeoutMs: forwardTimeoutMs }, async () => {
      const targets = this.#listTargets();
      const index = next++ % targets.length;
      const target = targets[index];
      if (target === undefined) return undefined;
      // Keepalives close a connection to a node that loses power later.
      const socket = connect({ ...target, allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: 1_000 });
      try {
        await once(socket, "connect", { signal: AbortSignal.timeout(connectTimeoutMs) });
        this.#preferred = index;
        return socket;
      } catch {
        socket.destroy();
        return undefined;
      }
    });
  }
}

/** Connects to the API socket of a working manager. */
export class ManagerSelector {
  readonly #listSockets: () => readonly string[];
  readonly #connections = new Set<Socket>();
  #current: string;

  constructor(listSockets: () => readonly string[]) {
    this.#listSockets = listSockets;
    this.#current = listSockets()[0] ?? "";
  }

  connect(): Socket {
    const connection = connect({ path: this.#current });
    this.#connections.add(connection);
    return connection.once("close", () => this.#connections.delete(connection));
  }

  /**
   * Switches to another manager if the current manager is off, frozen or cut off from the leader. Without a leader, any
   * manager that responds is used, so that the dashboard can show the loss of quorum.
   */
  async check(): Promise<void> {
    const selected = (await this.#find(servesClusterState)) ?? (await this.#find(respondsToPing));
    if (selected === undefined || selected === this.#current) return;
    this.#current = selected;
    // The dashboard reopens its streams, which would otherwise keep showing the state of the previous manager.
    for (const connection of this.#connections) connection.destroy();
  }

  async #find(isWorking: (socket: string) => Promise<boolean>): Promise<string | undefined> {
    if (await isWorking(this.#current)) return this.#current;
    const others = this.#listSockets().filter((socket) => socket !== this.#current);
    const results = await Promise.all(others.map(isWorking));
    return others[results.indexOf(true)];
  }
}

async function servesClusterState(socket: string): Promise<boolean> {
  // A manager that is killed in the middle of its response sends invalid JSON.
  return (await tryGetJson(socket, "/nodes").catch(() => undefined)) !== undefined;
}
