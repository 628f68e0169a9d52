import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Change, View } from "../../../model/cluster/view.ts";
import { type ImageCopy, type ImageStoreQuery, imageStoreTopic } from "../../../model/image/node-protocol.ts";
import { findGarbage } from "../garbage.ts";
import { planPlacements } from "../placement.ts";
import { parseImageStoreReport } from "../report.ts";

/** Sends queries over one session of a node. */
interface SessionClient {
  supports(topic: string): boolean;
  sendQuery(topic: string, body: unknown, signal: AbortSignal): Promise<unknown>;
}

/** The parts of the leader that the image loop uses. */
export interface ImageLoopPort {
  readonly leaderId: NodeId;
  readonly view: () => View;
  readonly clock: Clock;
  readonly log: (message: string, details: Readonly<Record<string, unknown>>) => void;
  /** Resolves when the change is committed and visible in `view`. */
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
  readonly clientOf: (node: NodeId) => SessionClient | undefined;
  /** Aborts when the leader stops. */
  readonly signal: AbortSignal;
}

/**
 * The duration of a long poll. The node checks its files at the start of every poll, so a lost file is also detected
 * within this time.
 */
const longPollMs = 30_000;
/** Limits how often one node's reports can cause a Raft entry. */
const pollDelayMs = 10;
const retryMs = 2_000;
const collectIntervalMs = 60_000;

/**
 * Keeps enough copies of every stored image, and deletes unused images. Runs on the leader, and is idle while the image
 * store is empty. A new leader needs only the cluster state and fresh node reports to continue.
 */
export class ImageLoop {
  readonly #port: ImageLoopPort;
  readonly #pass = new CoalescedJob(() => this.#runPass());
  readonly #reports = new Map<NodeId, ReadonlyMap<string, ImageCopy>>();
  readonly #polledClients = new WeakSet<SessionClient>();
  #targets: ReadonlySet<NodeId> = new Set();
  #isStarted = false;
  #isCollectionDue = false;
  #collectionTimer: NodeJS.Timeout | undefined;

  constructor(port: ImageLoopPort) {
    this.#port = port;
    port.signal.addEventListener("abort", () => clearTimeout(this.#collectionTimer), { once: true });
  }

  /** Call when the leader has applied all entries of previous terms. */
  start(): void {
    this.#isStarted = true;
    this.#wake();
  }

  onCommit(changes: readonly { readonly change: Change }[]): void {
    if (this.#isStoreEmpty()) return;
    if (changes.some(({ change: { table } }) => table === "image" || table === "layerUpload" || table === "node"))
      this.#wake();
  }

  /**
   * Call this after each status report from a node. Watching the stored nodes is not enough. If a node reconnects
   * quickly, it gets a new session while its stored record stays unchanged.
   */
  onObservation(nodeId: NodeId): void {
    if (this.#targets.has(nodeId)) this.#startPoll(nodeId);
  }

  #isStoreEmpty(): boolean {
    const view = this.#port.view();
    for (const _ of view.images()) return false;
    for (const _ of view.layerUploads()) return false;
    return true;
  }

  #wake(): void {
    if (this.#isStarted && !this.#port.signal.aborted && !this.#isStoreEmpty()) void this.#pass.request();
  }

  /** Never rejects. */
  async #runPass(): Promise<void> {
    const { log, signal } = this.#port;
    try {
      await this.#updateBlobPlacement();
      if (this.#isCollectionDue) await this.#collect();
      if (!signal.aborted) this.#collectionTimer ??= setTimeout(() => this.#onCollectionDue(), collectIntervalMs);
    } catch (error) {
      if (!signal.aborted) log("failed to update the image store; retrying", { error: getErrorMessage(error) });
      await wait(retryMs, signal).catch(() => undefined); // Ignore the rejection, which only means that leadership was lost.
      this.#wake();
    }
  }

  #onCollectionDue(): void {
    this.#collectionTimer = undefined;
    this.#isCollectionDue = true;
    this.#wake();
  }

  /**
   * Updates the placement of images if needed. The submitted command recomputes the placement from the latest state, so
   * it cannot overwrite a concurrent push or removal.
   */
  async #updateBlobPlacement(): Promise<void> {
    const { view, leaderId, submit, signal } = this.#port;
    this.#targets = new Set([...view().images()].flatMap(({ targets }) => targets));
    for (const nodeId of this.#targets) this.#startPoll(nodeId);
    const inputs = { leaderId, reports: this.#reports };
    if (planPlacements(view(), inputs).next().done !== true) await submit({ kind: "placeImages", ...inputs }, signal);
  }

  async #collect(): Promise<void> {
    const { view, clock, submit, signal } = this.#port;
    const { images, uploadIds } = findGarbage(view(), clock.now());
    if (images.length + uploadIds.length > 0) await submit({ kind: "collectImages" }, signal);
    this.#isCollectionDue = false;
  }

  #startPoll(nodeId: NodeId): void {
    const client = this.#port.clientOf(nodeId);
    if (client?.supports(imageStoreTopic) !== true || this.#polledClients.has(client)) return;
    this.#polledClients.add(client);
    void this.#poll(nodeId, client);
  }

  /**
   * Polls a node for image reports until the node's session ends, or until the node no longer has to store any image.
   * Never rejects.
   */
  async #poll(nodeId: NodeId, client: SessionClient): Promise<void> {
    const signal = AbortSignal.any([this.#port.signal]);
    const isOpen = (): boolean => !signal.aborted && client.supports(imageStoreTopic);
    let query: ImageStoreQuery = { waitMs: longPollMs };
    let copies: ReadonlyMap<string, ImageCopy> | undefined;
    let lastLoggedError: string | undefined;
    while (isOpen() && this.#targets.has(nodeId) && !this.#isStoreEmpty()) {
      let delayMs = pollDelayMs;
      try {
        const { version, images } = parseImageStoreReport(await client.sendQuery(imageStoreTopic, query, signal));
        copies = new Map(images.map((copy) => [copy.digest, copy]));
        this.#reports.set(nodeId, copies);
        if (version !== query.knownVersion) this.#wake();
        query = { knownVersion: version, waitMs: longPollMs };
      } catch (error) {
        const reason = getErrorMessage(error);
        if (isOpen() && reason !== lastLoggedError)
          this.#port.log("failed to query a node's images", { nodeId, reason });
        lastLoggedError = reason;
        delayMs = retryMs;
      }
      if (isOpen()) await wait(delayMs, signal).catch(() => undefined); // Ignore the rejection, which only means that leadership was lost.
    }
    // Delete the report only if it came from this session. A newer session of the node may already have replaced the
    // report.
    if (this.#reports.get(nodeId) === copies) this.#reports.delete(nodeId);
    this.#polledClients.delete(client);
  }
}
