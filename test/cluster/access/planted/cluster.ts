import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { expect } from "vitest";
import { realClock } from "../../../../base/io/real.ts";
import { version } from "../../../../base/version.ts";
import { type Outcome, type SessionOptions, skein } from "../../../../cli/test/session.ts";
import { type Api, createApi } from "../../../../manager/api/api.ts";
import { FakeEngine } from "../../../../manager/api/test/fake-engine.ts";
import type { AccessRole } from "../../../../model/cluster/access.ts";
import { TestCluster, type TestNode, until } from "../../harness/cluster.ts";
import { startSwarm } from "../../harness/rotation.ts";

/*
 * The tests in this directory check the table "Where a value can appear" of the manual. A secret contains "opal", and
 * every other private value contains "jade".
 */

const compose = `
services:
  db:
    image: busybox:latest
    entrypoint: [sh, -c, "exec db --password jade-entrypoint"]
    command: [--requirepass, jade-argument]
    environment: { TOKEN: jade-variable, KEY: '{{secret "key"}}' }
    secrets: [key]
    configs: [site]
    volumes: [data:/data]
    healthcheck: { test: "probe -a jade-health" }
    deploy: { restart_policy: { delay: 1ms, max_attempts: 1 } }
    x-skein:
      restart: { backoff: "off" }
      backup: { to: local, command: dump jade-dump, restore-command: load jade-load, verify-command: test jade-verify }
      http: { host: db.test, port: 80, tls: "off", request-headers: { Authorization: jade-header } }
secrets: { key: { file: key } }
configs: { site: { file: site, template_driver: golang } }
volumes: { data: {} }
`;
const privateLabels = {
  "skein.ready.command": "check jade-ready",
  "skein.release.command": "migrate jade-release",
};
const printed = "db://u:jade-url@db opal-secret jade-variable jade-argument";
const secretPattern = new RegExp(`opal|${btoa("opal-s")}`);
const valuePattern = new RegExp(`jade|${btoa("jade-c")}`);
/** The application prints every value. A request with `mask=1` is for lines that are quoted elsewhere. */
const logPattern =
  /^(?:service |stack )?logs |^\/\w+\/[^/]+\/logs$|^GET \S*\/(?:service|task|stack)s\/\w+\/logs(?!.*mask=1)/;

/** A cluster with a stack that fails and prints its private values. Records all that one role receives from the API. */
export class PlantedCluster {
  readonly #cluster = new TestCluster();
  readonly directory = this.#cluster.directory;
  readonly socket = join(this.directory, "recorded");
  manager!: TestNode;
  nodeId = "";
  deployOutput = "";
  readonly #role: AccessRole;
  readonly #engine = new FakeEngine();
  readonly #outputs: { source: string; text: string }[] = [];
  readonly #connections = new Set<Socket>();
  readonly #recorder: Server = createServer({ allowHalfOpen: true }, (client) => this.#relay(client));
  #api!: Api;

  constructor(role: AccessRole) {
    this.#role = role;
  }

