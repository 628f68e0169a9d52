import type * as grpc from "@grpc/grpc-js";
import { describeOlderManager } from "../../../model/node/version.ts";
import { managers } from "../../../proto/rpc.ts";

/**
 * Fails the request of an older leader for a tunnel to this node's engine. That leader adds this node's name, and passes
 * the error to its client. Without a response, the client would wait for a timeout.
 */
export function rejectTunnel(id: string, client: grpc.Client): void {
  const { requestSerialize, responseDeserialize } = managers.tunnel;
  const call = client.makeBidiStreamRequest("/skein.v1.Dispatcher/Tunnel", requestSerialize, responseDeserialize);
  // If the call fails, the leader's own timeout ends the request.
  call.on("error", () => undefined).resume();
  call.end({ id, error: describeOlderManager("the manager") });
}
