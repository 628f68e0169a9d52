import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Task, TaskState } from "../../../model/task/task.ts";
import { sampleNode, sampleTask } from "../../../scheduler/test/sample.ts";
import type { CommittedChange, LogsRequest } from "../../api/backend.ts";
import { restoreState } from "../../store/state.ts";
import type { Session } from "../dispatcher/session.ts";
import { followTickMs, LogFollower } from "./log-follower.ts";
import { LogReader, type LogSource, type RelayPort } from "./log-source.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const startedAt = 100_000;

function taskIn(state: TaskState, id = "t1", createdAt = 0): Task {
  const task = sampleTask(id, { state, node: "w1" });
  return { ...task, meta: { ...task.meta, createdAt }, status: { ...task.status, containerId: "c" } };
}

/** A leader with the node w1, the task t1, and a client that follows its service. */
function setUp(more: Partial<LogsRequest> = {}) {
  const tasks = new Map([["t1", taskIn("running")]]);
  const requests: { readonly tail: string; readonly since: string }[] = [];
  const send = ({ logRequest }: { logRequest?: (typeof requests)[number] }): void => {
    if (logRequest !== undefined) requests.push({ tail: logRequest.tail, since: logRequest.since });
  };
  // The cast is safe because the follower uses only this part of a session.
  const newSession = (): Session => ({ send }) as unknown as Session;
  const node: { session: Session | undefined; exists: boolean } = { session: newSession(), exists: true };
  let notify = (_changes: readonly CommittedChange[]): void => undefined;
  const port: RelayPort = {
    now: () => startedAt,
    view: () =>
      restoreState(
        [
          ...[...tasks.values()].map((row) => ({ table: "task", id: row.id, row }) as const),
          ...(node.exists ? [{ table: "node", id: asId<"node">("w1"), row: sampleNode("w1") } as const] : []),
        ],
        1,
      ),
    sessionOf: () => node.session,
    onCommit: (listener) => {
      notify = listener;
      return () => undefined;
    },
    mint: () => `log${requests.length}`,
  };
  const sources = new Map<string, LogSource>();
  const reader = new LogReader(port, sources);
  const target = { kind: "service", id: taskIn("running").serviceId } as const;
  new LogFollower(
    reader,
    { target, follow: true, stdout: true, stderr: true, tail: "5", since: "", ...more },
    port,
  ).start();
  onTestFinished(() => reader.close());
  const source = (): LogSource => assertPresent([...sources.values()].at(-1), "an open request");
  return {
    requests,
    node,
    sources,
    source,
    reconnect: (): void => {
      node.session = newSession();
      vi.advanceTimersByTime(followTickMs);
    },
    commit: (row: Task): void => {
      tasks.set(row.id, row);
      notify([{ change: { table: "task", id: row.id, row }, at: 0 }]);
    },
    write: (seconds: number, text: string, stream: "stdout" | "stderr" = "stdout"): void =>
      source().onLine({ stream, timestamp: new Date(seconds * 1_000).toISOString(), text: Buffer.from(text) }),
    /** Ends the stream, and returns the log lines, warnings and other records that the client received. */
    received: async (): Promise<string[]> => {
      reader.close();
      const records = (await Array.fromAsync(reader.records)).filter(({ kind }) => kind !== "heartbeat");
      return records.map((record) =>
        "text" in record ? Buffer.from(record.text).toString() : "message" in record ? record.message : record.kind,
      );
    },
  };
}

test("resumes correctly when the stream is interrupted between two lines with the same timestamp", async () => {
  const { write, reconnect, requests, received } = setUp();
  write(90, "a");
  write(95.5, "bc");
  reconnect();
  expect(requests.at(-1)).toEqual({ tail: "all", since: "94.500000000" });
  write(95.5, "b");
  write(95.5, "cd");
  write(95.4, "e", "stderr");
  write(80, "after the clock was set back");
  expect(await received()).toEqual(["a", "bc", "d", "e", "after the clock was set back"]);
});

test("ignores `tail` for a task created after the stream started", () => {
  const { commit, requests } = setUp({ tail: "0" });
  commit(taskIn("running", "t2", startedAt + 1));
  expect(requests.map(({ tail }) => tail)).toEqual(["0", "all"]);
});

test("keeps the `tail` option on a retry if no lines would be lost", async () => {
  const { write, reconnect, requests, received } = setUp();
  reconnect();
  write(99, "before");
  write(101, "after");
  expect(requests.map(({ tail }) => tail)).toEqual(["5", "5"]);
  expect(await received()).toEqual(["before", "after"]);
});

test("requests the log again when a running task's stream ends", async () => {
  const { write, source, received } = setUp();
  write(90, "a");
  source().onEnd({ kind: "complete" });
  vi.advanceTimersByTime(followTickMs);
  write(90, "a");
  write(91, "b");
  expect(await received()).toEqual(["a", "b"]);
});

test("closes a terminated task's log stream only after its last lines are delivered", async () => {
  const { write, source, sources, commit, received } = setUp({ target: { kind: "task", id: asId("t1") } });
  source().onEnd({ kind: "complete" });
  commit(taskIn("failed"));
  write(90, "last");
  source().onEnd({ kind: "complete" });
  write(90, "last");
  source().onEnd({ kind: "complete" });
  expect(sources.size).toBe(0);
  expect(await received()).toEqual(["last", "finished"]);
});

test("warns only once about an unreadable log", async () => {
  const { source, commit, received } = setUp();
  commit(taskIn("failed"));
  for (const _ of [1, 2, 3]) {
    source().onEnd({ kind: "failed", message: "no reader" });
    vi.advanceTimersByTime(4 * followTickMs);
  }
  expect(await received()).toEqual(["failed to read the log of task t1: no reader", "finished"]);
});

test("does not warn about a node that reconnects immediately", async () => {
  const { node, reconnect, received } = setUp();
  node.session = undefined;
  vi.advanceTimersByTime(followTickMs);
  reconnect();
  expect(await received()).toEqual([]);
});

test("stops waiting for a node that is removed", async () => {
  const { node, received } = setUp();
  node.session = undefined;
  node.exists = false;
  vi.advanceTimersByTime(5 * followTickMs);
  expect(await received()).toEqual(["node w1 was removed; its logs are incomplete", "finished"]);
});

test("does not request a finished log again after a leader change", async () => {
  const finished = new Set([asId<"task">("t1"), asId<"task">("gone")]);
  const { requests, received } = setUp({ resume: { startedAt, isReconnect: true, finished, positions: new Map() } });
  expect(requests).toEqual([]);
  expect(await received()).toEqual(["removed"]);
});
