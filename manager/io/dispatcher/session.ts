import type * as grpc from "@grpc/grpc-js";
import { type Generation, isReplacedLeader, toGeneration } from "../../../model/cluster/generation.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import { type NodeDescription, type NodeStatus, restartingMessage } from "../../../model/node/node.ts";
import { getSkeinVersion } from "../../../model/node/version.ts";
import {
  parseDataPathAddress,
  parseDescription,
  parseReport,
  sanitizeText,
} from "../../../model/parse/node-message.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import { findVersionProblem } from "../../../model/shared/supported-versions.ts";
import { FragmentReceiver, FragmentSender } from "../../../proto/fragments.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { toServiceError } from "../../../proto/grpc-error.ts";
import { dispatcher } from "../../../proto/rpc.ts";
import type { DesiredAssignments } from "../../assign/assigner.ts";
import type { ManagerAddresses } from "../membership/addresses.ts";
import { AssignmentStream } from "./assignment-stream.ts";
import { NodeQueryClient } from "./node-queries.ts";

export type SessionCall = grpc.ServerDuplexStream<
  ReturnType<typeof dispatcher.session.requestDeserialize>,
  Parameters<typeof dispatcher.session.responseSerialize>[0]
>;
type WorkerMessage = ReturnType<typeof dispatcher.session.requestDeserialize>;
type ManagerMessage = Parameters<typeof dispatcher.session.responseSerialize>[0];

const replacedLeaderReason =
  'this node has followed a recovery that replaced this leader: to undo that recovery, run "skein swarm reconnect" on the node';

/** The parts of the leader that a session uses. */
export interface SessionPort {
  heartbeatMs(): number;
  /**
   * Returns the period over which workers should spread their reconnection attempts if all sessions are lost at once.
   */
  spreadMs(): number;
  /**
   * False while this leader is still applying earlier Raft entries. During that time, the state may lack tasks that a
   * previous leader assigned. Sending assignments would make workers stop those tasks.
   */
  isCaughtUp(): boolean;
  /** Called for every message from a node. The node's next heartbeat is due after `periodMs`. */
  recordHeartbeat(node: NodeId, periodMs: number): void;
  /** Records a status report from the node. Resolves when the resulting changes are committed. */
  observe(observation: Observation): Promise<void>;
  /** Returns undefined if the node is no longer part of the swarm. */
  getAssignments(node: NodeId): DesiredAssignments | undefined;
  /** Returns the managers' addresses. The same array instance is returned until they change. */
  managers(): ManagerAddresses;
  /** See `getClaimedGeneration`. */
  generation?(): Generation | undefined;
}

/**
 * The stream between the leader and a worker. It receives reports and heartbeats and sends assignments, but makes no
 * decisions.
 */
