import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Instant } from "../../../base/clock.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { Generation } from "../../../model/cluster/generation.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { type Assignments, getItemKey, type TaskReport } from "../../../model/task/assignment.ts";
import { Journal } from "./journal.ts";
import { ProxyFileStore } from "./proxy-files.ts";
import { parseStateFile, type StateFile, toStoredItems } from "./state-file.ts";

/** The part of a worker's state that must be saved across restarts, because it cannot be recovered from the engine. */
export interface SavedState {
  readonly assignments: Assignments;
  readonly reports: readonly TaskReport[];
  readonly managers: readonly string[];
  /** All addresses that a leader has ever listed as managers. Only `managers` decides whether they are dialed. */
  readonly listedManagers?: readonly string[] | undefined;
  /** See `Session.generation`. */
  readonly generation?: Generation | undefined;
  /** The run of the engine in which the worker last checked all containers. See `Engine.identifyRun`. */
  readonly engineRun?: string | undefined;
  /** The IDs of images pulled for tasks, with the time that each was last needed. */
  readonly images: readonly (readonly [string, Instant])[];
}

/**
 * Persists the worker's state. Secrets and the proxy's keys are never written to disk.
 *
 * The state is in worker.journal, and each save appends only the changes. worker.json has the few fields that are needed
 * to find the managers.
 */
export class StateStore {
  readonly #path: string;
  readonly #directory: string;
  readonly #nodeId: NodeId;
  readonly #journal: Journal;
  readonly #proxyFiles: ProxyFileStore | undefined;
  readonly #writer = new CoalescedJob(() => this.#write());
  #collect: () => SavedState = () => emptyState;
  /**
   * The content that this process last wrote to worker.json as a pointer to the journal. Undefined until this process
   * has written the pointer.
   */
  #reference: string | undefined;

  /** `proxyFileDirectory` must be on a memory-backed file system. If it is omitted, the proxy's keys are not stored. */
  constructor(stateDir: string, nodeId: NodeId, proxyFileDirectory?: string) {
    this.#proxyFiles = proxyFileDirectory === undefined ? undefined : new ProxyFileStore(proxyFileDirectory);
    this.#directory = stateDir;
    this.#nodeId = nodeId;
    this.#path = join(stateDir, "worker.json");
    this.#journal = new Journal(join(stateDir, "worker.journal"));
  }

  /** Loads the saved state, which is empty on a new node. */
  async load(): Promise<SavedState> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const text = await ignoreMissingFile(readFile(this.#path, "utf8"));
    if (text === undefined) return emptyState;
    const file = parseStateFile(text);
    if (file?.version !== 1 || file.nodeId !== this.#nodeId) return emptyState;
    const {
      assignments,
      reports,
      images = [],
      proxyItems = [],
    } = file.hasJournal ? fromJournalEntries(await this.#journal.load()) : file;
    const proxyFiles = (proxyItems.length > 0 && (await this.#proxyFiles?.load())) || [];
    const byKey = new Map([...assignments, ...proxyItems, ...proxyFiles].map((item) => [getItemKey(item), item]));
    const { managers, listedManagers, generation, engineRun } = file;
    return {
      assignments: byKey,
      reports,
      images,
      managers,
      ...(listedManagers && { listedManagers }),
      ...(generation && { generation }),
      engineRun,
    };
  }

  /** Sets the function that provides the state to save. The function is called for each write. */
  setSource(collect: () => SavedState): void {
    this.#collect = collect;
  }

  /** Resolves when the current state is on disk. */
  save(): Promise<void> {
    return this.#writer.request();
  }

  /**
   * Saves the worker's state and the proxy's keys. They are on different file systems, so a failure to save one does
   * not prevent saving the other.
   */
  async #write(): Promise<void> {
    const state = this.#collect();
    try {
      await this.#writeToDisk(state);
    } finally {
      await this.#proxyFiles?.save([...state.assignments.values()].filter((item) => item.kind === "proxyFile"));
    }
  }

  async #writeToDisk(saved: SavedState): Promise<void> {
    const { assignments, reports, images, managers, listedManagers, generation, engineRun } = saved;
    const state = { ...toStoredItems(assignments), reports, images };
    const header = { version: 1, nodeId: this.#nodeId, managers, listedManagers, generation, engineRun } as const;
    // Write the journal first. The state in worker.json remains valid until that file is changed to refer to the
    // journal.
    await this.#journal.save(toJournalEntries(state));
    const reference = JSON.stringify({ ...header, assignments: [], reports: [], hasJournal: true } satisfies StateFile);
    if (reference !== this.#reference) await replaceFile(this.#path, reference);
    this.#reference = reference;
  }
}

const emptyState: SavedState = { assignments: new Map(), reports: [], managers: [], images: [] };

type JournalState = Required<Pick<StateFile, "assignments" | "reports" | "images">> & Pick<StateFile, "proxyItems">;

function toJournalEntries({
  assignments,
  reports,
  images,
  proxyItems = [],
}: JournalState): ReadonlyMap<string, unknown> {
  const entries = new Map<string, unknown>();
  for (const item of assignments) entries.set(`item:${getItemKey(item)}`, item);
  for (const item of proxyItems) entries.set(`proxy:${getItemKey(item)}`, item);
  for (const report of reports) entries.set(`report:${report.taskId}`, report);
  for (const image of images) entries.set(`image:${image[0]}`, image);
  return entries;
}

function fromJournalEntries(entries: ReadonlyMap<string, unknown>): JournalState {
  // The cast is safe because toJournalEntries stored values of this type under the prefix.
  const values = <Value>(prefix: string): Value[] =>
    [...entries].filter(([key]) => key.startsWith(prefix)).map(([, value]) => value as Value);
  return {
    assignments: values("item:"),
    reports: values("report:"),
    images: values("image:"),
    proxyItems: values("proxy:"),
  };
}
