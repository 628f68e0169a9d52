import type * as grpc from "@grpc/grpc-js";
import { raft } from "../../proto/gen/raft.js";
import { toBuffer } from "./codec.ts";
import { NumberReader } from "./number-reader.ts";

/** Defines the two gRPC methods that members call on each other, in the format that grpc-js requires. */
export const raftService = {
  deliver: {
    path: "/raft.Raft/Deliver",
    requestStream: true,
    responseStream: false,
    requestSerialize: (batch: raft.Batch.$Properties): Buffer => toBuffer(raft.Batch.encode(batch).finish()),
    requestDeserialize: (bytes: Buffer): raft.Batch.$Shape => raft.Batch.decode(new NumberReader(bytes)),
    responseSerialize: serializeDone,
    responseDeserialize: deserializeDone,
  },
  install: {
    path: "/raft.Raft/Install",
    requestStream: true,
    responseStream: true,
    requestSerialize: (part: raft.SnapshotPart.$Properties): Buffer =>
      toBuffer(raft.SnapshotPart.encode(part).finish()),
    requestDeserialize: (bytes: Buffer): raft.SnapshotPart.$Shape => raft.SnapshotPart.decode(new NumberReader(bytes)),
    responseSerialize: (progress: raft.SnapshotProgress.$Properties): Buffer =>
      toBuffer(raft.SnapshotProgress.encode(progress).finish()),
    responseDeserialize: (bytes: Buffer): raft.SnapshotProgress.$Shape =>
      raft.SnapshotProgress.decode(new NumberReader(bytes)),
  },
} as const satisfies grpc.ServiceDefinition;

/** The metadata keys of every call: the caller's ID, the target member's ID, and the caller's address and data format. */
export const metadataKey = {
  from: "raft-from",
  to: "raft-to",
  address: "raft-address",
  format: "raft-format",
} as const;

/** This text in a gRPC status notifies a member that it was removed. Peers match the text, so it must not change. */
export const memberRemovedStatusText = "raft: this member was removed from the cluster";

/**
 * A process returns this text in a gRPC status when it is alive but is not running a Raft member. Peers match the text,
 * so it must not change.
 */
export const notRunningStatusText = "raft: no member runs here";

function serializeDone(done: raft.Done.$Shape): Buffer {
  return toBuffer(raft.Done.encode(done).finish());
}

function deserializeDone(bytes: Buffer): raft.Done.$Shape {
  return raft.Done.decode(bytes);
}
