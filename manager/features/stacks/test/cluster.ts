import { assert, assertPresent } from "../../../../base/assert.ts";
import { getRequestedService } from "../../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { StackDeployRequest, StackDeployResponse } from "../../../../model/stack/api.ts";
import type { CheckResult } from "../../../../model/task/checks.ts";
import {
  isAssigned,
  isDesiredAlive,
  isRunning,
  isTerminal,
  type Task,
  type TaskState,
} from "../../../../model/task/task.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { TestLeader } from "../../../plan/scenario/leader.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { createStackController } from "../io/stack-controller.ts";
import { StackClient, type StackFile } from "./client.ts";

/**
 * Runs the stack controller in virtual time. An image's tag sets the behavior of its containers: `bad` exits,
 * `late` exits after 20 s, `missing` is rejected, `hang` never starts, and `slow` never becomes healthy. Jobs and release commands take 10 s, and
 * the command `false` fails.
 */
export class StackCluster {
  readonly world = new TestLeader();
  readonly admin = new StackClient(this.world);
  /** The image of each release command and job that has started. */
  readonly commands: string[] = [];
  #leader = this.#elect();

  get states(): readonly string[] {
    return (this.world.state.stack("shop")?.revisions ?? []).map(({ state }) => state);
  }

  get runningTasks(): readonly Task[] {
    return [...this.world.state.tasks()].filter(isRunning);
  }

  get runningImages(): readonly string[] {
    return this.runningTasks.map(({ spec }) => spec.ContainerSpec.Image).sort();
  }

  get secretNames(): readonly string[] {
    return [...this.world.state.secrets()].map(({ spec }) => spec.Name);
  }

  getService(key: string): ConfiguredService {
    return getRequestedService(assertPresent(this.world.state.serviceByName(`shop_${key}`), `service ${key}`));
  }

  updateService(key: string, ...options: readonly string[]): void {
    const { id, meta, spec } = this.getService(key);
    const update = { id, version: meta.version, spec: serviceSpec(spec.Name, options, spec) };
    this.world.mustRun({ kind: "updateService", ...update, registryAuthFrom: "spec", rollback: false });
  }

  /** Deploys as the admin, and waits for the result. */
  async deploy(file: StackFile, options: StackDeployRequest = {}): Promise<StackDeployResponse> {
    const response = await this.admin.deploy(file, options);
    await this.finish();
    return response;
  }

  /** Returns the number of seconds until the stack has no revision in progress. */
  async finish(): Promise<number> {
    let seconds = 0;
    for (; this.states.at(-1) === "deploying"; seconds += 1) {
      assert(seconds < 2_000, "the revision must end");
      await this.wait(1);
    }
    return seconds;
  }

  async wait(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left -= 1) {
      do await this.#leader.clock.skip(0);
      while (this.#report());
      await this.#leader.clock.advance(1_000);
      if (this.world.wakeAt <= this.world.now) this.world.turn([]);
    }
    assert(this.#leader.logs.length === 0, JSON.stringify(this.#leader.logs));
  }

  /** Reports the result of a repeated health check of the running task with this image. No result is a pass. */
  reportRecheck(image: string, ready?: CheckResult): void {
    const task = assertPresent(
      this.runningTasks.find(({ spec }) => spec.ContainerSpec.Image === image),
      image,
    );
    const report = { taskId: task.id, state: "running", timestamp: this.world.now, message: "" } as const;
    const details = ready && { checks: { ready }, isMonitored: true };
    this.world.observe({
      kind: "reports",
      nodeId: assertPresent(task.nodeId, "its node"),
      reports: [{ ...report, ...details }],
    });
  }

  changeLeader(outageMs = 0): void {
    this.#leader.stop();
    this.world.now += outageMs;
    this.world.changeLeader();
    this.#leader = this.#elect();
  }

  #elect(): VirtualLeader {
    return new VirtualLeader(this.world, (port) => [createStackController(port)]);
  }

  #report(): boolean {
    const reports = [...this.world.state.tasks()].flatMap((task) => {
      if (task.nodeId !== undefined && this.world.state.node(task.nodeId)?.status.state === "down") return [];
      const state = isAssigned(task) && !isTerminal(task) ? this.#getNextState(task) : task.status.state;
      if (state === task.status.state) return [];
      if (state === "running" && task.desiredState === "complete") this.commands.push(task.spec.ContainerSpec.Image);
      return [
        {
          taskId: task.id,
          state,
          timestamp: this.world.now,
          message: state,
          ...(task.spec.ContainerSpec.Image.endsWith(":slow") && state === "starting" && { containerId: task.id }),
          ...(state === "failed" && { exitCode: 1 }),
        },
      ];
    });
    // Unlike a real leader, `TestLeader` does not split reports that exceed one entry.
    for (const report of reports) {
      const nodeId = this.world.state.task(report.taskId)?.nodeId ?? asId<"node">("m1");
      this.world.observe({ kind: "reports", nodeId, reports: [report] });
    }
    return reports.length > 0;
  }

  #getNextState(task: Task): TaskState {
    const { Image, Args = [] } = task.spec.ContainerSpec;
    const tag = Args.includes("false") ? "bad" : Image.split(":")[1];
    const uptimeMs = this.world.now - (task.status.runningAt ?? this.world.now);
    if (!isDesiredAlive(task)) return "shutdown";
    if (task.desiredState === "ready") return "ready";
    if (tag === "slow") return "starting";
    if (tag === "missing" || tag === "hang") return tag === "hang" ? "starting" : "rejected";
    if ((tag === "bad" && uptimeMs > 0) || (tag === "late" && uptimeMs >= 20_000)) return "failed";
    return task.desiredState === "complete" && uptimeMs >= 10_000 ? "complete" : "running";
  }
}
