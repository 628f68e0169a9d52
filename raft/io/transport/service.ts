import * as grpc from "@grpc/grpc-js";
import type { raft } from "../../proto/gen/raft.js";
import { PeerRemovedError } from "../errors.ts";
import type { IncomingTransfer } from "../snapshot/receiver.ts";
import type { PeerCall, RaftOptions } from "../types.ts";
import { memberRemovedStatusText, metadataKey, notRunningStatusText, raftService } from "./wire.ts";

/** The member operations that the gRPC service depends on. */
export interface Receiver {
  readonly settings: Pick<RaftOptions, "id" | "formerIds" | "authorize"> & Required<Pick<RaftOptions, "log">>;
  /** Aborted when the member stops. */
  readonly stopping: AbortSignal;
  /** Throws if a message is invalid. */
  receive(from: number, batch: raft.Batch.$Shape): void;
  /** Resolves once the snapshot is durable and the core has received it. */
  receiveSnapshot(from: number, incoming: IncomingTransfer): Promise<void>;
  hint(from: number, address: string, format: number): void;
  isRemovedMember(id: number): Promise<boolean>;
}

type DeliverCall = grpc.ServerReadableStream<raft.Batch.$Shape | MalformedMessageError, raft.Done.$Shape>;
type InstallCall = grpc.ServerDuplexStream<raft.SnapshotPart.$Shape, raft.SnapshotProgress.$Properties>;
type Reply = grpc.sendUnaryData<raft.Done.$Shape>;

export interface RaftHandlers extends grpc.UntypedServiceImplementation {
  deliver: (call: DeliverCall, reply: Reply) => void;
  install: (call: InstallCall) => void;
}

/**
 * The server-side service definition. If a message cannot be decoded, the deserializer returns a MalformedMessageError.
 */
export const serverDefinition = {
  ...raftService,
  deliver: { ...raftService.deliver, requestDeserialize: catchDecodeErrors(raftService.deliver.requestDeserialize) },
} as const satisfies grpc.ServiceDefinition;

export function createRaftHandlers(current: () => Receiver | undefined): RaftHandlers {
  return {
    deliver: (call, reply) => {
      const fail = (error: grpc.ServerErrorResponse): void => reply(error, null);
      catchRejection(fail, () => handleDeliverCall(call, reply, authorizeCall(call, current())));
    },
    install: (call) => {
      const fail = (error: grpc.ServerErrorResponse): void => {
        // To send an error status on a bidirectional stream, grpc-js requires emitting the error on the call.
        call.emit("error", error);
      };
      catchRejection(fail, () => handleInstallCall(call, fail, authorizeCall(call, current())));
    },
  };
}

interface AuthorizedCall {
  readonly receiver: Receiver;
  readonly from: number;
}

/**
 * The deserializer returns this error for a message that cannot be decoded. It does not throw the error, because
 * grpc-js would swallow it. The handler throws the error later, so that it can be logged.
 */
class MalformedMessageError extends Error {}

class CallRejectedError extends Error {
  readonly code: grpc.status;

  constructor(code: grpc.status, message: string) {
    super(message);
    this.code = code;
  }
}

/** Accepts a call only if it is addressed to this member and `authorize` allows it. */
function authorizeCall(call: PeerCall, receiver: Receiver | undefined): AuthorizedCall {
  if (receiver === undefined || receiver.stopping.aborted)
    throw new CallRejectedError(grpc.status.UNAVAILABLE, notRunningStatusText);
  const from = Number(call.metadata.get(metadataKey.from)[0]);
  const to = Number(call.metadata.get(metadataKey.to)[0]);
  if (!Number.isSafeInteger(from) || from < 1)
    throw new CallRejectedError(grpc.status.INVALID_ARGUMENT, "the caller's member ID is missing or invalid");
  const { id, formerIds = [], authorize } = receiver.settings;
  // After a new cluster has been forced, respond with "removed" only if the caller belonged to the old cluster. Members
  // that joined later also call the old IDs while they replay the log, and must not receive a removal notice.
  const isFromOldCluster = formerIds.includes(to) && formerIds.includes(from);
  if (to !== id && !isFromOldCluster) {
    throw new CallRejectedError(grpc.status.NOT_FOUND, `wrong member: expected ${to}, but reached ${id}`);
  }
  try {
    authorize?.(call, from);
  } catch (error) {
    if (error instanceof PeerRemovedError)
      throw new CallRejectedError(grpc.status.FAILED_PRECONDITION, memberRemovedStatusText);
    throw new CallRejectedError(grpc.status.PERMISSION_DENIED, getErrorMessage(error));
  }
  if (to !== id) throw new CallRejectedError(grpc.status.FAILED_PRECONDITION, memberRemovedStatusText);
  const format = Number(call.metadata.get(metadataKey.format)[0]) || 1;
  receiver.hint(from, String(call.metadata.get(metadataKey.address)[0] ?? ""), format);
  return { receiver, from };
}

