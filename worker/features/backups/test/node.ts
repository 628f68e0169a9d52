import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { KeyedQueue } from "../../../../base/io/keyed-queue.ts";
import { realClock } from "../../../../base/io/real.ts";
import type { BackupJob, JobReport, Snapshot } from "../../../../model/backup/job.ts";
import type { RepositoryAccess } from "../../../../model/backup/target.ts";
import { asId, type TaskId } from "../../../../model/shared/id.ts";
import type { TaskItem } from "../../../../model/task/assignment.ts";
import type { ContainerPlan } from "../../../engine/plan.ts";
import { MemoryEngine } from "../../../engine/test/memory.ts";
import { VolumeInstaller } from "../../../io/volumes/installer/installer.ts";
import { taskWith } from "../../../test/sample.ts";
import { BackupRunner } from "../runner.ts";
import { createFastRepository } from "./fast-repository.ts";

/** A backup runner with real restic, real volume directories and an in-memory engine. The task "db" mounts the volume "data". */
export class BackupNode {
  readonly directory = mkdtempSync(`${tmpdir()}/skein-backup-`);
  readonly engine = new MemoryEngine();
  readonly pauseQueue = new KeyedQueue();
  readonly taskId: TaskId = asId("db");
  readonly task = taskWith("db", { Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] });
  access: RepositoryAccess = {
    targetUrl: `${this.directory}/target`,
    path: "stacks/shop",
    password: "repository-password",
    credentials: {},
  };
  /** Executables in the `bin` directory take precedence over the host's executables. */
  readonly environment = { PATH: `${this.directory}/bin:${process.env["PATH"]}` };
  containerId = "";
  #stop = new AbortController();
  installer = new VolumeInstaller(this.engine, `${this.directory}/state`, this.#stop.signal);
  #runner = this.#createRunner();
  #jobs = 0;

  static async create(): Promise<BackupNode> {
    const node = new BackupNode();
    mkdirSync(`${node.directory}/bin`);
    createFastRepository(node.repository, node.access.password);
    node.engine.volumeRoot = `${node.directory}/volumes`;
    node.engine.images.add("busybox:latest");
    node.containerId = await node.startContainer("db");
    return node;
  }

  get runner(): BackupRunner {
    return this.#runner;
  }

  get repository(): string {
    return `${this.access.targetUrl}/${this.access.path}`;
  }

  /** Returns a path in a volume. */
  path(volume: string, file = ""): string {
    return `${this.engine.volumeRoot}/${volume}/_data/${file}`;
  }

  async startContainer(name: string): Promise<string> {
    const id = await this.engine.create({ ...toPlan(this.task), name });
    await this.engine.start(id);
    return id;
  }

  /**
   * Runs a shell script before each restic command. The script receives restic's arguments, and `$restic` is the path
   * of the real binary.
   */
  wrapRestic(script: string): void {
    const text = `#!/bin/sh\nrestic=$(PATH='${process.env["PATH"]}' command -v restic)\n${script}\nexec "$restic" "$@"\n`;
    writeFileSync(`${this.directory}/bin/restic`, text, { mode: 0o755 });
  }

  /** Assigns the given job to the node in place of any previous job, and returns the job's ID. */
  assign(job: BackupJob): string {
    this.#jobs += 1;
    const id = `job-${this.#jobs}`;
    this.#runner.update([{ kind: "backupJob", id, runId: "run", job, scratchTask: this.task }]);
    return id;
  }

  async query<Reply>(topic: string, body: object): Promise<Reply> {
    return (await this.#runner.topics[topic]?.({ repository: this.access, ...body })) as Reply;
  }

  poll(id: string, waitMs = 600_000): Promise<JobReport> {
    return this.query("backupJob", { id, waitMs });
  }

  run(job: BackupJob): Promise<JobReport> {
    return this.poll(this.assign(job));
  }

  async list(...tags: readonly string[]): Promise<readonly Snapshot[]> {
    return (await this.query<{ readonly snapshots: readonly Snapshot[] }>("backupList", { tags })).snapshots;
  }

  /** Runs restic directly on the repository. */
  async restic(...args: readonly string[]): Promise<string> {
    const env = { PATH: process.env["PATH"], RESTIC_PASSWORD: this.access.password };
    return (await promisify(execFile)("restic", ["--no-cache", "--no-lock", "-r", this.repository, ...args], { env }))
      .stdout;
  }

  /** Restarts skeind. The new runner has no assignments yet. */
  async restart(): Promise<void> {
    await this.#halt();
    this.#stop = new AbortController();
    this.installer = new VolumeInstaller(this.engine, `${this.directory}/state`, this.#stop.signal);
    await this.installer.load();
    this.#runner = this.#createRunner();
    await this.#runner.recover();
  }

  async close(): Promise<void> {
    await this.#halt();
    rmSync(this.directory, { recursive: true });
  }

  async #halt(): Promise<void> {
    this.#stop.abort(new Error("stopped"));
    await this.#runner.idle();
  }

  #createRunner(): BackupRunner {
    return new BackupRunner({
      readStandbyCopy: () => Promise.reject(new Error("the node has no standby copies")),
      withHistory: () => Promise.reject(new Error("the node has no restore points")),
      engine: this.engine,
      installer: this.installer,
      pauseQueue: this.pauseQueue,
      clock: realClock,
      directory: `${this.directory}/state`,
      secretDirectory: `${this.directory}/secrets`,
      environment: this.environment,
      log: () => undefined,
      signal: this.#stop.signal,
      findContainer: () => (this.engine.containers.get("db")?.state === "running" ? this.containerId : undefined),
      prepareContainer: async (task) => toPlan(task),
      removeTaskFiles: async () => undefined,
    });
  }
}

function toPlan({ id, spec }: TaskItem): ContainerPlan {
  return { name: id, labels: {}, spec, networking: { dns: [], attachments: [] }, files: [] };
}
