import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { assertPresent } from "../../../base/assert.ts";
import { attempt } from "../../../deploy/tools/command.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { sendRequest, until } from "../../cluster/harness/cluster.ts";
import { previousSkeind } from "../../e2e/upgrade/previous-version.ts";
import type { Json } from "../fixture.ts";

/**
 * The in-process test cluster of a release, with that release's managers, workers and CLI. A container whose arguments
 * are `exit CODE` exits with that code, and every health check passes.
 */
export class OldCluster {
  readonly nodes = new Map<string, Json>();
  readonly directory: string;
  readonly #commit: string;
  readonly #cluster: Json;
  readonly #session: Json;
  readonly #engineApi = new FakeEngine();
  readonly #timer = setInterval(() => this.#runContainers(), 50);

  private constructor(commit: string, cluster: Json, session: Json) {
    this.#commit = commit;
    this.#cluster = cluster;
    this.#session = session;
    this.directory = cluster.directory;
  }

  static async create(commit: string): Promise<OldCluster> {
    const root = dirname(dirname(await previousSkeind(commit)));
    const paths = [`${root}/test/cluster/harness/cluster.ts`, `${root}/daemon/test/world.ts`];
    const harness = await import(assertPresent(paths.find(existsSync), "the release's test cluster"));
    const cluster = new (harness.TestCluster ?? harness.World)((hostname: string, description: object) => ({
      ...description,
      hostname,
    }));
    const old = new OldCluster(commit, cluster, await import(`${root}/cli/test/session.ts`));
    old.#engineApi.networks = [];
    await old.#engineApi.listen(join(old.directory, "m1.sock.engine"));
    return old;
  }

  /** Whether the release is `commit` or a later one. */
  async includes(commit: string): Promise<boolean> {
    return (await attempt(["git", "merge-base", "--is-ancestor", commit, this.#commit])).code === 0;
  }

  async start(name: string): Promise<Json> {
    const node = await this.#cluster.start(name);
    node.engine.volumeRoot = join(this.directory, `${name}-volumes`);
    mkdirSync(node.engine.volumeRoot, { recursive: true });
    node.engine.images.add("busybox:latest");
    this.nodes.set(name, node);
    return node;
  }

  async restartManager(): Promise<void> {
    await this.nodes.get("m1").stop();
    await this.start("m1");
    await until("the leader", async () => this.nodes.get("m1").node.presumedLeader());
  }

  /** The leader's committed state. */
  get state(): Json {
    return this.nodes.get("m1").node.presumedLeader().manager.view();
  }

  send(line: string, body?: unknown, { node = "m1", headers = {} } = {}): ReturnType<typeof sendRequest> {
    const [method, path] = line.split(" ");
    return sendRequest({ socketPath: this.nodes.get(node).socket, method, path, headers }, body);
  }

  /** Like `send`, but returns the body, and throws if the request fails. */
  async call(...request: Parameters<OldCluster["send"]>): Promise<Json> {
    const { status, body } = await this.send(...request);
    if (status >= 300) throw new Error(`${request[0]}: ${JSON.stringify(body)}`);
    return body;
  }

  /** Changes the spec of the object at `path`. */
  async update(path: string, change: (spec: Json) => void): Promise<void> {
    await until(`the update of ${path}`, async () => {
      const { Spec, Version } = await this.call(`GET ${path}`);
      change(Spec);
      const { status, body } = await this.send(`POST ${path}/update?version=${Version.Index}`, Spec);
      if (status >= 300 && !body.message.includes("out of sequence")) throw new Error(`${path}: ${body.message}`);
      return status < 300;
    });
  }

  async skein(line: string, expectedCode = 0): Promise<string> {
    const options = { host: `unix://${this.nodes.get("m1").socket}`, directory: this.directory, now: Date.now };
    const { exitCode, stdout, stderr } = await this.#session.skein(line.split(" "), options);
    if (exitCode !== expectedCode) throw new Error(`skein ${line}: exit code ${exitCode}\n${stdout}${stderr}`);
    return stdout;
  }

  writeFile(name: string, text: string): void {
    mkdirSync(dirname(join(this.directory, name)), { recursive: true });
    writeFileSync(join(this.directory, name), text);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#engineApi.close();
    await this.#cluster.close();
  }

  #runContainers(): void {
    for (const { engine } of this.nodes.values())
      for (const [name, { spec }] of engine.plans) {
        const [command, code] = spec.ContainerSpec.Args ?? [];
        const { state, health } = engine.containers.get(name);
        if (state === "running" && command === "exit") engine.exit(name, Number(code));
        else if (state === "running" && health === "starting") engine.setHealth(name, "healthy");
      }
  }
}
