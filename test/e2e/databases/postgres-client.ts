import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { getErrorMessage } from "../../../base/error.ts";
import { engine, eventually, lab, root, splitLines } from "../harness/cluster.ts";

/** Returns the ID of the service's running container on the host. */
export function findContainer(host: string, service: string): Promise<string> {
  const filter = `label=com.docker.swarm.service.name=${service}`;
  return eventually(
    `${service} on ${host}`,
    async () => (await engine(host, "ps", "-q", "--filter", filter)) || undefined,
  );
}

/** Runs `docker exec` in the service's container. The engine rejects that while a refresh has paused the task. */
export async function execInService(host: string, service: string, ...command: readonly string[]): Promise<string> {
  const container = await findContainer(host, service);
  for (;;) {
    try {
      return await engine(host, "exec", container, ...command);
    } catch (error) {
      // If the pause begins between the creation and the start of the exec, the CLI prints only the status code.
      if (!/is paused|a paused (container|state)|has paused|upgrade to tcp, received 409/.test(getErrorMessage(error)))
        throw error;
    }
  }
}

/** Runs SQL in the service's container, once PostgreSQL accepts connections. */
export async function query(host: string, service: string, sql: string): Promise<string> {
  const script = 'until pg_isready -q; do sleep 0.1; done; psql -qAt -v ON_ERROR_STOP=1 -c "$0"';
  return await execInService(host, service, "sh", "-c", script, sql);
}

/** Runs writer.ts on the client host. */
export class PostgresWriter {
  readonly #acks: { readonly id: number; readonly atMs: number }[] = [];
  readonly #child;

  constructor(address: string, port: number, sql = "") {
    const command = [process.execPath, `${root}/test/e2e/databases/writer.ts`, address, `${port}`, sql];
    const [program = "", ...args] = lab.wrapCommand("client", command);
    this.#child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    createInterface(this.#child.stdout).on("line", (line) => {
      const [id = 0, atMs = 0] = line.split(" ").map(Number);
      this.#acks.push({ id, atMs });
    });
  }

  get count(): number {
    return this.#acks.length;
  }

  async waitForWrites(count: number): Promise<void> {
    const goal = this.count + count;
    await eventually(`${count} more transactions`, async () => this.count >= goal);
  }

  /**
   * Returns the longest time between two consecutive transactions. Ignores the transactions before the index `since`.
   */
  longestGapMs(since: number): number {
    const acks = this.#acks.slice(Math.max(0, since - 1));
    return acks.reduce((longest, { atMs }, index) => Math.max(longest, atMs - (acks[index - 1]?.atMs ?? atMs)), 0);
  }

  /** Returns the acknowledged transactions that are missing from the database. Checks the first `count` only. */
  async findLost(host: string, service: string, count = this.count): Promise<readonly number[]> {
    const acknowledged = this.#acks.slice(0, count).map(({ id }) => id);
    const stored = new Set(splitLines(await query(host, service, "select id from acks")).map(Number));
    return acknowledged.filter((id) => !stored.has(id));
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null) return;
    this.#child.stdin.end();
    await once(this.#child, "close");
  }
}
