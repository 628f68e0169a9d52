import * as grpc from "@grpc/grpc-js";
import { assertPresent } from "../../../base/assert.ts";
import { limits } from "../../../model/shared/limit.ts";
import { type AssignmentItem, getItemKey, type TaskReport } from "../../../model/task/assignment.ts";
import { getSharedBucket } from "../../../model/task/assignment-bucket.ts";
import type { TaskState } from "../../../model/task/task.ts";
import { FragmentReceiver } from "../../../proto/fragments.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { dispatcher } from "../../../proto/rpc.ts";
import { digestSharedBuckets } from "../session/bucket-digests.ts";

type Call = grpc.ServerDuplexStream<skein.v1.WorkerMessage.$Properties, skein.v1.ManagerMessage.$Properties>;
type LogCall = grpc.ServerReadableStream<skein.v1.LogChunk.$Properties, skein.v1.PublishLogResponse.$Properties>;

/**
 * A fake manager that serves real gRPC on loopback. It sends the assignments that a test sets, and records the workers'
 * messages.
 */
export class FakeLeader {
  readonly reports: TaskReport[] = [];
  /** The received log chunks, each with the ID of its log request. */
  readonly chunks: skein.v1.LogChunk.$Properties[] = [];
  sessions = 0;
  heartbeats = 0;
  /** The reasons that workers sent when they closed their sessions. */
  readonly leaveReasons: (string | null | undefined)[] = [];
  /** The assignment buckets that were not sent, because the connecting worker already had them. */
  readonly kept: string[] = [];
  /** The number of sessions that this manager has rejected. */
  rejections = 0;
  /** The heartbeat period for every worker. It is short, so that tests with an unresponsive leader are fast. */
  heartbeatMs = 1_000;
  /** If this leader fails, workers spread their reconnection attempts randomly over this many milliseconds. */
  spreadMs = 0;
  /**
   * If set, this manager acts as a follower: it rejects sessions, and redirects workers to the address in `to` if there
   * is one. If undefined, this manager is the leader.
   */
  redirect: { readonly to?: string } | undefined;
  /** Whether this manager responds to heartbeats. */
  respondsToHeartbeats = true;
  readonly #server = new grpc.Server();
  readonly #calls = new Set<Call>();
  #items: readonly AssignmentItem[] = [];
  #port = 0;

