import { connect, type Socket } from "node:net";
import { realClock } from "../../base/io/real.ts";
import type { PeerItem } from "../../model/task/assignment.ts";
import type { Desired } from "../desired.ts";
import { Reachability, slicesInUse, unusedAddress, withoutSilent } from "../reachability.ts";
import { sliceGateway } from "../slice.ts";

export interface ProberOptions {
  readonly log: (message: string) => void;
  /** Called when a node has fallen silent, or answers again: `heard` returns something else now. */
  readonly onChange: () => void;
}

/** How long a node may take to answer. */
const answerMs = 500;
/** Any port would do, because the address is what is refused. */
const port = 9;

/**
 * Asks the nodes with tasks that this node sends requests to for signs of life, over the same mesh as the requests. So requests avoid nodes
 * that are gone even while no leader changes the assignments.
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

  /** The desired state without tasks on silent nodes. From now on, the nodes in `desired` are the ones that are asked. */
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

  /** TCP, because kernels limit how many ICMP errors they send, but not how many resets. */
  #connect(
    { from, to }: { readonly from: string; readonly to: string },
    done: (result: "answered" | "missed" | "failed") => void,
  ): void {
    // With the address that only the mesh has, so that nobody else is asked while the mesh is missing.
    const socket = connect({ host: to, port, localAddress: from });
    this.#open.add(socket);
    let result: "answered" | "missed" | "failed" = "failed";
    // After a busy moment of this process, timers run before answers are read: setImmediate lets those come first.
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
    for (const slice of fallen) this.#say(slice, "does not answer on the mesh: requests go to tasks on other nodes");
    for (const slice of back) this.#say(slice, "answers on the mesh again");
    this.#options.onChange();
  }

  #say(slice: number, what: string): void {
    const peer = this.#desired?.peers.find((one) => one.slice === slice);
    if (peer !== undefined) this.#options.log(`node ${peer.nodeId} (${peer.dataPathAddress}) ${what}`);
  }
}