  async start(): Promise<void> {
    [this.manager] = (await startSwarm(this.#cluster, 1, 0)) as [TestNode];
    [this.nodeId = ""] = await this.listIds("nodes");
    const { node, engineSocket } = this.manager;
    await this.#engine.listen(engineSocket);
    const log = { warn: () => undefined, error: () => undefined };
    this.#api = createApi({ node, engineSocket, version, log, clock: realClock });
    await this.#api.listen(join(this.directory, "role"), () => ({ name: this.#role, role: this.#role }));
    await once(this.#recorder.listen(this.socket), "listening");
    this.manager.engine.images.add("busybox:latest");
    const files = { key: "opal-secret", site: 'jade-config {{secret "key"}}', "compose.yml": compose };
    for (const [name, content] of Object.entries(files)) writeFileSync(join(this.directory, name), content);
    const admin = { host: `unix://${this.manager.socket}` };
    const target = `backup target add --allow-local --skip-check local ${this.directory}/backups`;
    expect(await this.run(target, admin)).toMatchObject({ exitCode: 0 });
    const { stdout, stderr } = await this.run("stack deploy --resolve-image never shop", admin);
    this.deployOutput = stdout + stderr;
    const Spec = { Name: "job", Labels: privateLabels, TaskTemplate: { ContainerSpec: { Image: "busybox:latest" } } };
    expect((await this.manager.request("POST", "/services/create", Spec)).status).toBe(201);
    imitateEngine(this.#engine);
  }

  async stop(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    this.#recorder.close();
    await this.#api.close();
    await this.#engine.close();
    await this.#cluster.close();
  }

  async listIds(kind: "nodes" | "tasks" | "secrets" | "configs"): Promise<readonly string[]> {
    return (await this.manager.request("GET", `/${kind}`)).body.map(({ ID }: { ID: string }) => ID);
  }

  /** Runs a command. In the meantime, each new container with a health check prints the private values, and fails. */
  async run(line: string, options: Partial<SessionOptions> = {}): Promise<Outcome> {
    const outcome = skein(line.split(" "), { host: `unix://${this.socket}`, directory: this.directory, ...options });
    let hasEnded = false;
    const onEnd = (): boolean => (hasEnded = true);
    outcome.then(onEnd, onEnd);
    const { engine } = this.manager;
    await until(`the end of ${line}`, async () => {
      for (const { name, state, health } of engine.containers.values()) {
        if (state !== "running" || health !== "starting") continue;
        engine.print(name, "stderr", `cannot connect: ${printed}`, "2026-01-02T03:04:05.000000000Z");
        engine.setHealth(name, "unhealthy", `probe failed: ${printed}`);
      }
      return hasEnded;
    });
    return await outcome;
  }

  /** Adds a text that the user has seen. `source` is a command line, or the path of a page. */
  record(source: string, text: string): void {
    this.#outputs.push({ source, text });
  }

  /** Checks the responses and the texts since the last call. Values that the role may see prove that the search works. */
  expectNoLeak(): void {
    const outputs = this.#outputs.splice(0);
    const find = (pattern: RegExp, isLog: boolean): readonly string[] =>
      outputs
        .filter(({ source, text }) => logPattern.test(source) === isLog && pattern.test(text))
        .map(({ source }) => source);
    expect(find(secretPattern, false)).toEqual([]);
    expect(find(secretPattern, true)).not.toEqual([]);
    if (this.#role === "view") expect(find(valuePattern, false)).toEqual([]);
    else expect(find(valuePattern, false)).not.toEqual([]);
  }

  #relay(client: Socket): void {
    const server = connect({ path: join(this.directory, "role"), allowHalfOpen: true });
    let output = { source: "", text: "" };
    client.on("data", (part) => {
      const source = /^([A-Z]+ \S+) HTTP\/1\.1\r\n/.exec(part.toString("latin1"))?.[1];
      if (source === undefined) return;
      output = { source, text: "" };
      this.#outputs.push(output);
    });
    server.on("data", (part) => {
      output.text += part.toString("latin1");
    });
    this.#connections.add(client);
    client.on("error", () => undefined).once("close", () => server.destroy());
    server.on("error", () => client.destroy());
    client.pipe(server).pipe(client);
  }
}

/** Responds with the fields in which a real engine shows a container's command lines. */
function imitateEngine(engine: FakeEngine): void {
  const Cmd = ["db", "jade-argument"];
  const Config = { Labels: {}, Cmd, Entrypoint: Cmd, Env: ["TOKEN=jade"], Healthcheck: { Test: ["CMD", ...Cmd] } };
  const listed = [{ Id: "c1", Labels: {}, Command: Cmd.join(" ") }];
  const documents: readonly (readonly [RegExp, unknown])[] = [
    [/\/containers\/json/, listed],
    [/\/system\/df/, { Containers: listed }],
    [/\/top/, { Titles: ["PID", "CMD"], Processes: [["1", Cmd.join(" ")]] }],
    [/\/history/, [{ CreatedBy: "RUN TOKEN=jade make" }]],
    [/\/c1\/json/, { Id: "c1", Args: Cmd, Config, State: { Health: { Log: [{ Output: "jade-output" }] } } }],
  ];
  engine.replyTo = (url) => {
    const [, value] = documents.find(([pattern]) => pattern.test(url)) ?? [];
    return value === undefined ? undefined : { status: 200, value };
  };
  const Action = `exec_start: ${Cmd.join(" ")}`;
  engine.onEvents = (response) => response.end(`${JSON.stringify({ Type: "container", status: Action, Action })}\n`);
}
