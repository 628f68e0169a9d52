import * as grpc from "@grpc/grpc-js";
import { getErrorMessage } from "../../base/error.ts";
import { finishDueWaits } from "../../base/io/coalesced-wait.ts";
import { enableWindowScaling } from "../../base/io/http2-window.ts";
import { limits } from "../../base/limit.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import type { TaskReport } from "../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../model/task/assignment-bucket.ts";
import { FragmentReceiver, FragmentSender, fragmentBytes, type Lane } from "../../proto/fragments.ts";
import type { skein } from "../../proto/gen/skein.js";
import { dispatcher } from "../../proto/rpc.ts";
import type { AssignmentPart } from "../assignment-set.ts";
import { partOf } from "./assignment-part.ts";
import { replyTo, type Topics } from "./reply.ts";

/** Receives the leader's messages. */
export interface LeaderListener {
  readonly topics: Topics;
  onWelcome(): void;
  onAssignments(part: AssignmentPart): void;
  onReportsTaken(sequence: number): void;
  onManagers(addresses: readonly string[]): void;
  /** The leader has been silent for so long that another may lead. */
  onDoubt(): void;
  onLogRequest(request: skein.v1.LogRequest.$Properties, client: grpc.Client): void;
  onLogCancel(id: string): void;
  onTunnelRequest(id: string, client: grpc.Client): void;
}

export interface StreamEnd {
  /** "refused": the manager does not lead. "silent": it sent no welcome in time. */
  readonly kind: "refused" | "silent" | "failed";
  /** The manager does not know this node by its certificate. */
  readonly isStranger?: boolean;
  readonly reason: string;
  /** The leader's address, if the manager that refused the session named one. */
  readonly leaderAddress?: string;
}

export interface StreamOptions {
  readonly address: string;
  /** The caller closes it after the stream, or uses it again. */
  readonly client: grpc.Client;
  /** How long to wait for the manager's welcome. */
  readonly patienceMs: number;
  readonly listener: LeaderListener;
}

/** The number of unanswered heartbeats after which the leader is in doubt, and after which it is given up. */
const missed = { doubt: 2, lost: 3 } as const;
type WorkerMessage = skein.v1.WorkerMessage.$Properties;
type ManagerMessage = skein.v1.ManagerMessage.$Properties;

/** Opens a new connection to a manager, with credentials of its own. */
export function leaderClient(address: string, credentials: grpc.ChannelCredentials): grpc.Client {
  enableWindowScaling();
  return new grpc.Client(address, credentials, channelOptions);
}

/** One Session stream to one manager: opened by the constructor, over when `ended` resolves. */
export class LeaderStream {
  readonly ended: Promise<StreamEnd>;
  readonly #client: grpc.Client;
  readonly #call: grpc.ClientDuplexStream<WorkerMessage, ManagerMessage>;
  readonly #listener: LeaderListener;
  readonly #fragments = new FragmentReceiver(limits.grpcMessageBytesMax);
  /** Undefined before the welcome, and with a leader of an older version. */
  #sender: FragmentSender | undefined;
  /** The digests that were too many for the hello. */
  #inventory: readonly AssignmentBucket[] | undefined;
  #welcomed = false;
  #periodMs: number | undefined;
  #missed = 0;
  #spreadMs = 0;
  #beat: NodeJS.Timeout;
  #closed: Pick<StreamEnd, "kind" | "reason"> | undefined;

