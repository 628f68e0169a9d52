import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Instant } from "../../base/clock.ts";
import type { NodeId } from "../../base/id.ts";
import { CoalescedJob } from "../../base/io/coalesced-job.ts";
import { replaceFile } from "../../base/io/replace-file.ts";
import { type AssignmentItem, type Assignments, keyOf, type TaskReport } from "../../model/assignment.ts";
import { withoutSecret } from "../../model/encryption.ts";

/** What a worker must know after a restart and cannot learn from its engine. */
export interface Remembered {
  readonly assignments: Assignments;
  readonly reports: readonly TaskReport[];
  readonly managers: readonly string[];
  /** Ids of the images that were pulled for tasks, and when a task last needed each. */
  readonly images: readonly (readonly [string, Instant])[];
}

interface FileShape {
  readonly version: 1;
  /** The node that wrote the file. After a leave and a new join the id is another one, and the file is ignored. */
  readonly nodeId: NodeId;
  readonly assignments: readonly AssignmentItem[];
  readonly reports: readonly TaskReport[];
  readonly managers: readonly string[];
  readonly images?: Remembered["images"];
}

/**
 * The worker's only state file, which is always replaced as a whole. Secrets are left out: they must never be on a
 * disk.
 */
export class Disk {
  readonly #path: string;
  readonly #directory: string;
  readonly #nodeId: NodeId;
  readonly #writer = new CoalescedJob(() => this.#write());
  #collect: () => Remembered = () => nothing;

  constructor(stateDir: string, nodeId: NodeId) {
    this.#directory = stateDir;
    this.#nodeId = nodeId;
    this.#path = join(stateDir, "worker.json");
  }

  /** Loads the saved state; empty on a new node. */
  async load(): Promise<Remembered> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const text = await readIfThere(this.#path);
    if (text === undefined) return nothing;
    const file = parsed(text);
    if (file === undefined || file.version !== 1 || file.nodeId !== this.#nodeId) return nothing;
    return { images: [], ...file, assignments: new Map(file.assignments.map((item) => [keyOf(item), item])) };
  }

  /** Sets the function that returns the state to save. It is called at the time of each write. */
  source(collect: () => Remembered): void {
    this.#collect = collect;
  }

  /** Resolves when the current state is on the disk. */
  save(): Promise<void> {
    return this.#writer.request();
  }

  async #write(): Promise<void> {
    const { assignments, ...others } = this.#collect();
    const kept = [...assignments.values()]
      .filter((item) => item.kind !== "secret")
      .map((item) => (item.kind === "self" ? withoutSecret(item) : item));
    const file: FileShape = { version: 1, nodeId: this.#nodeId, assignments: kept, ...others };
    await replaceFile(this.#path, JSON.stringify(file));
  }
}

const nothing: Remembered = { assignments: new Map(), reports: [], managers: [], images: [] };

/** Undefined for a damaged file, which is treated like a missing one: the engine and the leader know the rest. */
function parsed(text: string): FileShape | undefined {
  try {
    return JSON.parse(text) as FileShape; // This class wrote it, completely or not at all.
  } catch {
    return undefined;
  }
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}
