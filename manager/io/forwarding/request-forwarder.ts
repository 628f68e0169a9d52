import type { Duplex } from "node:stream";
import type * as grpc from "@grpc/grpc-js";
import type { ChannelHeader, ChannelRequest } from "../../../model/node/channel.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { ChannelStream, sendChannelHeader } from "../../../proto/channel-stream.ts";
import type { skein } from "../../../proto/gen/skein.js";
import type { RaftNode } from "../../../raft/io/types.ts";
import type { ForwardedRequest, ForwardedResponse } from "../../api/backend.ts";
import { isRead } from "../../api/forwarding/idempotency.ts";
import { createClient } from "../rpc/calls.ts";
import { connectChannelSocket } from "../rpc/channel-socket.ts";
import type { Trust } from "../rpc/trust.ts";
import { type ForwardResult, forwardOnce } from "./forward.ts";
import { ReadIndexStream } from "./read-indexes.ts";
import type { StatusChanges } from "./status-changes.ts";

interface RequestForwarderOptions {
  readonly raft: Pick<RaftNode, "status">;
  readonly raftId: number;
  readonly trust: Trust;
  readonly statusChanges: StatusChanges;
  /** Aborts when this manager stops. */
  readonly stopped: AbortSignal;
  readonly isLeader: () => boolean;
  readonly handleLocally: (request: ForwardedRequest, signal: AbortSignal) => Promise<ForwardedResponse>;
  /** Returns the error for a request that timed out waiting for a leader. */
  readonly noLeaderError: (signal: AbortSignal) => unknown;
}

/**
 * How long a client request waits for a leader before it fails with NO_LEADER. The time is measured from the moment
 * when the last leader was lost.
 */
export const leaderTimeoutMs = 15_000;
/**
 * How long a write waits for a response from a manager that has just lost leadership. That manager needs this time to
 * find out from the new leader which entries were committed.
 */
const leaderChangeGraceMs = 2_000;

/** Sends a manager's requests to the current leader: forwarded client requests, read index requests and channels. */
export class RequestForwarder {
  readonly #options: RequestForwarderOptions;
  #client:
    | { readonly address: string; readonly channel: grpc.ChannelCredentials; readonly client: grpc.Client }
    | undefined;
  readonly #readIndexes: ReadIndexStream;

  constructor(options: RequestForwarderOptions) {
    this.#options = options;
    this.#readIndexes = new ReadIndexStream(options.stopped);
  }

  /** Requests the read index from the leader. Returns undefined if the request fails. */
  async requestReadIndex(): Promise<skein.v1.ReadPointResponse.$Properties | undefined> {
    const address = this.remoteLeaderAddress();
    const { id: raftId, term } = this.#options.raft.status();
    if (address === undefined) return undefined;
    try {
      return await this.#runWhileLeader(address, 0, (deposed) =>
        this.#readIndexes.request(this.#getClient(address), { raftId, term }, deposed),
      );
    } catch {
      // Ignore the error, so that the reads are forwarded to the leader instead. If the error persists, the forwarded
      // request reports it to the client.
      return undefined;
    }
  }

  /** Returns the leader's address, or undefined if there is no leader or this manager is the leader. */
  remoteLeaderAddress(): string | undefined {
    const { leaderId, leaderAddress } = this.#options.raft.status();
    return leaderId === 0 || leaderId === this.#options.raftId ? undefined : leaderAddress;
  }

  /** Forwards a request to the leader. If the target manager has lost leadership, retries with the next leader. */
  async forward(request: ForwardedRequest, signal: AbortSignal): Promise<ForwardedResponse> {
    const { stopped } = this.#options;
    const deadline = performance.now() + leaderTimeoutMs;
    for (;;) {
      const address = this.remoteLeaderAddress();
      if (address !== undefined) {
        const attempt = await this.#attempt(address, request, signal);
        if (attempt.kind === "answered") return attempt.response;
      } else if (this.#options.isLeader()) {
        const response = await this.#handleLocally(request, signal);
        if (response !== undefined) return response;
      }
      if (signal.aborted || stopped.aborted || performance.now() >= deadline) throw this.#options.noLeaderError(signal);
      await this.#options.statusChanges.next(AbortSignal.any([signal, stopped, AbortSignal.timeout(100)]));
    }
  }

  /** Opens a channel to a node through the remote leader. The stream fails if that manager loses leadership. */
  async openChannel(to: NodeId, { kind, body }: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    const address = this.remoteLeaderAddress();
    if (address === undefined) throw new SkeinError("NO_LEADER", {});
    const socket = connectChannelSocket(address, this.#options.trust.credentials);
    const deposed = new AbortController();
    const unsubscribe = this.#options.statusChanges.subscribe(() => {
      if (this.remoteLeaderAddress() !== address) deposed.abort(new SkeinError("NO_LEADER", {}));
    });
    socket.once("close", unsubscribe);
    const closed = AbortSignal.any([signal, deposed.signal, this.#options.stopped]);
    await sendChannelHeader(socket, { to, kind, body, asManager: true } satisfies ChannelHeader, closed);
    return new ChannelStream(socket, closed);
  }

  close(): void {
    this.#client?.client.close();
  }

  /**
   * Handles the request locally, because this manager has been elected in the meantime. Returns undefined if this
   * manager loses leadership before the request changes anything.
   */
  async #handleLocally(request: ForwardedRequest, signal: AbortSignal): Promise<ForwardedResponse | undefined> {
    try {
      return await this.#options.handleLocally(request, signal);
    } catch (error) {
      if (error instanceof SkeinError && error.code === "NO_LEADER") return undefined;
      throw error;
    }
  }

  /**
   * Forwards a request once. If the target manager loses leadership, a read is abandoned immediately, and a write waits
   * briefly for its outcome.
   */
  #attempt(address: string, request: ForwardedRequest, signal: AbortSignal): Promise<ForwardResult> {
    return this.#runWhileLeader(address, isRead(request) ? 0 : leaderChangeGraceMs, (deposed) =>
      forwardOnce(this.#getClient(address), request, { signal, deposed }),
    );
  }

  /** Runs the callback with a signal that aborts `graceMs` after the manager at this address loses leadership. */
  async #runWhileLeader<Result>(
    address: string,
    graceMs: number,
    call: (deposed: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const deposed = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    const check = (): void => {
      if (this.remoteLeaderAddress() === address) return;
      timer ??= setTimeout(() => deposed.abort(new SkeinError("NO_LEADER", {})), graceMs);
    };
    const unsubscribe = this.#options.statusChanges.subscribe(check);
    try {
      return await call(deposed.signal);
    } finally {
      unsubscribe();
      clearTimeout(timer);
    }
  }

  #getClient(address: string): grpc.Client {
    const channel = this.#options.trust.channel();
    if (this.#client?.address === address && this.#client.channel === channel) return this.#client.client;
    // In-flight calls continue. New calls use the new certificate.
    this.#readIndexes.close();
    this.#client?.client.close();
    this.#client = { address, channel, client: createClient(address, channel) };
    return this.#client.client;
  }
}
