import * as grpc from "@grpc/grpc-js";
import { getErrorMessage } from "../../../base/error.ts";
import { finishDueWaits } from "../../../base/io/coalesced-wait.ts";
import { enableWindowScaling } from "../../../base/io/http2-window.ts";
import { type Generation, toGeneration } from "../../../model/cluster/generation.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { Topics } from "../../../model/node/query.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../../model/task/assignment-bucket.ts";
import { FragmentReceiver, FragmentSender, fragmentBytes, type Lane } from "../../../proto/fragments.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { dialManager, parseManagerAddress } from "../../../proto/leader-relay.ts";
import { dispatcher } from "../../../proto/rpc.ts";
import type { AssignmentPart } from "../../assignment-set.ts";
import { parseAssignmentPart } from "./assignment-part.ts";
import { rejectTunnel } from "./reject-tunnel.ts";
import { handleLeaderRequest } from "./reply.ts";

/** Receives the leader's messages. */
export interface LeaderListener {
  readonly topics: Topics;
  onWelcome(): void;
  onGeneration(generation: Generation): void;
  onAssignments(part: AssignmentPart): void;
  onReportsCommitted(sequence: number): void;
  onManagers(addresses: readonly string[]): void;
  /** Called when the leader has been unresponsive for so long that another manager may have taken over. */
  onLeaderSuspect(): void;
  /** Called when a suspect leader responds again. */
  onLeaderRecovered(): void;
  onLogRequest(request: skein.v1.LogRequest.$Properties, client: grpc.Client): void;
  onLogCancel(id: string): void;
}

export interface StreamEnd {
  /**
   * "refused" means that the manager is not the leader. "silent" means that the manager did not send its welcome
   * message in time.
   */
  readonly kind: "refused" | "silent" | "failed";
  /** Whether the manager rejected this node's certificate. */
  readonly isCertificateRejected?: boolean;
  readonly isAccessDenied?: boolean;
  readonly reason: string;
  /** The leader's address, if the manager included it when it rejected the session. */
  readonly leaderAddress?: string;
}

export interface StreamOptions {
  readonly address: string;
  /** The caller closes or reuses the client after the stream has ended. */
  readonly client: grpc.Client;
  /** How long to wait for the manager's welcome message. */
  readonly timeoutMs: number;
  readonly listener: LeaderListener;
  /** The newest generation that this node has followed. */
  readonly generation?: Generation | undefined;
}

/**
 * Thresholds for missed heartbeats. After `doubt` missed heartbeats, the worker starts searching for a new leader.
 * After `lost` missed heartbeats, the worker closes the session.
 */
const missedHeartbeatLimits = { doubt: 2, lost: 3 } as const;
type WorkerMessage = skein.v1.WorkerMessage.$Properties;
type ManagerMessage = skein.v1.ManagerMessage.$Properties;

/** Opens a new connection to a manager with the given credentials. */
export function createLeaderClient(address: string, credentials: grpc.ChannelCredentials): grpc.Client {
  enableWindowScaling();
  return dialManager(address, credentials, channelOptions);
}

/**
 * One Session stream to one manager. The constructor opens the stream, and the `ended` promise resolves when the stream
 * closes.
 */
export class LeaderStream {
  readonly ended: Promise<StreamEnd>;
  readonly #client: grpc.Client;
  readonly #call: grpc.ClientDuplexStream<WorkerMessage, ManagerMessage>;
  readonly #listener: LeaderListener;
  readonly #origin: Pick<skein.v1.Hello.$Properties, "relay" | "generation">;
  readonly #fragmentReceiver = new FragmentReceiver(limits.grpcMessageBytesMax);
  /**
   * Sends large messages in fragments. This field is set when the welcome message arrives.
   */
  #sender: FragmentSender | undefined;
  /** The bucket digests that did not fit into the hello message. They are sent after the welcome message. */
  #inventory: readonly AssignmentBucket[] | undefined;
  #hasReceivedWelcome = false;
  #periodMs: number | undefined;
  #missedHeartbeats = 0;
  #spreadMs = 0;
  #timer: NodeJS.Timeout;
  #closed: Pick<StreamEnd, "kind" | "reason"> | undefined;