  /** Listens on the given port, or on any free port. */
  async start(port = 0): Promise<this> {
    this.#server.register(
      dispatcher.session.path,
      (call: Call) => this.#session(call),
      ...serializers(dispatcher.session),
      "bidi",
    );
    this.#server.register(
      dispatcher.publishLog.path,
      (call: LogCall, done: grpc.sendUnaryData<skein.v1.PublishLogResponse.$Properties>) => {
        let reading = ""; // Only the first chunk of a call carries the request ID.
        call.on("data", (chunk: skein.v1.LogChunk.$Properties) => {
          reading ||= chunk.id ?? "";
          this.chunks.push({ ...chunk, id: reading });
        });
        call.on("end", () => done(null, {}));
        call.on("error", () => undefined); // Tests disconnect the worker on purpose.
      },
      ...serializers(dispatcher.publishLog),
      "clientStream",
    );
    this.#port = await new Promise<number>((resolve, reject) => {
      const bound = (error: Error | null, got: number): void => (error === null ? resolve(got) : reject(error));
      this.#server.bindAsync(`127.0.0.1:${port}`, grpc.ServerCredentials.createInsecure(), bound);
    });
    return this;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Closes all connections, and stops listening. */
  stop(): void {
    this.#server.forceShutdown();
  }

  /** Replaces all assignments, and sends the complete set to every connected worker. */
  assign(...items: readonly AssignmentItem[]): void {
    this.#items = items;
    for (const call of this.#calls) this.#sendAll(call);
  }

  /** Changes the assignments, and sends only the changes. */
  change(put: readonly AssignmentItem[], drop: readonly string[] = []): void {
    const changed = new Map([...this.#items, ...put].map((item) => [getItemKey(item), item]));
    for (const key of drop) changed.delete(key);
    this.#items = [...changed.values()];
    this.send({ assignments: { complete: false, last: true, put: put.map(assignment), drop: [...drop] } });
  }

  send(message: skein.v1.ManagerMessage.$Properties): void {
    for (const call of this.#calls) call.write(message);
  }

  /** Returns the states reported for the task, in order. */
  statesOf(task: string): readonly TaskState[] {
    return this.reports.filter(({ taskId }) => taskId === task).map(({ state }) => state);
  }

  lastOf(task: string): TaskReport | undefined {
    return this.reports.filter(({ taskId }) => taskId === task).at(-1);
  }

  #session(call: Call): void {
    if (this.redirect !== undefined) {
      this.rejections += 1;
      const metadata = new grpc.Metadata();
      if (this.redirect.to !== undefined) metadata.set("leader-address", this.redirect.to);
      // Emitting an error is the only way to make grpc-js send a status. After destroy(), it sends no status.
      call.emit(
        "error",
        Object.assign(new Error("this manager is not the leader"), { code: grpc.status.FAILED_PRECONDITION, metadata }),
      );
      return;
    }
    this.sessions += 1;
    const fragments = new FragmentReceiver(limits.workerMessageBytesMax);
    call.on("data", (message: skein.v1.WorkerMessage.$Properties) => {
      const bytes = message.fragment == null ? undefined : fragments.add(message.fragment);
      this.#receive(call, bytes === undefined ? message : dispatcher.session.requestDeserialize(bytes));
    });
    for (const event of ["end", "error", "cancelled"]) call.on(event, () => this.#calls.delete(call));
    call.on("end", () => call.end());
  }

  #receive(call: Call, { hello, heartbeat, reports, unable, restarting }: skein.v1.WorkerMessage.$Properties): void {
    if (heartbeat != null) this.heartbeats += 1;
    if (unable != null) this.leaveReasons.push(unable.reason);
    if (restarting != null) this.leaveReasons.push("restarts");
    if (hello?.unable) this.leaveReasons.push(hello.unable);
    if (hello != null) {
      this.#calls.add(call);
      call.write({ welcome: { nodeId: "node1", heartbeatMs: this.heartbeatMs, spreadMs: this.spreadMs } });
      this.#sendAll(call, hello.shelves ?? []);
    } else if (heartbeat != null && this.respondsToHeartbeats)
      call.write({ heartbeat: { heartbeatMs: this.heartbeatMs } });
    else if (reports != null) {
      for (const bytes of reports.reports ?? []) this.reports.push(JSON.parse(Buffer.from(bytes).toString()));
      call.write({ reportsTaken: { sequence: assertPresent(reports.sequence, "a sequence") } });
    }
  }

  #sendAll(call: Call, workerBuckets: readonly skein.v1.Shelf.$Properties[] = []): void {
    const buckets = digestSharedBuckets(new Map(this.#items.map((item) => [getItemKey(item), item])));
    const kept = buckets.flatMap(({ name, digest }) =>
      workerBuckets.some((one) => one.digest === digest) ? [name] : [],
    );
    this.kept.push(...kept);
    const left = this.#items.filter((item) => !kept.includes(getSharedBucket(item) ?? ""));
    // Sends the assignments in two messages, as a real leader does for a large set.
    const half = Math.ceil(left.length / 2);
    const parts = [left.slice(0, half), left.slice(half)];
    for (const [at, items] of parts.entries()) {
      const some = { put: items.map(assignment), drop: [], kept: at === 0 ? kept : [] };
      call.write({ assignments: { complete: true, last: at === 1, ...some } });
    }
  }
}

function assignment(item: AssignmentItem): skein.v1.Assignment.$Properties {
  return { key: getItemKey(item), item: Buffer.from(JSON.stringify(item)) };
}

/** Returns the serializers in the order that Server.register expects. */
function serializers<Request, Response>(rpc: grpc.MethodDefinition<Request, Response>) {
  return [rpc.responseSerialize, rpc.requestDeserialize] as const;
}
