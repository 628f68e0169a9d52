import { connect } from "node:net";
import { addAbortSignal, pipeline } from "node:stream";
import type * as grpc from "@grpc/grpc-js";
import { Tunnel } from "../../../base/io/tunnel.ts";
import { dispatcher } from "../../../proto/rpc.ts";
import type { LeaderListener } from "./leader-stream.ts";

/** Handles the leader's tunnel requests. A tunnel connects a manager to this node's engine. */
export class TunnelRequestHandler implements Pick<LeaderListener, "onTunnelRequest"> {
  readonly #engineSocket: string;
  readonly #signal: AbortSignal;

  /** Aborting the signal closes all tunnels. */
  constructor(engineSocket: string, signal: AbortSignal) {
    this.#engineSocket = engineSocket;
    this.#signal = signal;
  }

  readonly onTunnelRequest = (id: string, client: grpc.Client): void => {
    const { path, requestSerialize, responseDeserialize } = dispatcher.tunnel;
    const openTunnel = (first: { readonly id: string; readonly error?: string }): Tunnel | undefined => {
      try {
        return new Tunnel(client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize), { first });
      } catch {
        return undefined; // The session has already ended, and its client is closed.
      }
    };
    const engine = addAbortSignal(this.#signal, connect({ path: this.#engineSocket, allowHalfOpen: true }));
    const reportError = ({ message }: Error): void => {
      openTunnel({ id, error: message })?.on("error", () => undefined); // Ignore tunnel errors. Either the leader has received the error message, or it is unreachable.
    };
    engine.once("error", reportError);
    engine.once("connect", () => {
      engine.off("error", reportError);
      const tunnel = openTunnel({ id });
      // If the engine connection or the tunnel fails, the pipeline closes both, and the API client sees the error.
      if (tunnel !== undefined) pipeline(engine, tunnel, engine, () => undefined);
      else engine.destroy();
    });
  };
}
