import * as grpc from "@grpc/grpc-js";
import { SkeinError } from "../../../base/error.ts";
import { asId, type NodeId } from "../../../base/id.ts";
import { times } from "../../../base/limit.ts";
import { sanitizeText } from "../../../model/parse/node-message.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { toServiceError } from "../../../proto/grpc-error.ts";
import type { Session } from "./session.ts";

type TunnelPart = skein.v1.TunnelPart.$Properties;
export type TunnelCall = grpc.ServerDuplexStream<TunnelPart, TunnelPart>;

export interface TunnelsPort {
  readonly sessionOf: (node: NodeId) => Pick<Session, "send"> | undefined;
  /** Returns the node's name for error messages. */
  readonly nameOf: (node: NodeId) => string;
  readonly mint: () => string;
}

/** A manager's tunnel RPC that is waiting for the target node to connect to its Docker Engine. */
interface PendingTunnel {
  readonly node: NodeId;
  readonly call: TunnelCall;
  readonly timer: NodeJS.Timeout;
}

/**
 * Connects managers to the Docker Engines on nodes. A node opens its side of a tunnel when it receives a request over
 * its session.
 */
export class Tunnels {
  readonly #port: TunnelsPort;
  readonly #pending = new Map<string, PendingTunnel>();
  readonly #calls = new Set<TunnelCall>();

  constructor(port: TunnelsPort) {
    this.#port = port;
  }

  /**
   * Handles the tunnel RPC from a manager. The first message identifies the target node. Further messages are buffered
   * until that node connects.
   */
  open(call: TunnelCall): void {
    this.#onFirstMessage(call, ({ id }) => this.#requestTunnel(asId(id ?? ""), call));
  }

  /**
   * Handles the tunnel RPC from the target node. The first message contains the tunnel ID that the leader sent in its
   * request.
   */
  accept(node: NodeId, call: TunnelCall): void {
    this.#onFirstMessage(call, ({ id, error }) => {
      const pending = this.#takePending(id ?? "", node);
      if (pending === undefined) return failCall(call, new SkeinError("NOT_FOUND", { kind: "tunnel", name: id ?? "" }));
      if (!error) return join(pending.call, call);
      const reason = `failed to connect to Docker Engine on node ${this.#port.nameOf(node)}: ${sanitizeText(error)}`;
      failCall(pending.call, new SkeinError("UNAVAILABLE", { reason }));
      call.end();
    });
  }

  /** Fails the node's pending tunnels after its session has closed. */
  onSessionClosed(node: NodeId): void {
    for (const [id, pending] of this.#pending)
      if (pending.node === node) this.#failPendingTunnel(id, "is no longer reachable");
  }

  close(error: unknown): void {
    for (const { timer } of this.#pending.values()) clearTimeout(timer);
    this.#pending.clear();
    for (const call of this.#calls) failCall(call, error);
  }

  #onFirstMessage(call: TunnelCall, take: (part: TunnelPart) => void): void {
    this.#calls.add(call);
    for (const event of ["close", "cancelled"]) call.on(event, () => this.#calls.delete(call));
    // Send the response headers immediately. Until the headers arrive, grpc-js on the caller's side keeps a copy of all
    // sent data for a possible retry.
    call.sendMetadata(new grpc.Metadata());
    call.once("data", (part: TunnelPart) => {
      call.pause();
      take(part);
    });
  }

  #requestTunnel(node: NodeId, call: TunnelCall): void {
    const session = this.#port.sessionOf(node);
    if (session === undefined) {
      const reason = `node ${this.#port.nameOf(node)} is not reachable`;
      failCall(call, new SkeinError("UNAVAILABLE", { reason }));
      return;
    }
    const id = this.#port.mint();
    const timer = setTimeout(
      () => this.#failPendingTunnel(id, "timed out connecting to its Docker Engine"),
      times.requestMs,
    );
    this.#pending.set(id, { node, call, timer });
    call.on("cancelled", () => this.#takePending(id, node));
    session.send({ tunnelRequest: { id } });
  }

  #takePending(id: string, node: NodeId): PendingTunnel | undefined {
    const pending = this.#pending.get(id);
    if (pending?.node !== node) return undefined;
    clearTimeout(pending.timer);
    this.#pending.delete(id);
    return pending;
  }

  #failPendingTunnel(id: string, cause: string): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#takePending(id, pending.node);
    const reason = `node ${this.#port.nameOf(pending.node)} ${cause}`;
    failCall(pending.call, new SkeinError("UNAVAILABLE", { reason }));
  }
}

/** Forwards messages in both directions until either call ends. */
function join(manager: TunnelCall, node: TunnelCall): void {
  manager.write({});
  for (const [from, to] of [
    [manager, node],
    [node, manager],
  ] as const) {
    from.on("data", (part: TunnelPart) => {
      if (to.write(part)) return;
      from.pause();
      to.once("drain", () => from.resume());
    });
    from.on("end", () => to.end());
    from.resume();
    from.on("cancelled", () =>
      failCall(to, new SkeinError("UNAVAILABLE", { reason: "the other end of the tunnel disconnected" })),
    );
  }
}

function failCall(call: TunnelCall, error: unknown): void {
  // Emit "error" instead of calling destroy(), because grpc-js sends the status only for an "error" event.
  if (!call.cancelled) call.emit("error", toServiceError(error));
}
