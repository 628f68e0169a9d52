import { execFile } from "node:child_process";
import { assertPresent } from "../../base/assert.ts";
import { docker } from "../../deploy/setup/docker-cli.ts";
import type { ComponentPort } from "../../manager/api/backend.ts";
import { FakeEndpoint } from "../../manager/api/test/fake-endpoint.ts";
import { FakeManager } from "../../manager/api/test/fake-manager.ts";
import type { TestLeader } from "../../manager/plan/scenario/leader.ts";
import { ScenarioRunner } from "../../manager/plan/scenario/runner.ts";
import type { Caller } from "../../model/cluster/access.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { View } from "../../model/cluster/view.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { asId } from "../../model/shared/id.ts";
import type { Outcome } from "./session.ts";

/** The real API on top of an in-memory leader, so that state persists between commands. */
export class Cluster {
  readonly #script = new ScenarioRunner();
  readonly world: TestLeader = this.#script.world;
  /** Whether tasks start as soon as they are created. */
  #autoStartsTasks = true;
  #onChange: () => void = () => undefined;
  readonly queryClients: FakeManager["queryClients"];
  readonly #endpoint: FakeEndpoint;
  #running = 0;
  #waiting: (() => void)[] = [];

  static async start(): Promise<Cluster> {
    return new Cluster(await FakeEndpoint.start());
  }

  private constructor(endpoint: FakeEndpoint) {
    this.#endpoint = endpoint;
    const manager = new PlannerBackedManager(this.world, {
      before: () => this.#waitAtBarrier(),
      after: () => {
        if (this.#autoStartsTasks) this.runTasks();
        else this.#advanceStacks();
        this.#onChange();
      },
    });
    this.queryClients = manager.queryClients;
    endpoint.node.route = () => ({ kind: "leader", manager });
  }

  get host(): string {
    return `unix://${this.#endpoint.socketPath}`;
  }

  callAs(caller: Caller): void {
    this.#endpoint.caller = caller;
  }

  stop(): Promise<void> {
    return this.#endpoint.stop();
  }

  /** Lets the manager report a running proxy. */
  enableProxy(): void {
    this.describeManager({ proxy: {} });
  }

  /** Sets the registry's response for every image. */
  resolveImages(value: object): void {
    this.#endpoint.engine.replyTo = (path) => (path.includes("/distribution/") ? { status: 200, value } : undefined);
  }

  describeManager(fields: Partial<NodeDescription>): void {
    const id = asId<"node">("m1");
    const description = assertPresent(this.world.state.node(id)?.description, "the manager's description");
    this.world.observe({
      kind: "nodeStatus",
      nodeId: id,
      state: "ready",
      message: "",
      description: { ...description, ...fields },
    });
  }

  /** Starts all tasks and finishes all updates. */
  runTasks(): void {
    this.#autoStartsTasks = true;
    do {
      for (const line of ["work", "wait 5000", "work", "wait 55000", "work"]) this.#script.run(line);
    } while (this.#advanceStacks());
  }

  /** Does the work of the stack controller. Returns whether a stack has changed. */
  #advanceStacks(): boolean {
    const { state } = this.world;
    const stacks = [...state.all("stack")];
    for (const { id } of stacks) this.world.mustRun({ kind: "advanceStack", id });
    const hasChanged = stacks.some((stack) => state.stack(stack.id) !== stack);
    if (hasChanged) this.#onChange();
    return hasChanged;
  }

  /** Prevents tasks from starting until `runTasks` is called. */
  pauseTasks(): void {
    this.#autoStartsTasks = false;
  }

  /** Calls the listener after each command that the API or the stack controller submits. */
  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /** Runs one command in the syntax of the planner's scenario files. */
  play(command: string): void {
    this.#script.run(command);
    this.#advanceStacks();
  }

  /** Prevents tasks from starting until `runTasks` is called. Resolves when the named service exists. */
  async pauseUntilServiceExists(service: string): Promise<void> {
    this.pauseTasks();
    while (this.world.state.serviceByName(service) === undefined) {
      await new Promise<void>((resolve) => {
        this.#onChange = resolve;
      });
    }
  }

  /**
   * Runs the commands concurrently. To force a race, each command's write is delayed until all other commands have read
   * the state and are also ready to write.
   */
  async runConcurrently(runs: readonly (() => Promise<Outcome>)[]): Promise<readonly Outcome[]> {
    this.#running = runs.length;
    const runOne = async (run: () => Promise<Outcome>): Promise<Outcome> => {
      const outcome = await run();
      this.#running -= 1;
      this.#release();
      return outcome;
    };
    return Promise.all(runs.map(runOne));
  }

  /** Runs the stock docker CLI. */
  docker(args: readonly string[], directory: string): Promise<Outcome> {
    const env = { DOCKER_HOST: this.host, DOCKER_CONFIG: "/nonexistent", HOME: "/nonexistent" };
    return new Promise((resolve) => {
      const child = execFile(docker, args, { env, cwd: directory }, (_error, stdout, stderr) => {
        resolve({ exitCode: child.exitCode ?? -1, stdout, stderr });
      });
    });
  }

  async #waitAtBarrier(): Promise<void> {
    if (this.#running === 0) return;
    const barrier = new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
    });
    this.#release();
    await barrier;
  }

  #release(): void {
    if (this.#waiting.length < this.#running) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resume of waiting) resume();
  }
}

interface SubmitHooks {
  readonly before: () => Promise<void>;
  readonly after: () => void;
}

class PlannerBackedManager extends FakeManager {
  readonly #world: TestLeader;
  readonly #hooks: SubmitHooks;
  readonly #components = new Map<unknown, unknown>();
  constructor(world: TestLeader, hooks: SubmitHooks) {
    super();
    this.#world = world;
    this.#hooks = hooks;
  }

  override view(): View {
    return this.#world.state;
  }

  override getComponent<Component>(create: (port: ComponentPort) => Component): Component {
    if (!["createPartStore", "createUnrestrictedReader"].includes(create.name)) return super.getComponent(create);
    // These components use no other part of the port.
    const port = { view: () => this.view(), signal: new AbortController().signal } as ComponentPort;
    if (!this.#components.has(create)) this.#components.set(create, create(port));
    return this.#components.get(create) as Component;
  }

  override async submit(command: Command): Promise<CommandResult> {
    await this.#hooks.before();
    const [result] = this.#world.turn([command]).results;
    this.#hooks.after();
    if (result instanceof SkeinError) throw result;
    return result ?? { warnings: [] };
  }
}
