import { getErrorMessage } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeStoreLabel } from "../../../model/cluster/volume.ts";
import type { NodeClient } from "../../../model/node/query.ts";
import { parseInventoryReply } from "../../../model/parse/volume-message.ts";
import { verifyMarks } from "../volume-move/mark-signature.ts";

interface CollectorPort {
  view(): View;
  /** Returns the query client of the node's session. Each session has its own client object. */
  queryClientOf(node: NodeId): NodeClient | undefined;
  submit(command: Command, signal: AbortSignal): Promise<unknown>;
}

interface CollectorOptions {
  readonly log: (message: string, details: Readonly<Record<string, string>>) => void;
  /** Aborts when leadership is lost. */
  readonly signal: AbortSignal;
}

/**
 * The delay before polling a node again after its volumes changed. It limits how often one node's volumes can cause a
 * Raft entry.
 */
const pollDelayMs = 100;
const retryMs = 2_000;
/** How long the first placement of services with volumes waits for the report of a connected node. */
export const reportTimeoutMs = 60_000;

/** Long-polls every connected node for its list of volumes, and stores each reply in the cluster state. */
export class VolumeCollector {
  readonly #port: CollectorPort;
  readonly #polledClients = new WeakSet<NodeClient>();
  /** The volume store that each node has last reported to this leader. */
  readonly #reportedStores = new Map<NodeId, string>();
  /** The nodes whose report is awaited. Aborting the controller ends the wait. */
  readonly #deadlines = new Map<NodeId, AbortController>();
  readonly #options: CollectorOptions;

  constructor(port: CollectorPort, options: CollectorOptions) {
    this.#port = port;
    this.#options = options;
  }

  /**
   * Called when a status report from a node is committed. The first report of a session starts the poll for that
   * session.
   */
  onObservation(observation: Observation): void {
    const { nodeId } = observation;
    const storeId = observation.kind === "nodeStatus" && observation.description?.engineLabels?.[volumeStoreLabel];
    if (storeId && storeId !== this.#reportedStores.get(nodeId) && !this.#deadlines.has(nodeId))
      void this.#awaitReport(nodeId, storeId);
    const client = this.#port.queryClientOf(nodeId);
    if (client?.supports("volumes") !== true || this.#polledClients.has(client)) return;
    this.#polledClients.add(client);
    void this.#poll(nodeId, client);
  }

  /** Lets placement continue without the node's report if the report does not arrive in time. Never rejects. */
  async #awaitReport(nodeId: NodeId, storeId: string): Promise<void> {
    const reported = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, reported.signal]);
    this.#deadlines.set(nodeId, reported);
    try {
      await wait(reportTimeoutMs, signal);
      this.#options.log("a node has not reported its volumes; placing tasks without its report", { nodeId });
      const inventory = { storeId, volumes: [], isOverdue: true };
      await this.#port.submit({ kind: "reportVolumes", nodeId, inventory }, signal);
    } catch (error) {
      if (!signal.aborted)
        this.#options.log("failed to end the wait for a volume report", { nodeId, reason: getErrorMessage(error) });
    } finally {
      this.#deadlines.delete(nodeId);
    }
  }

  /** Runs until the session ends. Never rejects. */
  async #poll(nodeId: NodeId, client: NodeClient): Promise<void> {
    // Derive a separate signal, so that thousands of polls do not all add listeners to the same signal.
    const signal = AbortSignal.any([this.#options.signal]);
    const isOpen = (): boolean => !signal.aborted && client.supports("volumes");
    let known: number | undefined;
    let lastLoggedError: string | undefined;
    while (isOpen()) {
      let delayMs = pollDelayMs;
      try {
        const { version, inventory } = parseInventoryReply(await client.sendQuery("volumes", known, signal));
        const verified = verifyMarks(this.#port.view(), inventory);
        await this.#port.submit({ kind: "reportVolumes", nodeId, inventory: verified }, signal);
        known = version;
        this.#reportedStores.set(nodeId, inventory.storeId);
        this.#deadlines.get(nodeId)?.abort();
      } catch (error) {
        const reason = getErrorMessage(error);
        if (isOpen() && reason !== lastLoggedError)
          this.#options.log("failed to store a node's volumes", { nodeId, reason });
        lastLoggedError = reason;
        delayMs = retryMs;
      }
      if (isOpen()) await wait(delayMs, signal).catch(() => undefined); // Rejects when leadership is lost.
    }
  }
}
