import { writeFileSync } from "node:fs";
import type { ExpectStatic } from "vitest";
import { tryGetJson } from "../../../../deploy/tools/unix-http.ts";
import { until } from "../../../../deploy/tools/until.ts";
import type { StandbyStatus } from "../../../../model/api/volume-responses.ts";
import { lab } from "../../harness/cluster.ts";
import type { DrillCase } from "./databases.ts";

/** A write that the database has acknowledged. */
interface Ack {
  readonly row: number;
  readonly writer: number;
  readonly sentAt: number;
  readonly at: number;
}

interface ClientState {
  readonly startedAt: number;
  readonly writers: number;
  readonly acks: readonly Ack[];
  readonly lastError: string;
}

export function getJson<Body>(path: string): Promise<Body | undefined> {
  return tryGetJson(lab.host("m1").skeinSocket, path, 30_000) as Promise<Body | undefined>;
}

/** The stack of one database and its client (see client.py). */
export class Drill {
  readonly service: string;
  readonly #database: DrillCase;
  readonly #port: number;
  readonly #expect: ExpectStatic;
  readonly #createdAt = Date.now();
  #clientStartedAt: number | undefined;

  constructor(database: DrillCase, port: number, expect: ExpectStatic) {
    this.service = `${database.name}_db`;
    this.#database = database;
    this.#port = port;
    this.#expect = expect;
  }

  async deploy(directory: string): Promise<void> {
    const { name, image, mounts, healthCheck, backup, url } = this.#database;
    const db = {
      image,
      volumes: [...mounts, "/etc/localtime:/etc/localtime"],
      healthcheck: { test: healthCheck },
      // Five databases share the CPUs and the disk of this host, so a pause can be longer than on a server.
      "x-skein": { standby: { every: "30s", "max-pause": "30s" }, backup: { to: "offsite", ...backup } },
    };
    const client = {
      image: "drill-client",
      command: [url],
      ports: [`${this.#port}:8000`],
      deploy: { placement: { constraints: ["node.role == manager"] } },
    };
    const volumes = Object.fromEntries(
      mounts.filter((mount) => !mount.startsWith("/")).map((mount) => [mount.split(":")[0], {}]),
    );
    writeFileSync(`${directory}/${name}.yml`, JSON.stringify({ services: { db, client }, volumes }));
    await this.run(`stack deploy --resolve-image never -c ${directory}/${name}.yml ${name}`);
  }

  /** Runs a `skein` command, with a time limit because the other drills wait for this drill. Fails after any warning. */
  async run(line: string): Promise<string> {
    const { code, stdout, stderr } = await lab.exec("m1", ["timeout", "5m", "skein", ...line.split(" ")]);
    const output = stdout + stderr;
    console.log(`${Math.round((Date.now() - this.#createdAt) / 1_000)} s: skein ${line}\n${output}`);
    this.#expect(code, `${line}: ${output}`).toBe(0);
    const warnings = output.split("\n").filter((text) => /warning/i.test(text));
    this.#expect.soft(warnings, line).toEqual([]);
    return stdout;
  }

  /** Waits until every thread of the original client process has written another row. */
  async waitForWrites(): Promise<void> {
    const since = Date.now();
    const { startedAt } = await this.#poll(
      "a write of every client thread",
      () => this.#queryClient<ClientState>("/"),
      ({ acks, writers }) =>
        new Set(acks.filter(({ sentAt }) => sentAt > since).map(({ writer }) => writer)).size === writers,
    );
    this.#clientStartedAt ??= startedAt;
    this.#expect(startedAt, "the start time of the client").toBe(this.#clientStartedAt);
  }

  /** Checks that the database has all of the selected writes, or none of them. */
  async expectRows(expected: "present" | "absent", isSelected: (ack: Ack) => boolean): Promise<void> {
    const { acks } = await this.#poll("the client", () => this.#queryClient<ClientState>("/"));
    // A pool reports each of its broken connections once.
    const rows = new Set(await this.#poll("the rows", () => this.#queryClient<readonly number[]>("/rows")));
    const selected = acks.filter(isSelected);
    this.#expect(selected).not.toEqual([]);
    const wrong = selected.filter(({ row }) => rows.has(row) !== (expected === "present"));
    this.#expect.soft(wrong, `rows that should be ${expected}`).toEqual([]);
  }

  waitForStandby(what: string, isReached: (status: StandbyStatus) => boolean): Promise<StandbyStatus> {
    const read = async () =>
      (await getJson<readonly StandbyStatus[]>(`/skein/v1/standbys?service=${this.service}`))?.[0];
    return this.#poll(what, read, isReached);
  }

  async #queryClient<Body>(path: string): Promise<Body | undefined> {
    const url = `http://${lab.host("m1").address}:${this.#port}${path}`;
    const { code, stdout } = await lab.exec("client", ["curl", "-sf", "--noproxy", "*", "--max-time", "180", url]);
    return code === 0 ? (JSON.parse(stdout) as Body) : undefined;
  }

  async #poll<Value>(
    what: string,
    read: () => Promise<Value | undefined>,
    isReached: (value: Value) => boolean = () => true,
  ): Promise<Value> {
    let value: Value | undefined;
    return await until<Value>({ what, timeoutMs: 180_000, everyMs: 1_000 }, async () => {
      value = await read();
      return value !== undefined && isReached(value) && value;
    }).catch((cause: unknown) => {
      throw new Error(`failed to wait for ${what}, after the state ${JSON.stringify(value)?.slice(-800)}`, { cause });
    });
  }
}