export class Session {
  readonly node: NodeId;
  readonly queryClient = new NodeQueryClient((question) => this.send({ question }));
  readonly #call: SessionCall;
  readonly #port: SessionPort;
  /** Undefined until the worker has reported which assignments it has. */
  #stream: AssignmentStream | undefined;
  readonly #fragments = new FragmentReceiver(limits.workerMessageBytesMax);
  readonly #sender = new FragmentSender({
    write: (fragment, done) => this.send({ fragment }, done),
    onIdle: () => {
      if (this.#needsUpdate) this.update();
    },
  });
  /** True if the worker needs another update once the in-flight assignments have been sent. */
  #needsUpdate = false;
  /** The heartbeat period last sent to the worker. */
  #periodMs: number;
  /** Resolves when the changes caused by the worker's last message are committed. */
  #lastCommit: Promise<void> = Promise.resolve();
  /** The address of the follower that relays this session. Empty for a direct connection. */
  #relay = "";
  #versionProblem: string | undefined;
  #isHelloAccepted = false;
  #isBufferFull = false;
  #hasEnded = false;
  #lastSentManagers: ManagerAddresses = [];

  constructor(node: NodeId, call: SessionCall, port: SessionPort, onEnd: (session: Session) => void) {
    this.node = node;
    this.#call = call;
    this.#port = port;
    this.#periodMs = port.heartbeatMs();
    const onClosed = (): void => {
      if (this.#hasEnded) return;
      this.#hasEnded = true;
      this.queryClient.close();
      onEnd(this);
    };
    call.on("data", (message: WorkerMessage) => {
      try {
        this.#receive(message);
      } catch (error) {
        this.end(error);
      }
    });
    call.on("drain", () => {
      this.#isBufferFull = false;
      this.update();
    });
    call.on("end", () => {
      onClosed();
      void this.#lastCommit.then(() => call.end()); // The stream ends only after the worker's last message is committed.
    });
    for (const event of ["cancelled", "error", "close"] as const) call.on(event, onClosed);
  }

  /**
   * True if the node's version is too old or too new. Such a node gets no assignments or requests. Its session stays open, because
   * its tasks would otherwise be replaced while their containers keep running.
   */
  get isUnsupported(): boolean {
    return this.#versionProblem !== undefined;
  }

  /** The node's status while this session is open and the node can run tasks. */
  protected get connectedStatus(): Pick<NodeStatus, "state" | "message"> {
    return { state: "ready", message: this.#relay && `connected to the leader through the manager at ${this.#relay}` };
  }

  /** Sends the worker its changed assignments. Called after every entry that may affect the worker. */
  update(): void {
    const stream = this.#stream;
    if (
      stream === undefined ||
      !this.#isHelloAccepted ||
      this.isUnsupported ||
      this.#isBufferFull ||
      this.#hasEnded ||
      !this.#port.isCaughtUp()
    )
      return;
    this.#needsUpdate = !this.#sender.isIdle;
    if (this.#needsUpdate) return;
    const desired = this.#port.getAssignments(this.node);
    if (desired === undefined) {
      this.end(new SkeinError("FORBIDDEN", { reason: `node ${this.node} is not part of this swarm` }));
      return;
    }
    this.#sendManagers();
    const parts = stream.next(desired);
    this.#needsUpdate = stream.payloadsFollow;
    for (const assignments of parts) this.#sender.send(dispatcher.session.responseSerialize({ assignments }));
  }

  /** Sends a small message ahead of any in-flight assignments. */
  send(message: ManagerMessage, done?: (error?: Error | null) => void): void {
    // Write even if the buffer is full, because this message cannot be recomputed later. Assignment updates can be
    // recomputed, so they wait for the buffer to drain.
    if (!this.#hasEnded && !this.#call.write(message, done)) this.#isBufferFull = true;
  }

  /** Ends the stream with this error as its status, so that the worker connects to another manager or leaves the swarm. */
  end(error: unknown): void {
    if (this.#hasEnded) return;
    // Emit "error" instead of calling destroy(), because grpc-js sends the status only for an "error" event.
    this.#call.emit("error", toServiceError(error));
  }

  #receive(message: WorkerMessage): void {
    if (this.#hasEnded) return;
    const bytes = message.fragment == null ? undefined : this.#fragments.add(message.fragment);
    if (bytes !== undefined) this.#dispatch(dispatcher.session.requestDeserialize(bytes));
    else this.#dispatch(message);
  }

  #dispatch(message: skein.v1.WorkerMessage.$Properties): void {
    const { hello, heartbeat, describe, reports, unable, restarting, reply, inventory, fragment } = message;
    // This precedes the heartbeat, because the node must not count as a member that is up.
    if (hello != null && isReplacedLeader(this.#port.generation?.(), toGeneration(hello.generation))) {
      this.end(new SkeinError("UNAVAILABLE", { reason: replacedLeaderReason }));
      return;
    }
    const expectsResponse = hello != null || heartbeat != null;
    if (expectsResponse) this.#periodMs = this.#port.heartbeatMs();
    // Use the heartbeat period that the worker has received or is about to receive. Only responses to hello and
    // heartbeat messages carry a new period.
    this.#port.recordHeartbeat(this.node, restarting != null ? times.restartingHeartbeatMs : this.#periodMs);
    if (hello != null) this.#handleHello(hello);
    else if (!this.#isHelloAccepted)
      this.end(new SkeinError("BAD_REQUEST", { reason: "the first message must be hello" }));
    else if (describe != null) this.#observe(this.#buildNodeStatus({ description: readDescription(describe) }));
    else if (reports != null) this.#handleReports(reports);
    else if (reply != null) this.queryClient.handleReply(reply);
    else if (unable != null) this.#observe(this.#buildDisconnectStatus("down", sanitizeText(unable.reason ?? "")));
    else if (restarting != null) this.#observe(this.#buildDisconnectStatus("unknown", restartingMessage));
    else if (inventory != null) this.#startAssignments(inventory.shelves ?? []);
    else if (fragment == null) this.send({ heartbeat: this.#describeLeader() });
  }

  #describeLeader(): skein.v1.HeartbeatReply.$Properties {
    const generation = this.#port.generation?.();
    return { heartbeatMs: this.#periodMs, spreadMs: this.#port.spreadMs(), ...(generation && { generation }) };
  }

  #handleHello(hello: NonNullable<WorkerMessage["hello"]>): void {
    this.#isHelloAccepted = !hello.unable; // A worker that cannot run tasks disconnects immediately, so it gets no assignments.
    this.#stream = undefined;
    const dataPathAddress = parseDataPathAddress(hello.dataPathAddress ?? "");
    const description = readDescription(hello);
    this.#versionProblem = description && findVersionProblem("this node", getSkeinVersion(description));
    this.#relay = sanitizeText(hello.relay ?? "");
    // A relayed connection comes from the follower's address, so the node keeps its stored address.
    const address = this.#relay === "" ? getAddress(this.#call.getPeer()) : undefined;
    this.#observe(this.#buildNodeStatus({ description, dataPathAddress, address, unable: hello.unable ?? "" }));
    this.send({ welcome: { ...this.#describeLeader(), nodeId: this.node } });
    if (!this.isUnsupported) this.queryClient.open(hello.topics ?? [], description);
    if (!hello.inventoryFollows) this.#startAssignments(hello.shelves ?? []);
  }

  #startAssignments(inventory: readonly skein.v1.Shelf.$Properties[]): void {
    const workerBuckets = inventory.map(({ name, digest }) => ({ name: name ?? "", digest: digest ?? "" }));
    this.#stream = new AssignmentStream(workerBuckets);
    this.update();
  }

  #handleReports(message: NonNullable<WorkerMessage["reports"]>): void {
    const sequence = message.sequence ?? 0;
    const rawReports = message.reports ?? [];
    const { reportsPerMessageMax: max } = limits;
    if (rawReports.length > max) {
      throw new SkeinError("BAD_REQUEST", {
        reason: `${rawReports.length} reports in one message; at most ${max} are allowed`,
      });
    }
    const reports = rawReports.map(parseReport);
    this.#observe({ kind: "reports", nodeId: this.node, reports }, () => this.send({ reportsTaken: { sequence } }));
  }

  #observe(observation: Observation, onCommitted: () => void = () => undefined): void {
    this.#lastCommit = this.#port.observe(observation).then(onCommitted, (error: unknown) => this.end(error));
  }

  /** Builds the status of a node that is about to disconnect. */
  #buildDisconnectStatus(state: "down" | "unknown", message: string): Observation {
    return { kind: "nodeStatus", nodeId: this.node, state, message };
  }

  #buildNodeStatus(report: {
    readonly description?: NodeDescription | undefined;
    readonly dataPathAddress?: string;
    readonly address?: string | undefined;
    readonly unable?: string;
  }): Observation {
    const { description } = report;
    const message = this.#versionProblem;
    const status = message === undefined ? this.connectedStatus : ({ state: "disconnected", message } as const);
    return {
      kind: "nodeStatus",
      nodeId: this.node,
      ...(report.unable ? { state: "down", message: sanitizeText(report.unable) } : status),
      ...(report.address === undefined ? {} : { address: report.address }),
      ...(report.dataPathAddress ? { dataPathAddress: report.dataPathAddress } : {}),
      ...(description === undefined ? {} : { description }),
    };
  }

  #sendManagers(): void {
    const managers = this.#port.managers();
    if (managers === this.#lastSentManagers) return;
    this.#lastSentManagers = managers;
    this.send({ managers: { managers: managers.map(({ nodeId, address }) => ({ nodeId, address })) } });
  }
}

/**
 * The session of a manager that is locked by autolock. The node is not marked as down, so it keeps its tasks. The node
 * is not marked as ready either, so it gets no new tasks.
 */
export class LockedManagerSession extends Session {
  protected override get connectedStatus(): Pick<NodeStatus, "state" | "message"> {
    const message = "this manager is locked: run `docker swarm unlock` on it; its tasks keep running";
    return { state: "disconnected", message };
  }
}

function readDescription({ description }: skein.v1.Describe.$Properties): NodeDescription | undefined {
  return description?.length ? parseDescription(description) : undefined;
}

/** Extracts the IP address from a grpc-js peer string ("address:port"). */
export function getAddress(peer: string): string {
  return peer
    .replace(/:\d+$/, "")
    .replace(/^\[|\]$/g, "")
    .replace(/^::ffff:/, "");
}
