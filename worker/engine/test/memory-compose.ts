import { EngineError } from "../../../base/docker/error.ts";
import type { ComposeContainer, ComposeProject, UnusedComposeVolume } from "../../../model/stack/compose-takeover.ts";
import type { ComposeEngine } from "../engine.ts";

/** The projects of Docker Compose on an in-memory engine. */
export class MemoryComposeEngine implements ComposeEngine {
  projects: readonly ComposeProject[] = [];
  unusedVolumes: readonly UnusedComposeVolume[] = [];
  /** Called before a container starts or stops. It can delay the call, or make it fail. */
  beforeCall: (call: string) => Promise<void> | void = () => undefined;
  readonly blocked = new Set<string>();
  readonly #calls: string[];

  constructor(calls: string[]) {
    this.#calls = calls;
  }

  get containers(): readonly ComposeContainer[] {
    return this.projects.flatMap(({ containers }) => containers);
  }

  /** Like a real engine after a boot, runs the containers that `always` restart, even if they were stopped. */
  reboot(): void {
    for (const { id, name, isRunning: wasRunning, restartPolicy } of this.containers) {
      const isRunning = restartPolicy === "always" || (wasRunning && restartPolicy !== "no");
      this.update(id, { isRunning });
      this.#calls.push(`${isRunning ? "start" : "stop"} ${name}`);
    }
  }

  async listProjects(): Promise<readonly ComposeProject[]> {
    return this.projects;
  }

  async listUnusedVolumes(keys: readonly string[]): Promise<readonly UnusedComposeVolume[]> {
    return this.unusedVolumes.filter(({ key }) => keys.includes(key));
  }

  async setRestartPolicy(containerId: string, restartPolicy: string): Promise<void> {
    this.update(containerId, { restartPolicy });
  }

  stop(containerId: string): Promise<void> {
    return this.#setRunning(containerId, false);
  }

  start(containerId: string): Promise<void> {
    return this.#setRunning(containerId, true);
  }

  async blockStart(containerId: string): Promise<void> {
    if (this.#require(containerId).isRunning) throw new EngineError("absent", "network not found");
    this.blocked.add(containerId);
  }

  async allowStart(containerId: string): Promise<void> {
    this.blocked.delete(containerId);
  }

  async #setRunning(id: string, isRunning: boolean): Promise<void> {
    const container = this.#require(id);
    if (container.isRunning === isRunning) return;
    const call = `${isRunning ? "start" : "stop"} ${container.name}`;
    await this.beforeCall(call);
    if (isRunning && this.blocked.has(id)) throw new EngineError("absent", "network not found");
    this.update(id, { isRunning });
    this.#calls.push(call);
  }

  #require(id: string): ComposeContainer {
    const container = this.containers.find((each) => each.id === id);
    if (container === undefined) throw new EngineError("absent", `No such container: ${id}`);
    return container;
  }

  update(id: string, fields: Partial<ComposeContainer>): void {
    const container = this.#require(id);
    this.projects = this.projects.map((project) => ({
      ...project,
      containers: project.containers.map((each) => (each === container ? { ...each, ...fields } : each)),
    }));
  }
}
