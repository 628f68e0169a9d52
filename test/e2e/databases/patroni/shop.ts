import { type ChildProcess, spawn } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { assertPresent } from "../../../../base/assert.ts";
import type { Lab } from "../../../../deploy/lab/lab.ts";
import { getLabPaths, repositoryRoot } from "../../../../deploy/lab/plan.ts";
import { attempt, run } from "../../../../deploy/tools/command.ts";
import { until } from "../../../../deploy/tools/until.ts";
import { parseWrites, type Write } from "../../../bench/database/writes.ts";
import { prepareMembersImage } from "../../../docs/members-image.ts";
import { prepareShopImages } from "../../../docs/shop-images.ts";

export const servers = ["m1", "m2", "m3"] as const;
const timeoutMs = 300_000;

interface Member {
  readonly name: string;
  readonly role: string;
  readonly state: string;
  readonly lag?: number | string;
}

/**
 * Returns a shell expression for the host's running database container. `docker ps` keeps listing a container that
 * stopped while the disk was full, so only `docker inspect` shows the state.
 */
export function findMember(stack = "shop", docker = "docker"): string {
  const listed = `$(${docker} ps -q -f name=${stack}_db.[0-9])`;
  return `$(${docker} inspect -f '{{if .State.Running}}{{.Id}}{{end}}' ${listed})`;
}

/** The shop with its replicated database on three managers, and a writer on each of them and on the client. */
export class Shop<Servers extends Lab = Lab> {
  readonly lab: Servers;
  /** Every lab host sees this directory. */
  readonly directory: string;
  #httpsWriter: ChildProcess | undefined;

  constructor(lab: Servers) {
    this.lab = lab;
    this.directory = `${getLabPaths(lab.name).stateDirectory}/members`;
  }

  /** Runs a script in the shop's directory. Its `docker` uses the host's engine, and its `skein` uses the cluster. */
  async sh(host: string, script: string): Promise<string> {
    const { engineSocket, skeinSocket } = this.lab.host(host);
    const engine = `unix://${engineSocket}`;
    const setup = `export DOCKER_HOST=${engine} SKEIN_BUILD_HOST=${engine} SKEIN_HOST=unix://${skeinSocket}
      cd ${this.directory}/shop`;
    return (await run(this.lab.wrapCommand(host, ["sh", "-ec", `${setup}\n${script}`]))).stdout.trim();
  }

