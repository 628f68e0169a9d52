import { randomBytes } from "node:crypto";
import * as grpc from "@grpc/grpc-js";
import protobuf from "protobufjs/minimal.js";
import { toBuffer } from "../io/transport/codec.ts";
import { getServerName, type readCertificate } from "./certificate.ts";

/** raft-ts accepts the same request as etcd: `PutRequest { bytes key = 1; bytes value = 2; }`. */
export const putPath = { raft: "/raft.bench.Bench/Put", etcd: "/etcdserverpb.KV/Put" } as const;

export const putService = {
  put: {
    path: putPath.raft,
    requestStream: false,
    responseStream: false,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: encodeIndex,
    responseDeserialize: identity,
  },
} as const satisfies grpc.ServiceDefinition;

/** Pre-encodes requests for a small set of keys, so that encoding does not slow down the client. */
export function createPutRequests(valueBytes: number): readonly Buffer[] {
  const value = randomBytes(valueBytes);
  return Array.from({ length: 64 }, (_, key) => {
    const name = Buffer.from(`key-${key}`);
    return toBuffer(protobuf.Writer.create().uint32(10).bytes(name).uint32(18).bytes(value).finish());
  });
}

/**
 * Returns the key of an encoded request. The key is the first field, so the request's second byte holds the key's
 * length.
 */
export function getKey(request: Uint8Array): string {
  return toBuffer(request).toString("latin1", 2, 2 + (request[1] ?? 0));
}

/** Creates a client with a dedicated connection, which is opened on the first call. */
export function dial(target: string, { key, certificate }: ReturnType<typeof readCertificate>): grpc.Client {
  const credentials = grpc.credentials.createSsl(certificate, key, certificate);
  return new grpc.Client(target, credentials, {
    "grpc.ssl_target_name_override": getServerName("client"),
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_retries": 0,
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 100,
    "grpc.min_reconnect_backoff_ms": 100,
  });
}

/** Sends one write. Rejects if the write fails or exceeds the deadline. */
export function put(client: grpc.Client, path: string, request: Buffer, deadlineMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + deadlineMs };
    client.makeUnaryRequest(path, identity, identity, request, emptyMetadata, options, (error) => {
      if (error === null) resolve();
      else reject(error);
    });
  });
}

const emptyMetadata = new grpc.Metadata();

function encodeIndex(index: number): Buffer {
  return toBuffer(protobuf.Writer.create().uint32(8).uint64(index).finish());
}

function identity(bytes: Buffer): Buffer {
  return bytes;
}
