import { assertPresent } from "../../../base/assert.ts";
import { never } from "../../../base/clock.ts";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { Trust } from "../../../manager/io/rpc/trust.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import { type AssignmentItem, type Assignments, getItemKey, type TaskItem } from "../../../model/task/assignment.ts";
import { type EnrollRequest, enroll } from "../../../node/certificates/enroll.ts";
import type { ContainerStatus } from "../../../worker/container.ts";
import { Session } from "../../../worker/io/session/session.ts";
import { getNextStep, type TaskContext } from "../../../worker/step.ts";
import { withDeadline } from "./deadline.ts";
import type { SharedAssignments } from "./shared-assignments.ts";

type Task = Omit<TaskContext, "path" | "container"> & { container?: ContainerStatus; timer?: NodeJS.Timeout };

/**
 * A lightweight worker that the managers cannot distinguish from a real worker. It has a real certificate and session,
 * and runs the real task state machine. Its containers exist only in memory. Each worker stores only its own tasks. All
 * other assignments are stored in a `SharedAssignments` object that many workers share.
 */
export class LightWorker {
  readonly #shared: SharedAssignments;
  readonly #tasks = new Map<string, Task>();
  readonly #ended = new AbortController();
  #items: Assignments = new Map();
  #isAssigned = false;
  #session: Session | undefined;

  constructor(shared: SharedAssignments) {
    this.#shared = shared;
  }

  /** Joins the swarm, and resolves with the node's ID once the leader has sent the assignments. */
  async join(request: Omit<EnrollRequest, "signal" | "description">, description: NodeDescription): Promise<string> {
    const certified = await enroll({ ...request, description, signal: AbortSignal.timeout(joinSeconds * 1000) });
    const trust = new Trust(certified);
    const joined = Promise.withResolvers<void>();
    const session = new Session({
      managers: certified.managers,
      leader: certified.managers[0],
      dataPathAddress: request.dataPathAddress,
      random: realRandom,
      log: () => undefined,
      signal: this.#ended.signal,
      credentials: () => trust.channel(),
      describe: () => Promise.resolve(description),
      assignments: () => this.#items,
      // A worker that has received no assignments yet reports no digests.
      bucketDigests: () => (this.#isAssigned ? this.#shared.bucketDigests : []),
      currentReports: () => [...this.#tasks.values()].flatMap(({ report }) => report ?? []),
      onAssignments: (assignments, complete) => {
        this.#isAssigned = true;
        this.#applyAssignments(assignments, complete);
        joined.resolve();
      },
      onManagers: () => undefined,
      logs: { onLogRequest: () => undefined, onLogCancel: () => undefined },
    });
    this.#session = session;
    session.run().catch(joined.reject);
    await withDeadline(joinSeconds, joined.promise);
    return certified.nodeId;
  }

  #applyAssignments(assignments: Assignments, complete: boolean): void {
    const before = this.#items;
    const items: TaskItem[] = [];
    const rest: AssignmentItem[] = [];
    for (const item of assignments.values()) item.kind === "task" ? items.push(item) : rest.push(item);
    this.#shared.learn(rest, !complete);
    this.#items = new Map(items.map((item) => [getItemKey(item), item]));
    for (const item of items)
      if (before.get(getItemKey(item)) !== item) this.#updateTask(item.id, { item, isUnassigned: false });
    for (const id of this.#tasks.keys())
      if (!this.#items.has(`task/${id}`)) this.#updateTask(id, { isUnassigned: true });
  }

  #updateTask(id: string, changes: Partial<Task>): void {
    const known: Task = this.#tasks.get(id) ?? unstarted;
    clearTimeout(known.timer);
    const task = { ...known, ...changes };
    this.#tasks.set(id, task);
    this.#runNextStep(id, task);
  }

  #runNextStep(id: string, task: Task): void {
    const next = getNextStep({ ...task, path: { ready: true, since: 0 } }, realClock.monotonic());
    const learn = (changes: Partial<Task>): void => this.#updateTask(id, changes);
    const container = (part: Partial<ContainerStatus>): void =>
      learn({ container: { ...getContainer(task), ...part } });
    switch (next.do) {
      case "report": {
        const report = { ...next.report, timestamp: realClock.now() };
        this.#session?.report(report);
        learn({ report });
        break;
      }
      case "note":
        learn({ stop: next.stop });
        break;
      case "pull":
        learn({ imageReady: true });
        break;
      case "create":
        container({ state: "created" });
        break;
      case "start":
        container({ state: "running", pid: 1_000 });
        break;
      case "signal":
        learn({ stop: next.stop, container: { ...getContainer(task), state: "exited", exitCode: 143 } });
        break;
      case "remove":
        delete task.container;
        learn({});
        break;
      case "forget":
        this.#tasks.delete(id);
        break;
      case "wait":
        if (next.until !== never)
          task.timer = setTimeout(() => learn({}), Math.max(0, next.until - realClock.monotonic()));
    }
  }
}

const joinSeconds = 120;

const unstarted: Task = { isUnassigned: false, imageReady: true, containerReady: true, listens: true, reportedAt: 0 };

function getContainer({ container, item }: Task): ContainerStatus {
  return container ?? createContainerStatus(assertPresent(item, "the assignment of a new task"));
}

function createContainerStatus({ id, serviceName, slot }: TaskItem): ContainerStatus {
  return {
    ...{
      id: id.padEnd(64, "0"),
      name: `${serviceName}.${slot}.${id}`,
      labels: {},
      state: "created",
      pid: 0,
      exitCode: 0,
    },
    error: "",
    outOfMemory: false,
    health: "none",
    stopSignal: "SIGTERM",
    tty: false,
  };
}