  /** Creates the cluster, and prepares everything that a deploy needs. */
  async prepare(): Promise<void> {
    const images = `${await prepareShopImages()}\n${await prepareMembersImage()}`;
    await this.lab.up({ managers: 3, workers: 0, agents: true, images: [] });
    cpSync(`${repositoryRoot}/deploy/examples/shop`, `${this.directory}/shop`, { recursive: true });
    for (const name of ["logs", "backups"]) mkdirSync(`${this.directory}/${name}`);
    const variables = "STACK=shop\nSHOP_HOST=shop.test\nSHOP_TLS=internal\nDB_PASSWORD=secret\n";
    writeFileSync(`${this.directory}/shop/.env`, variables);
    writeFileSync(`${this.directory}/shop/writers.yml`, this.#writersFile);
    for (const host of servers) await this.sh(host, `skein node update --label-add skein.ssh=${host} ${host}`);
    await this.sh("m1", `${images}\nskein backup target add --allow-local offsite ${this.directory}/backups`);
  }

  /** A new `version` replaces all members of the database and of etcd. Only m1 has the base images for the build. */
  deploy(version = "1", flags = ""): Promise<string> {
    const files = "-c compose.yml -c compose.members.yml -c writers.yml";
    return this.sh("m1", `VERSION=${version} skein stack deploy --timeout 10m ${flags} ${files} 2>&1`);
  }

  /** The writer verifies the certificate of each new connection. */
  async startHttpsWriter(): Promise<void> {
    const env = { ...process.env, SSL_CERT_FILE: `${this.directory}/ca.pem` };
    await this.sh("m1", `skein ingress ca >${env.SSL_CERT_FILE}`);
    const addresses = servers.map((host) => this.lab.host(host).address);
    const writer = ["python3", `${import.meta.dirname}/writer.py`, this.#getLog("https"), ...addresses];
    const [command = "", ...args] = ["nsenter", `--net=/run/netns/${this.lab.host("client").netns}`, ...writer];
    this.#httpsWriter = spawn(command, args, { stdio: "inherit", env });
  }

  stopHttpsWriter(): void {
    this.#httpsWriter?.kill();
  }

  /** `writer` is "https" or the name of a server. */
  readWrites(writer: string): readonly Write[] {
    return existsSync(this.#getLog(writer)) ? parseWrites(readFileSync(this.#getLog(writer), "utf8")) : [];
  }

  /** Returns the number of acknowledged orders, and those that the database does not have. */
  async findLostOrders(): Promise<{ readonly total: number; readonly lost: readonly string[] }> {
    const items = ["https", ...servers].flatMap((writer) => this.readWrites(writer).map(({ item }) => item));
    const stored = new Set((await this.query(await this.findServer("leader"), "select item from orders")).split("\n"));
    return { total: items.length, lost: items.filter((item) => !stored.has(item)) };
  }

  query(host: string, sql: string, stack = "shop"): Promise<string> {
    return this.sh(host, `docker exec ${findMember(stack)} psql -Atc "${sql}"`);
  }

  /** Returns the server of a member. It asks Patroni, so the result does not depend on Skein's checks. */
  async findServer(role: "leader" | "sync_standby" | "replica", stack = "shop"): Promise<string> {
    const members = await this.#listMembers(stack);
    const name = assertPresent(members?.find((member) => member.role === role)?.name, `a member with the role ${role}`);
    const tasks = await this.sh(
      "m1",
      `skein service ps -f desired-state=running --format '{{.Name}} {{.Node}}' ${stack}_db`,
    );
    return assertPresent(
      new RegExp(`_db\\.${name.slice("db-".length)} (\\S+)`).exec(tasks)?.[1],
      `the task of ${name}`,
    );
  }

  /** Waits until all members replicate and all tasks run, so that no case inherits the recovery of the previous case. */
  async waitUntilComplete(stack = "shop"): Promise<void> {
    await until({ what: "three members that replicate", timeoutMs, everyMs: 1_000 }, async () => {
      const members = (await this.#listMembers(stack)) ?? [];
      const current = members.filter(
        ({ state, lag = 0 }) => /^(running|streaming)$/.test(state) && Number(lag) < 2 ** 20,
      );
      return (
        current
          .map(({ role }) => role)
          .sort()
          .join() === "leader,replica,sync_standby"
      );
    });
    await until({ what: "all tasks to run", timeoutMs, everyMs: 1_000 }, async () => {
      const counts = await this.sh("m1", "skein service ls --format '{{.Replicas}}'").catch(() => "0/1");
      return counts.split("\n").every((count) => /^(\d+)\/\1\b/.test(count));
    });
  }

  async waitForWrites(writers: readonly string[], since: number): Promise<void> {
    await until({ what: `orders from ${writers.join(", ")}`, timeoutMs, everyMs: 500 }, async () =>
      writers.every((writer) => this.readWrites(writer).some(({ at }) => at > since)),
    );
  }

  async #listMembers(stack: string): Promise<readonly Member[] | undefined> {
    const docker = `docker --host unix://${this.lab.host("m1").engineSocket}`;
    const request = `${docker} exec ${findMember(stack, docker)} wget -qO- http://127.0.0.1:8008/cluster`;
    const { code, stdout } = await attempt(["timeout", "10", "sh", "-c", request]);
    return code === 0 ? (JSON.parse(stdout) as { members: readonly Member[] }).members : undefined;
  }

  #getLog(writer: string): string {
    return `${this.directory}/logs/${writer}.log`;
  }

  get #writersFile(): string {
    return `services:
  db: { environment: { VERSION: $VERSION } }
  etcd: { environment: { VERSION: $VERSION } }
  writer:
    build: .
    user: root
    init: true
    command: sh -c 'exec python3 /writer.py /logs/$$NODE.log sql'
    environment: { NODE: "{{.Node.Hostname}}" }
    secrets: [db_password]
    depends_on: [web]
    volumes:
      - { type: bind, source: ${import.meta.dirname}/writer.py, target: /writer.py, read_only: true }
      - { type: bind, source: ${this.directory}/logs, target: /logs }
    deploy: { mode: global }
`;
  }
}
