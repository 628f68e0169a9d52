import { connect, type Socket } from "node:net";
import { realClock } from "../../../base/io/real.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { getNodeGateway } from "../../ipam/node-index.ts";
import {
  findUnresponsiveProxyBackends,
  getBackendNodeIndexes,
  getProbeAddress,
  LivenessTracker,
  RecentProxyBackends,
  withoutUnresponsiveBackends,
} from "../../mesh/liveness.ts";

export interface ProberOptions {
  readonly log: (message: string) => void;
  /** Called when a node becomes unresponsive or recovers. The result of `filterUnresponsive` then changes. */
  readonly onChange: () => void;
}

/** The probe timeout. */
const probeTimeoutMs = 500;
/** Any port works, because the peer rejects every connection to the probe address. */
const port = 9;

/**
 * Sends liveness probes over the routing mesh to every node that runs a backend of this node's load balancers. Traffic
 * can then avoid failed nodes even when there is no leader to update the assignments.
 */
export class Prober {
  readonly #options: ProberOptions;
  readonly #livenessTracker = new LivenessTracker();
  readonly #proxyBackends = new RecentProxyBackends();
  readonly #openSockets = new Set<Socket>();
  #desired: DesiredDataPlane | undefined;
  #unresponsiveNodeIndexes: ReadonlySet<number> = new Set();
  #timer: NodeJS.Timeout | undefined;
  #proxyListener: ((addresses: ReadonlySet<string>) => void) | undefined;

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /** Starts probing the nodes in `desired`, and returns the desired state without the tasks on unresponsive nodes. */
  filterUnresponsive(desired: DesiredDataPlane): DesiredDataPlane {
    this.#desired = desired;
    const now = realClock.monotonic();
    const removedBackends = this.#proxyBackends.update(desired.proxyBackends ?? [], now);
    this.#proxyBackends.expire(now);
    const watched = { ...desired, proxyBackends: this.#proxyBackends.addresses };
    this.#livenessTracker.watch(getBackendNodeIndexes(watched), now);
    // The leader may have removed a backend because its node has failed.
    const removed = { ...desired, ports: [], networks: new Map(), proxyBackends: removedBackends };
    if (removedBackends.length > 0) this.#livenessTracker.probeNow(getBackendNodeIndexes(removed), now);
    this.#unresponsiveNodeIndexes = this.#livenessTracker.silent;
    this.#schedule();
    this.#proxyListener?.(findUnresponsiveProxyBackends(watched, this.#unresponsiveNodeIndexes));
    return withoutUnresponsiveBackends(desired, this.#unresponsiveNodeIndexes);
  }

  /** Registers a listener that receives the mesh addresses of the HTTP proxy's recent backends on unresponsive nodes. */
  onUnresponsiveBackends(listener: (addresses: ReadonlySet<string>) => void): void {
    this.#proxyListener = listener;
  }

  /** Probes one peer once. */
  responds({ meshPool, slice: nodeIndex }: DesiredDataPlane["self"], peer: PeerItem): Promise<boolean> {
    const addresses = { from: getNodeGateway(meshPool, nodeIndex), to: getProbeAddress(meshPool, peer.slice) };
    return new Promise((resolve) => this.#connect(addresses, (result) => resolve(result === "answered")));
  }

  stop(): void {
    this.#desired = undefined;
    clearTimeout(this.#timer);
    for (const socket of this.#openSockets) socket.destroy();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const at = this.#livenessTracker.wakeAt;
    if (this.#desired === undefined || at === undefined) return;
    this.#timer = setTimeout(() => this.#sendProbes(), Math.max(0, at - realClock.monotonic()));
  }

  #sendProbes(): void {
    if (this.#desired === undefined) return;
    const { self } = this.#desired;
    if (this.#proxyBackends.expire(realClock.monotonic())) this.filterUnresponsive(this.#desired);
    for (const nodeIndex of this.#livenessTracker.takeDueProbes(realClock.monotonic())) {
      const from = getNodeGateway(self.meshPool, self.slice);
      this.#connect({ from, to: getProbeAddress(self.meshPool, nodeIndex) }, (result) => {
        this.#livenessTracker[result](nodeIndex, realClock.monotonic());
        this.#reportChanges();
        this.#schedule();
      });
    }
    this.#schedule();
  }

  /** Uses TCP because the kernel rate-limits ICMP errors but not TCP resets. */
  #connect(
    { from, to }: { readonly from: string; readonly to: string },
    done: (result: "answered" | "missed" | "failed") => void,
  ): void {
    // Bind to the node's mesh address, so that the probe fails if the mesh interface is missing. Otherwise the probe
    // could reach an unrelated host.
    const socket = connect({ host: to, port, localAddress: from });
    this.#openSockets.add(socket);
    let result: "answered" | "missed" | "failed" = "failed";
    // After an event loop stall, timers fire before pending I/O is handled. `setImmediate` delays the timeout, so that
    // the probe can still read a response that has already arrived.
    const timer = setTimeout(() => {
      setImmediate(() => {
        if (!socket.destroyed) result = "missed";
        socket.destroy();
      });
    }, probeTimeoutMs);
    socket.on("connect", () => {
      result = "answered";
      socket.destroy();
    });
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      if (code === "ECONNREFUSED" || code === "ECONNRESET") result = "answered";
    });
    socket.on("close", () => {
      clearTimeout(timer);
      this.#openSockets.delete(socket);
      done(result);
    });
  }

  #reportChanges(): void {
    const { silent } = this.#livenessTracker;
    const newlyUnresponsive = [...silent].filter((nodeIndex) => !this.#unresponsiveNodeIndexes.has(nodeIndex));
    const recoveredNodeIndexes = [...this.#unresponsiveNodeIndexes].filter((nodeIndex) => !silent.has(nodeIndex));
    if (newlyUnresponsive.length + recoveredNodeIndexes.length === 0) return;
    this.#unresponsiveNodeIndexes = silent;
    for (const nodeIndex of newlyUnresponsive)
      this.#logNode(
        nodeIndex,
        "is not responding on the routing mesh; routing requests to tasks on other nodes instead",
      );
    for (const nodeIndex of recoveredNodeIndexes) this.#logNode(nodeIndex, "is responding on the routing mesh again");
    this.#options.onChange();
  }

  #logNode(nodeIndex: number, event: string): void {
    const peer = this.#desired?.peers.find((candidate) => candidate.slice === nodeIndex);
    if (peer !== undefined) this.#options.log(`node ${peer.nodeId} (${peer.dataPathAddress}) ${event}`);
  }
}
