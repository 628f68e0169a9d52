import { mkdtempSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "vite";
import { FakeEndpoint } from "../../../manager/api/test/fake-endpoint.ts";
import { apply, createState } from "../../../manager/store/state.ts";
import type { Change, Rows, TableName } from "../../../model/cluster/view.ts";
import { type Dashboard, openDashboard } from "../../server/local.ts";

/** Builds the UI into a new directory, which the caller must remove. */
export async function buildUi(): Promise<string> {
  const uiDirectory = mkdtempSync(join(tmpdir(), "skein-pages-"));
  const configFile = fileURLToPath(new URL("../vite.config.ts", import.meta.url));
  // Force production mode, because vitest would select React's larger and slower development build.
  await build({
    configFile,
    configLoader: "native",
    mode: "production",
    define: { "process.env.NODE_ENV": '"production"' },
    oxc: { jsx: { development: false } },
    logLevel: "warn",
    build: { outDir: uiDirectory, emptyOutDir: true },
  });
  return uiDirectory;
}

/** Runs the built UI, the real API and the real state tables in this process, without nodes or engines. */
export class MemoryCluster {
  readonly endpoint: FakeEndpoint;
  readonly rows = createState();
  readonly #uiDirectory: string;
  readonly #dashboards: Dashboard[] = [];
  #index = 0;

  /** `uiDirectory` is the directory returned by `buildUi`. */
  static async start(uiDirectory: string): Promise<MemoryCluster> {
    return new MemoryCluster(await FakeEndpoint.start(), uiDirectory);
  }

  private constructor(endpoint: FakeEndpoint, uiDirectory: string) {
    this.endpoint = endpoint;
    this.#uiDirectory = uiDirectory;
    endpoint.node.rows = this.rows;
    endpoint.manager.view = () => this.rows;
    this.write([...endpoint.manager.tables.cluster.values()].map((row) => put("cluster", row)));
  }

  /** Commits the changes atomically, as a planning cycle does. */
  write(changes: readonly Change[], nowMs = this.endpoint.manager.now()): void {
    const applied = apply(this.rows, { index: ++this.#index, nowMs, changes });
    for (const listener of this.endpoint.node.commitListeners) listener(applied);
  }

  /** Starts a dashboard with a link for one more browser. */
  async open(): Promise<Dashboard> {
    let secrets = 0;
    const dashboard = await openDashboard({
      uiDirectory: this.#uiDirectory,
      api: { connect: () => connect(this.endpoint.socketPath), headers: {} },
      generateSecret: () => `secret${secrets++}`,
    });
    this.#dashboards.push(dashboard);
    return dashboard;
  }

  async stop(): Promise<void> {
    for (const dashboard of this.#dashboards) await dashboard.close();
    await this.endpoint.stop();
  }
}

export function put<Table extends TableName>(table: Table, row: Rows[Table]): Change {
  // The cast is safe, because the signature guarantees that the row belongs to the table.
  return { table, id: row.id, row } as Change;
}
