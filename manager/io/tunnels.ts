import * as grpc from "@grpc/grpc-js";
import { SkeinError } from "../../base/error.ts";
import { asId, type NodeId } from "../../base/id.ts";
import { times } from "../../base/limit.ts";
import { sanitizeText } from "../../model/parse/node-message.ts";
import type { skein } from "../../proto/gen/skein.js";
import { toServiceError } from "../../proto/grpc-error.ts";
import type { Session } from "./session.ts";

type Part = skein.v1.TunnelPart.$Properties;
export type TunnelCall = grpc.ServerDuplexStream<Part, Part>;

export interface TunnelsPort {
  readonly sessionOf: (node: NodeId) => Pick<Session, "send"> | undefined;
  /** The node's name in error messages. */
  readonly nameOf: (node: NodeId) => string;
  readonly mint: () => string;
}

/** A manager's call that waits for a node to connect to its engine. */
interface Asked {
  readonly node: NodeId;
  readonly call: TunnelCall;
  readonly timer: NodeJS.Timeout;
}

/** Connects managers to the engines of nodes. A node opens its side of the connection when it is asked through its session. */
export class Tunnels {
  readonly #port: TunnelsPort;
  readonly #asked = new Map<string, Asked>();
  readonly #calls = new Set<TunnelCall>();

  constructor(port: TunnelsPort) {
    this.#port = port;
  }

  /** Handles a manager's call. Its first message names the node. Further messages wait until the node has connected. */
  open(call: TunnelCall): void {
    this.#first(call, ({ id }) => this.#ask(asId(id ?? ""), call));
  }

  /** Handles a node's call. Its first message contains the id from the leader's request. */
  answer(node: NodeId, call: TunnelCall): void {
    this.#first(call, ({ id, error }) => {
      const asked = this.#taken(id ?? "", node);
      if (asked === undefined) return refuse(call, new SkeinError("NOT_FOUND", { kind: "tunnel", name: id ?? "" }));
      if (!error) return join(asked.call, call);
      const reason = `the Docker Engine of node ${this.#port.nameOf(node)} does not answer: ${sanitizeText(error)}`;
      refuse(asked.call, new SkeinError("UNAVAILABLE", { reason }));
      call.end();
    });
  }

  /** Called when the node's session has ended, so that the node will not connect. */
  nodeGone(node: NodeId): void {
    for (const [id, asked] of this.#asked) if (asked.node === node) this.#giveUp(id, "is not reachable any more");
  }

  close(error: unknown): void {
    for (const { timer } of this.#asked.values()) clearTimeout(timer);
    this.#asked.clear();
    for (const call of this.#calls) refuse(call, error);
  }

  #first(call: TunnelCall, take: (part: Part) => void): void {
    this.#calls.add(call);
    for (const event of ["close", "cancelled"]) call.on(event, () => this.#calls.delete(call));
    // Sends the headers at once, because until they arrive, grpc-js buffers everything that the caller has sent, for a possible retry.
    call.sendMetadata(new grpc.Metadata());
    call.once("data", (part: Part) => {
      call.pause();
      take(part);
    });
  }

  #ask(node: NodeId, call: TunnelCall): void {
    const session = this.#port.sessionOf(node);
    if (session === undefined) {
      const reason = `node ${this.#port.nameOf(node)} is not reachable now`;
      refuse(call, new SkeinError("UNAVAILABLE", { reason }));
      return;
    }
    const id = this.#port.mint();
    const timer = setTimeout(() => this.#giveUp(id, "did not open its engine in time"), times.requestMs);
    this.#asked.set(id, { node, call, timer });
    call.on("cancelled", () => this.#taken(id, node));
    session.send({ tunnelRequest: { id } });
  }

  #taken(id: string, node: NodeId): Asked | undefined {
    const asked = this.#asked.get(id);
    if (asked?.node !== node) return undefined;
    clearTimeout(asked.timer);
    this.#asked.delete(id);
    return asked;
  }

  #giveUp(id: string, why: string): void {
    const asked = this.#asked.get(id);
    if (asked === undefined) return;
    this.#taken(id, asked.node);
    const reason = `node ${this.#port.nameOf(asked.node)} ${why}`;
    refuse(asked.call, new SkeinError("UNAVAILABLE", { reason }));
  }
}

/** Forwards messages in both directions. If one call ends, so does the other. */
function join(manager: TunnelCall, node: TunnelCall): void {
  manager.write({});
  for (const [from, to] of [
    [manager, node],
    [node, manager],
  ] as const) {
    from.on("data", (part: Part) => {
      if (to.write(part)) return;
      from.pause();
      to.once("drain", () => from.resume());
    });
    from.on("end", () => to.end());
    from.resume();
    from.on("cancelled", () => refuse(to, new SkeinError("UNAVAILABLE", { reason: "the other end has gone" })));
  }
}

function refuse(call: TunnelCall, error: unknown): void {
  // Not destroy(): grpc-js sends the status only for an "error" event.
  if (!call.cancelled) call.emit("error", toServiceError(error));
}
