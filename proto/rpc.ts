import type { MethodDefinition } from "@grpc/grpc-js";
import { skein } from "./gen/skein.js";

export const v1 = skein.v1;
export type v1 = typeof skein.v1;

/** The common interface of the generated message classes. */
interface Codec<Loose, Strict> {
  encode(message: Loose): { finish(): Uint8Array };
  decode(bytes: Uint8Array): Strict;
}

type RpcKind = "unary" | "clientStream" | "serverStream" | "duplex";

/**
 * A grpc-js method definition, typed by the generated classes. The `Loose` types describe messages to send, and the
 * `Strict` types describe received messages.
 */
export type Rpc<RequestLoose, RequestStrict, ResponseLoose, ResponseStrict> = MethodDefinition<
  RequestLoose,
  ResponseLoose
> & {
  readonly requestDeserialize: (bytes: Buffer) => RequestLoose & RequestStrict;
  readonly responseDeserialize: (bytes: Buffer) => ResponseLoose & ResponseStrict;
};

function rpc<RequestLoose, RequestStrict extends RequestLoose, ResponseLoose, ResponseStrict extends ResponseLoose>(
  kind: RpcKind,
  path: string,
  request: Codec<RequestLoose, RequestStrict>,
  response: Codec<ResponseLoose, ResponseStrict>,
): Rpc<RequestLoose, RequestStrict, ResponseLoose, ResponseStrict> {
  return {
    path,
    requestStream: kind === "clientStream" || kind === "duplex",
    responseStream: kind === "serverStream" || kind === "duplex",
    requestSerialize: (message) => toBuffer(request.encode(message).finish()),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: (message) => toBuffer(response.encode(message).finish()),
    responseDeserialize: (bytes) => response.decode(bytes),
  };
}

function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export const authority = {
  getRoot: rpc("unary", "/skein.v1.Authority/GetRoot", v1.GetRootRequest, v1.GetRootResponse),
  issue: rpc("unary", "/skein.v1.Authority/Issue", v1.IssueRequest, v1.IssueResponse),
  formerKey: rpc("unary", "/skein.v1.Authority/FormerKey", v1.FormerKeyRequest, v1.FormerKeyResponse),
} as const;

export const managers = {
  join: rpc("unary", "/skein.v1.Managers/Join", v1.JoinManagerRequest, v1.JoinManagerResponse),
  leave: rpc("unary", "/skein.v1.Managers/Leave", v1.LeaveManagerRequest, v1.LeaveManagerResponse),
  checkJoin: rpc("unary", "/skein.v1.Managers/CheckJoin", v1.CheckJoinRequest, v1.CheckJoinResponse),
  compareGenerations: rpc("unary", "/skein.v1.Managers/CompareGenerations", v1.GenerationClaim, v1.GenerationClaim),
  ping: rpc("unary", "/skein.v1.Managers/Ping", v1.PingRequest, v1.PingResponse),
  forward: rpc("serverStream", "/skein.v1.Managers/Forward", v1.ForwardRequest, v1.ForwardResponse),
  readPoint: rpc("unary", "/skein.v1.Managers/ReadPoint", v1.ReadPointRequest, v1.ReadPointResponse),
  readPoints: rpc("duplex", "/skein.v1.Managers/ReadPoints", v1.ReadPointRequest, v1.ReadPointResponse),
  tunnel: rpc("duplex", "/skein.v1.Managers/Tunnel", v1.TunnelPart, v1.TunnelPart),
} as const;

export const dispatcher = {
  session: rpc("duplex", "/skein.v1.Dispatcher/Session", v1.WorkerMessage, v1.ManagerMessage),
  publishLog: rpc("clientStream", "/skein.v1.Dispatcher/PublishLog", v1.LogChunk, v1.PublishLogResponse),
  attach: rpc("unary", "/skein.v1.Dispatcher/Attach", v1.AttachRequest, v1.AttachResponse),
  detach: rpc("unary", "/skein.v1.Dispatcher/Detach", v1.DetachRequest, v1.DetachResponse),
  cacheImage: rpc("unary", "/skein.v1.Dispatcher/CacheImage", v1.CacheImageRequest, v1.CacheImageResponse),
} as const;