  constructor({ address, client, timeoutMs, listener, generation }: StreamOptions) {
    this.#listener = listener;
    this.#client = client;
    this.#origin = { relay: parseManagerAddress(address).relay ?? "", ...(generation && { generation }) };
    const { path, requestSerialize, responseDeserialize } = dispatcher.session;
    this.#call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#timer = setTimeout(() => this.#end({ kind: "silent", reason: `${address} did not respond` }), timeoutMs);
    this.ended = new Promise((resolve) => {
      const end = (outcome: StreamEnd): void => {
        clearTimeout(this.#timer);
        resolve({ ...outcome, ...this.#closed });
      };
      this.#call.on("error", (error: grpc.ServiceError) => end(toStreamEnd(error)));
      this.#call.on("end", () => end({ kind: "failed", reason: `${address} closed the session` }));
    });
    this.#call.on("data", (message: ManagerMessage) => this.#receive(message));
  }

  /** True if the leader has missed two heartbeats. The leader may still be alive. */
  get isLeaderSuspect(): boolean {
    return this.#missedHeartbeats >= missedHeartbeatLimits.doubt;
  }

  /**
   * The time window, in milliseconds, over which workers randomly spread their reconnection attempts if this leader
   * fails. Read this value after the stream has ended. The value is 0 if this worker closed the session.
   */
  get spreadMs(): number {
    return this.#spreadMs;
  }

  /**
   * Sends the hello message. `buckets` describes the assignments that this node already has, so that the leader can
   * omit them.
   */
  hello(description: NodeDescription, dataPathAddress: string, buckets: readonly AssignmentBucket[]): void {
    const topics = Object.keys(this.#listener.topics);
    const bytes = buckets.reduce((sum, { name, digest }) => sum + name.length + digest.length, 0);
    const inventoryFollows = bytes > fragmentBytes;
    if (inventoryFollows) this.#inventory = buckets;
    const inventoryFields = inventoryFollows ? { inventoryFollows } : { shelves: [...buckets] };
    this.#send({
      hello: {
        description: encodeJson(description),
        dataPathAddress,
        topics,
        ...this.#origin,
        ...inventoryFields,
      },
    });
  }

  /**
   * Sends a hello message that reports that this node cannot run tasks. The leader acknowledges the report with a
   * welcome message.
   */
  sendNotReadyHello(reason: string): void {
    this.#send({ hello: { unable: reason, ...this.#origin } });
  }

  describe(description: NodeDescription): void {
    this.#queue({ describe: { description: encodeJson(description) } });
  }

  report(reports: readonly TaskReport[], sequence: number): void {
    this.#queue({ reports: { reports: reports.map(encodeJson), sequence } });
  }

  close(reason: string): void {
    this.#end({ kind: "failed", reason });
  }

  /** Closes the session with a final message. By default, the message reports that this node cannot run tasks. */
  leave(reason: string, finalMessage: WorkerMessage = { unable: { reason } }): void {
    if (this.#closed !== undefined) return;
    this.#sender?.flush();
    this.#send(finalMessage);
    this.#call.end(); // Let the leader close the call, because canceling it here could drop the final message.
    this.#markClosed({ kind: "failed", reason });
    this.#timer = setTimeout(() => this.#call.cancel(), closeTimeoutMs);
  }

  #end(outcome: Pick<StreamEnd, "kind" | "reason">): void {
    if (this.#closed !== undefined) return;
    this.#markClosed(outcome);
    this.#call.cancel();
  }

  /** Ignores all further messages from the leader. */
  #markClosed(outcome: Pick<StreamEnd, "kind" | "reason">): void {
    this.#closed = outcome;
    this.#spreadMs = 0;
    clearTimeout(this.#timer);
  }

  /** Sends a small message ahead of the queued messages. */
  #send(message: WorkerMessage, done?: (error?: Error | null) => void): void {
    // Messages are dropped once the stream has closed, because the next session sends the current state anyway.
    if (this.#call.writable) this.#call.write(message, done);
  }

  /** Sends a message that may be large. */
  #queue(message: WorkerMessage, lane: Lane = "main"): void {
    if (this.#sender === undefined) this.#send(message);
    else this.#sender.send(dispatcher.session.requestSerialize(message), lane);
  }

  /** Large replies can take minutes on a slow link, so task reports take priority over them. */
  #reply(reply: skein.v1.Reply.$Properties): void {
    const isBusy = (this.#sender?.queuedBytes("background") ?? 0) > limits.workerMessageBytesMax;
    const error = "failed to reply: earlier replies are still queued on the node's network link";
    if (isBusy) this.#send({ reply: { id: reply.id ?? 0, error } });
    else this.#queue({ reply }, (reply.body?.length ?? 0) > fragmentBytes ? "background" : "main");
  }

  #receive(message: ManagerMessage): void {
    if (this.#closed !== undefined) return;
    if (this.isLeaderSuspect) this.#listener.onLeaderRecovered();
    this.#missedHeartbeats = 0;
    try {
      if (message.fragment == null) this.#dispatch(message);
      else {
        const bytes = this.#fragmentReceiver.add(message.fragment);
        if (bytes !== undefined) this.#dispatch(dispatcher.session.responseDeserialize(bytes));
      }
    } catch (error) {
      this.close(`failed to process a message from the leader: ${getErrorMessage(error)}`);
    }
  }

  #dispatch(message: ManagerMessage): void {
    const { welcome, heartbeat, assignments, reportsTaken, logRequest, logCancel, managers } = message;
    const generation = toGeneration((welcome ?? heartbeat)?.generation);
    if (generation !== undefined) this.#listener.onGeneration(generation);
    if (welcome != null) {
      this.#hasReceivedWelcome = true;
      this.#spreadMs = welcome.spreadMs ?? 0;
      this.#scheduleHeartbeat(welcome.heartbeatMs ?? 0);
      this.#enableFragmentation();
      this.#listener.onWelcome();
    } else if (heartbeat != null) {
      this.#spreadMs = heartbeat.spreadMs ?? 0;
      // Restart the timer only if the heartbeat period has changed, so that a late response does not delay the next
      // heartbeat.
      if (heartbeat.heartbeatMs !== this.#periodMs) this.#scheduleHeartbeat(heartbeat.heartbeatMs ?? 0);
    } else if (assignments != null) this.#listener.onAssignments(parseAssignmentPart(assignments));
    else if (reportsTaken != null) this.#listener.onReportsCommitted(reportsTaken.sequence ?? 0);
    else if (logRequest != null) this.#listener.onLogRequest(logRequest, this.#client);
    else if (logCancel != null) this.#listener.onLogCancel(logCancel.id ?? "");
    else if (message.tunnelRequest != null) rejectTunnel(message.tunnelRequest.id ?? "", this.#client);
    else if (message.question != null) {
      void handleLeaderRequest(message.question, this.#listener.topics).then((reply) => this.#reply(reply));
    } else if (managers != null) {
      this.#listener.onManagers((managers.managers ?? []).flatMap(({ address }) => (address ? [address] : [])));
    }
  }

  #enableFragmentation(): void {
    this.#sender = new FragmentSender({ write: (fragment, done) => this.#send({ fragment }, done) });
    if (this.#inventory !== undefined) this.#queue({ inventory: { shelves: [...this.#inventory] } });
    this.#inventory = undefined;
  }

  /** The leader chooses the heartbeat period, and may change it in every response. */
  #scheduleHeartbeat(periodMs: number): void {
    if (!this.#hasReceivedWelcome) return;
    this.#periodMs = periodMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#tick(periodMs), Math.max(periodMs, minPeriodMs));
  }

  #tick(periodMs: number): void {
    this.#missedHeartbeats += 1;
    if (this.#missedHeartbeats >= missedHeartbeatLimits.lost) {
      this.close("the leader stopped responding");
      return;
    }
    this.#send({ heartbeat: {} });
    this.#scheduleHeartbeat(periodMs);
    if (this.isLeaderSuspect) this.#listener.onLeaderSuspect();
    finishDueWaits();
  }
}

const minPeriodMs = 50;
/** After the final message, the leader has this long to close the call. The worker then cancels the call. */
const closeTimeoutMs = 2_000;

/**
 * TLS verifies the name `skein` instead of the manager's address. Every node certificate includes this name. Addresses
 * are not suitable, because they change and do not identify a node.
 */
const channelOptions: grpc.ChannelOptions = {
  "grpc.ssl_target_name_override": "skein",
  "grpc.max_receive_message_length": limits.grpcMessageBytesMax,
  "grpc.max_send_message_length": limits.grpcMessageBytesMax,
  "grpc.enable_retries": 0,
  // Keep the retry buffer small, so that heartbeats do not queue behind other data. Even with retries disabled, grpc-js
  // otherwise buffers up to 1 MB of writes before sending them.
  "grpc.per_rpc_retry_buffer_size": fragmentBytes / 2,
  // An HTTP proxy in the environment is meant for internet traffic, and cannot reach the managers.
  "grpc.enable_http_proxy": 0,
  // Enable keepalives for log streams. Without keepalives, these streams would stay open after the leader's
  // host disappears. The session stream uses heartbeats instead.
  "grpc.keepalive_time_ms": 30_000,
  "grpc.keepalive_timeout_ms": 20_000,
  // Skein uses neither channelz statistics nor service configs from DNS.
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
  // Do not share the connection with other gRPC clients in this process, even if they connect to the same manager.
  "grpc.use_local_subchannel_pool": 1,
};

function encodeJson(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function toStreamEnd(error: grpc.ServiceError): StreamEnd {
  const reason = error.details || error.message;
  if (error.code === grpc.status.UNAUTHENTICATED) return { kind: "failed", reason, isCertificateRejected: true };
  if (error.code === grpc.status.PERMISSION_DENIED) return { kind: "failed", reason, isAccessDenied: true };
  if (error.code !== grpc.status.FAILED_PRECONDITION) return { kind: "failed", reason };
  const [address] = error.metadata.get("leader-address");
  const hasLeaderAddress = typeof address === "string" && address !== "";
  return { kind: "refused", reason, ...(hasLeaderAddress && { leaderAddress: address }) };
}