function handleDeliverCall(call: DeliverCall, reply: Reply, { receiver, from }: AuthorizedCall): void {
  const { log } = receiver.settings;
  let closed = false;
  let isCheckingRemoval = false;
  // Send the response headers now. Until the caller receives them, its gRPC library keeps a copy of every outgoing
  // message for a possible retry.
  call.sendMetadata(new grpc.Metadata());
  const cleanUp = (): void => {
    closed = true;
    receiver.stopping.removeEventListener("abort", stop);
  };
  const end = (error: grpc.ServerErrorResponse | null): void => {
    if (closed) return;
    cleanUp();
    reply(error, {});
  };
  const stop = (): void => end(createStatusError(grpc.status.UNAVAILABLE, notRunningStatusText));
  receiver.stopping.addEventListener("abort", stop);
  const handleBatch = (batch: raft.Batch.$Shape | MalformedMessageError): void => {
    if (batch instanceof MalformedMessageError) throw batch;
    receiver.receive(from, batch);
    const isCampaigning = batch.messages?.some((message) => message.preVote || message.vote) ?? false;
    if (!isCampaigning || isCheckingRemoval) return;
    isCheckingRemoval = true;
    receiver.isRemovedMember(from).then(
      (isRemoved) => {
        isCheckingRemoval = false;
        if (isRemoved) end(createStatusError(grpc.status.FAILED_PRECONDITION, memberRemovedStatusText));
      },
      // The check failed because this member is no longer the leader. The new leader will notify the caller if it was
      // removed.
      () => {
        isCheckingRemoval = false;
      },
    );
  };
  call.on("data", (batch: raft.Batch.$Shape | MalformedMessageError) => {
    if (closed) return;
    try {
      handleBatch(batch);
    } catch (error) {
      // The caller runs an incompatible version or is not a Raft member, so the rest of its stream cannot be trusted.
      log("warn", "closing a peer's stream after an invalid message", { from, error: getErrorMessage(error) });
      end(createStatusError(grpc.status.INVALID_ARGUMENT, getErrorMessage(error)));
    }
  });
  call.on("end", () => end(null));
  call.on("cancelled", () => {
    // If the stream was still open, either the connection broke or the peer exceeded the server's message size limit.
    if (!closed) log("info", "a peer's stream was interrupted", { from });
    cleanUp();
  });
  call.on("error", cleanUp);
}

function handleInstallCall(
  call: InstallCall,
  fail: (error: grpc.ServerErrorResponse) => void,
  { receiver, from }: AuthorizedCall,
): void {
  const closed = new AbortController();
  call.on("cancelled", () => closed.abort(new Error("the call was cancelled")));
  let bytes = 0;
  const incoming: IncomingTransfer = {
    // Keep the call open if reading stops early, so that a status can still be sent.
    parts: call.iterator({ destroyOnReturn: false }),
    progress: (received) => {
      bytes = received;
      call.write({ bytes });
    },
    signal: closed.signal,
  };
  receiver.receiveSnapshot(from, incoming).then(
    () => {
      call.write({ bytes, complete: true });
      call.end();
    },
    (error: unknown) => {
      receiver.settings.log("warn", "failed to receive a snapshot", { from, error: getErrorMessage(error) });
      fail(createStatusError(grpc.status.ABORTED, getErrorMessage(error)));
    },
  );
}

function catchRejection(fail: (error: grpc.ServerErrorResponse) => void, run: () => void): void {
  try {
    run();
  } catch (error) {
    if (!(error instanceof CallRejectedError)) throw error;
    fail(createStatusError(error.code, error.message));
  }
}

function createStatusError(code: grpc.status, details: string): grpc.ServerErrorResponse {
  return Object.assign(new Error(details), { code, details });
}

function catchDecodeErrors<Value>(
  deserialize: (bytes: Buffer) => Value,
): (bytes: Buffer) => Value | MalformedMessageError {
  return (bytes) => {
    try {
      return deserialize(bytes);
    } catch (error) {
      return new MalformedMessageError(getErrorMessage(error));
    }
  };
}

function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
