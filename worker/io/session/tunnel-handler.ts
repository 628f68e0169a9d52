import { connect } from "node:net";
import { addAbortSignal, pipeline } from "node:stream";
import type * as grpc from "@grpc/grpc-js";
import { Tunnel } from "../../../base/io/tunnel.ts";
import { dispatcher } from "../../../proto/rpc.ts";
import type { LeaderListener } from "./leader-stream.ts";

/** Opens tunnels from managers to this node's engine at the leader's request. */
export class TunnelRequestHandler implements Pick<LeaderListener, "onTunnelRequest"> {
  readonly #engineSocket: string;
  readonly #signal: AbortSignal;

  /** The signal closes all tunnels. */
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
      openTunnel({ id, error: message })?.on("error", () => undefined); // Tunnel errors are ignored, because the leader has either received the error message or is unreachable.
    };
    engine.once("error", reportError);
    engine.once("connect", () => {
      engine.off("error", reportError);
      const tunnel = openTunnel({ id });
      // If one side fails, the pipeline closes the other, and the API client sees the error.
      if (tunnel !== undefined) pipeline(engine, tunnel, engine, () => undefined);
      else engine.destroy();
    });
  };
}