  constructor({ address, client, patienceMs, listener }: StreamOptions) {
    this.#listener = listener;
    this.#client = client;
    const { path, requestSerialize, responseDeserialize } = dispatcher.session;
    this.#call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#beat = setTimeout(() => this.#end({ kind: "silent", reason: `${address} does not answer` }), patienceMs);
    this.ended = new Promise((resolve) => {
      const end = (how: StreamEnd): void => {
        clearTimeout(this.#beat);
        resolve({ ...how, ...this.#closed });
      };
      this.#call.on("error", (error: grpc.ServiceError) => end(endOf(error)));
      this.#call.on("end", () => end({ kind: "failed", reason: `${address} ended the session` }));
    });
    this.#call.on("data", (message: ManagerMessage) => this.#receive(message));
  }

  /** Whether two heartbeats are unanswered. The leader may still be alive: nothing else speaks against it. */
  get isInDoubt(): boolean {
    return this.#missed >= missed.doubt;
  }

  /**
   * For use after the end: the time over which all workers that lost this leader spread their search. 0 if this worker
   * ended the session.
   */
  get spreadMs(): number {
    return this.#spreadMs;
  }

  /** `shelves` describes the assignments that this node already has, so that the leader need not send them. */
  hello(description: NodeDescription, dataPathAddress: string, shelves: readonly AssignmentBucket[]): void {
    const topics = Object.keys(this.#listener.topics);
    const bytes = shelves.reduce((sum, { name, digest }) => sum + name.length + digest.length, 0);
    const inventoryFollows = bytes > fragmentBytes;
    if (inventoryFollows) this.#inventory = shelves;
    const held = inventoryFollows ? { inventoryFollows } : { shelves: [...shelves] };
    this.#send({ hello: { description: bytesOf(description), dataPathAddress, topics, incremental: true, ...held } });
  }

  /** Sent instead of hello, when this node can run no tasks for now. The leader confirms it with its welcome. */
  helloUnable(reason: string): void {
    this.#send({ hello: { unable: reason } });
  }

  describe(description: NodeDescription): void {
    this.#queue({ describe: { description: bytesOf(description) } });
  }

  report(reports: readonly TaskReport[], sequence: number): void {
    this.#queue({ reports: { reports: reports.map(bytesOf), sequence } });
  }

  close(reason: string): void {
    this.#end({ kind: "failed", reason });
  }

  /** Ends the session with a last message, by default that this node can run no tasks for now. */
  leave(reason: string, lastWord: WorkerMessage = { unable: { reason } }): void {
    if (this.#closed !== undefined) return;
    this.#sender?.flush();
    this.#send(lastWord);
    this.#call.end(); // Not cancelled, which could drop the message. The leader then ends the call.
    this.#hush({ kind: "failed", reason });
    this.#beat = setTimeout(() => this.#call.cancel(), farewellMs);
  }

  #end(how: Pick<StreamEnd, "kind" | "reason">): void {
    if (this.#closed !== undefined) return;
    this.#hush(how);
    this.#call.cancel();
  }

  /** From now on, messages from the leader are ignored. */
  #hush(how: Pick<StreamEnd, "kind" | "reason">): void {
    this.#closed = how;
    this.#spreadMs = 0;
    clearTimeout(this.#beat);
  }

  /** Sends a small message, ahead of the queued messages. */
  #send(message: WorkerMessage, done?: (error?: Error | null) => void): void {
    // Messages after the end are dropped, because the next session sends the current state anyway.
    if (this.#call.writable) this.#call.write(message, done);
  }

  /** Sends a message that may be large. */
  #queue(message: WorkerMessage, lane: Lane = "main"): void {
    if (this.#sender === undefined) this.#send(message);
    else this.#sender.send(dispatcher.session.requestSerialize(message), lane);
  }

  /** Task reports overtake replies, which can take minutes on a slow link. */
  #reply(reply: skein.v1.Reply.$Properties): void {
    const isBusy = (this.#sender?.queuedBytes("background") ?? 0) > limits.workerMessageBytesMax;
    const error = "failed to reply: earlier replies are still waiting for the node's network link";
    if (isBusy) this.#send({ reply: { id: reply.id ?? 0, error } });
    else this.#queue({ reply }, (reply.body?.length ?? 0) > fragmentBytes ? "background" : "main");
  }

  #receive(message: ManagerMessage): void {
    if (this.#closed !== undefined) return;
    this.#missed = 0;
    try {
      if (message.fragment == null) this.#dispatch(message);
      else {
        const bytes = this.#fragments.add(message.fragment);
        if (bytes !== undefined) this.#dispatch(dispatcher.session.responseDeserialize(bytes));
      }
    } catch (error) {
      this.close(`a message from the leader cannot be used: ${getErrorMessage(error)}`);
    }
  }

  #dispatch(message: ManagerMessage): void {
    const { welcome, heartbeat, assignments, reportsTaken, logRequest, logCancel, managers, tunnelRequest } = message;
    if (welcome != null) {
      this.#welcomed = true;
      this.#spreadMs = welcome.spreadMs ?? 0;
      this.#beatEvery(welcome.heartbeatMs ?? 0);
      if (welcome.acceptsFragments) this.#startFragments();
      this.#listener.onWelcome();
    } else if (heartbeat != null) {
      this.#spreadMs = heartbeat.spreadMs ?? 0;
      // The timer keeps running, so that a late response does not delay the next heartbeat.
      if (heartbeat.heartbeatMs !== this.#periodMs) this.#beatEvery(heartbeat.heartbeatMs ?? 0);
    } else if (assignments != null) this.#listener.onAssignments(partOf(assignments));
    else if (reportsTaken != null) this.#listener.onReportsTaken(reportsTaken.sequence ?? 0);
    else if (logRequest != null) this.#listener.onLogRequest(logRequest, this.#client);
    else if (logCancel != null) this.#listener.onLogCancel(logCancel.id ?? "");
    else if (tunnelRequest != null) this.#listener.onTunnelRequest(tunnelRequest.id ?? "", this.#client);
    else if (message.question != null) {
      void replyTo(message.question, this.#listener.topics).then((reply) => this.#reply(reply));
    } else if (managers != null) {
      this.#listener.onManagers((managers.managers ?? []).flatMap(({ address }) => (address ? [address] : [])));
    }
  }

  #startFragments(): void {
    this.#sender = new FragmentSender({ write: (fragment, done) => this.#send({ fragment }, done) });
    if (this.#inventory !== undefined) this.#queue({ inventory: { shelves: [...this.#inventory] } });
    this.#inventory = undefined;
  }

  /** The leader chooses the heartbeat period, and may change it with every answer. */
  #beatEvery(periodMs: number): void {
    if (!this.#welcomed) return;
    this.#periodMs = periodMs;
    clearTimeout(this.#beat);
    this.#beat = setTimeout(() => this.#tick(periodMs), Math.max(periodMs, periodMsMin));
  }

  #tick(periodMs: number): void {
    this.#missed += 1;
    if (this.#missed >= missed.lost) {
      this.close("the leader does not answer any more");
      return;
    }
    this.#send({ heartbeat: {} });
    this.#beatEvery(periodMs);
    if (this.isInDoubt) this.#listener.onDoubt();
    finishDueWaits();
  }
}

const periodMsMin = 50;
/** How long the leader may take to end the call after the last message, before this worker cancels it. */
const farewellMs = 2_000;

/**
 * The certificate of every node is also valid for the name `skein`. That name is checked, because addresses change and
 * identify nobody.
 */
const channelOptions: grpc.ChannelOptions = {
  "grpc.ssl_target_name_override": "skein",
  "grpc.max_receive_message_length": limits.grpcMessageBytesMax,
  "grpc.max_send_message_length": limits.grpcMessageBytesMax,
  "grpc.enable_retries": 0,
  // Even without retries, grpc-js confirms writes of up to a megabyte before it sends them. Heartbeats would wait behind that megabyte.
  "grpc.per_rpc_retry_buffer_size": fragmentBytes / 2,
  // A proxy in the environment is for the internet, and does not reach the managers.
  "grpc.enable_http_proxy": 0,
  // For log and tunnel streams, which outlive the session if the leader's machine vanishes. The session itself has
  // heartbeats.
  "grpc.keepalive_time_ms": 30_000,
  "grpc.keepalive_timeout_ms": 20_000,
  // Skein uses neither the statistics of channelz nor service configs from DNS.
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
  // Other gRPC clients of this process do not share the connection, even to the same manager.
  "grpc.use_local_subchannel_pool": 1,
};

function bytesOf(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function endOf(error: grpc.ServiceError): StreamEnd {
  const reason = error.details || error.message;
  if (error.code === grpc.status.UNAUTHENTICATED) return { kind: "failed", reason, isStranger: true };
  if (error.code !== grpc.status.FAILED_PRECONDITION) return { kind: "failed", reason };
  const [address] = error.metadata.get("leader-address");
  const isKnown = typeof address === "string" && address !== "";
  return { kind: "refused", reason, ...(isKnown && { leaderAddress: address }) };
}
