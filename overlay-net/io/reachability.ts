import { connect, type Socket } from "node:net";
import { realClock } from "../../base/io/real.ts";
import type { PeerItem } from "../../model/task/assignment.ts";
import type { Desired } from "../desired.ts";
import { Reachability, slicesInUse, unusedAddress, withoutSilent } from "../reachability.ts";
import { sliceGateway } from "../slice.ts";

export interface ProberOptions {
  readonly log: (message: string) => void;
  /** Called when a node becomes unresponsive or recovers, which changes the filtered desired state. */
  readonly onChange: () => void;
}

/** The probe timeout. */
const answerMs = 500;
/** Any port works, because the peer rejects every connection to the probe address. */
const port = 9;

/**
 * Sends liveness probes over the routing mesh to the nodes that host this node's backends. This lets traffic avoid
 * failed nodes even when there is no leader to update the assignments.
 */
export class Prober {
  readonly #options: ProberOptions;
  readonly #nodes = new Reachability();
  readonly #open = new Set<Socket>();
  #desired: Desired | undefined;
  #silent: ReadonlySet<number> = new Set();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /** Starts probing the nodes in `desired`, and returns the desired state without the tasks on unresponsive nodes. */
  heard(desired: Desired): Desired {
    this.#desired = desired;
    this.#nodes.watch(slicesInUse(desired), realClock.monotonic());
    this.#silent = this.#nodes.silent;
    this.#schedule();
    return withoutSilent(desired, this.#silent);
  }

  /** Probes one peer once. */
  responds({ meshPool, slice }: Desired["self"], peer: PeerItem): Promise<boolean> {
    const ends = { from: sliceGateway(meshPool, slice), to: unusedAddress(meshPool, peer.slice) };
    return new Promise((resolve) => this.#connect(ends, (result) => resolve(result === "answered")));
  }

  stop(): void {
    this.#desired = undefined;
    clearTimeout(this.#timer);
    for (const socket of this.#open) socket.destroy();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const at = this.#nodes.wakeAt;
    if (this.#desired === undefined || at === undefined) return;
    this.#timer = setTimeout(() => this.#ask(), Math.max(0, at - realClock.monotonic()));
  }

  #ask(): void {
    const self = this.#desired?.self;
    if (self === undefined) return;
    for (const slice of this.#nodes.ask(realClock.monotonic())) {
      const from = sliceGateway(self.meshPool, self.slice);
      this.#connect({ from, to: unusedAddress(self.meshPool, slice) }, (result) => {
        this.#nodes[result](slice, realClock.monotonic());
        this.#compare();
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
    // Binds to the node's mesh address, so that no other host is probed while the mesh is missing.
    const socket = connect({ host: to, port, localAddress: from });
    this.#open.add(socket);
    let result: "answered" | "missed" | "failed" = "failed";
    // After an event loop stall, timers fire before pending I/O. setImmediate lets a response be read first.
    const timer = setTimeout(() => {
      setImmediate(() => {
        if (!socket.destroyed) result = "missed";
        socket.destroy();
      });
    }, answerMs);
    socket.on("connect", () => {
      result = "answered";
      socket.destroy();
    });
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      if (code === "ECONNREFUSED" || code === "ECONNRESET") result = "answered";
    });
    socket.on("close", () => {
      clearTimeout(timer);
      this.#open.delete(socket);
      done(result);
    });
  }

  #compare(): void {
    const { silent } = this.#nodes;
    const fallen = [...silent].filter((slice) => !this.#silent.has(slice));
    const back = [...this.#silent].filter((slice) => !silent.has(slice));
    if (fallen.length + back.length === 0) return;
    this.#silent = silent;
    for (const slice of fallen)
      this.#say(slice, "is not responding on the routing mesh; sending requests to tasks on other nodes");
    for (const slice of back) this.#say(slice, "is responding on the routing mesh again");
    this.#options.onChange();
  }

  #say(slice: number, what: string): void {
    const peer = this.#desired?.peers.find((one) => one.slice === slice);
    if (peer !== undefined) this.#options.log(`node ${peer.nodeId} (${peer.dataPathAddress}) ${what}`);
  }
}
