import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { until } from "../../../deploy/tools/until.ts";

/** A web server that appends the query string to a list in the database `db`. The image `redis:7` can run it. */
export const webScript = `mkdir -p /www/cgi-bin
printf '#!/bin/sh\\nprintf "Content-Type: text/plain\\r\\n\\r\\n"; timeout 2 redis-cli -h db rpush log $$QUERY_STRING\\n' >/www/cgi-bin/write
chmod +x /www/cgi-bin/write; exec httpd -f -h /www`;

/** Acknowledges a write only when it is on disk. */
export const databaseCommand = "redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always";

/** Writes to `webScript` from the lab's client host. */
export class WriteLoad {
  readonly #writes: { readonly at: number; readonly value: string }[] = [];
  readonly #child: ChildProcessWithoutNullStreams;

  /** `spawnOnClient` starts a command on the client host. */
  constructor(spawnOnClient: (argv: readonly string[]) => ChildProcessWithoutNullStreams, address: string) {
    const script = fileURLToPath(new URL("writer.ts", import.meta.url));
    this.#child = spawnOnClient([process.execPath, script, `http://${address}/cgi-bin/write`]);
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      const [at, value = ""] = line.split(" ");
      this.#writes.push({ at: Number(at), value });
    });
  }

  get acknowledged(): readonly string[] {
    return this.#writes.map(({ value }) => value);
  }

  async awaitWrites(): Promise<void> {
    const since = Date.now();
    await until(
      { what: "acknowledged writes", timeoutMs: 90_000, everyMs: 50 },
      async () => (this.#writes.at(-5)?.at ?? 0) > since,
    );
  }

  /** Returns the longest time without an acknowledged write during `work`, in milliseconds. */
  async measureDowntime(work: () => Promise<unknown>): Promise<number> {
    await this.awaitWrites();
    const first = this.#writes.length - 1;
    await work();
    await this.awaitWrites();
    const times = this.#writes.slice(first).map(({ at }) => at);
    return Math.max(...times.slice(1).map((at, index) => at - (times[index] ?? at)));
  }

  async stop(): Promise<void> {
    this.#child.stdin.end();
    await once(this.#child, "close");
  }
}
