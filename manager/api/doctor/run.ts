import type { Clock, Random } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import {
  type Destination,
  type DoctorReport,
  type DoctorStep,
  maxDoctorGroupSize,
  type ProbeResult,
  type ProbeStep,
} from "../../../model/network/doctor.ts";
import { splitHostPort } from "../../../model/network/host-port.ts";
import { getConditions } from "../../../model/node/condition.ts";
import { formatCondition } from "../../../model/node/condition-message.ts";
import type { Node } from "../../../model/node/node.ts";
import type { NodeQuery } from "../../../model/node/query.ts";
import { clockQuery, doctorQuery } from "../../../model/parse/node-queries.ts";
import { getDisabledControllers } from "../../../model/service/unsupported-limits.ts";
import { findEngineDefect } from "../../../model/shared/engine-defects.ts";
import { loadManagerFeatures } from "../../features/registry.ts";
import type { ManagerBackend } from "../backend.ts";
import { type ClockReading, checkClocks } from "./clocks.ts";
import { evaluateProbes } from "./evaluate.ts";
import { Report } from "./report.ts";

export interface DoctorOptions {
  readonly manager: Pick<ManagerBackend, "view" | "queryClientOf">;
  readonly egress: Destination | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
}

/** The part of a run that a feature's check may use. */
export interface DoctorPort extends Pick<DoctorOptions, "manager"> {
  readonly report: Report;
  readonly request: <Request, Reply, Result>(
    node: Node,
    query: NodeQuery<Request, Reply, Result>,
    request: Request,
    timeoutMs: number,
  ) => Promise<Result>;
}

const maxConcurrentGroups = 16;
const stepTimeoutsMs = { clock: 5_000, prepare: 15_000, probe: 30_000, finish: 15_000 } as const;

/** Runs connectivity tests between the given nodes. */
export async function runDoctor(nodes: readonly Node[], options: DoctorOptions): Promise<DoctorReport> {
  const run = new DoctorRun(options);
  const groups = splitIntoGroups(
    nodes.filter((node) => run.canTest(node)),
    options.random,
  );
  const pendingGroups = groups.values();
  const work = async (): Promise<void> => {
    for (const group of pendingGroups) if (!options.signal.aborted) await run.test(group);
  };
  await Promise.all(Array.from({ length: maxConcurrentGroups }, work));
  options.signal.throwIfAborted();
  checkClocks(run.clocks, run.report);
  for (const { checkCluster } of await loadManagerFeatures())
    await checkCluster?.(nodes, { manager: options.manager, report: run.report });
  return run.report.build({ Nodes: nodes.length, Groups: groups.length });
}

/** Splits the nodes into random groups, so that each run tests different pairs. */
function splitIntoGroups(nodes: readonly Node[], random: Random): readonly (readonly Node[])[] {
  const count = Math.ceil(nodes.length / maxDoctorGroupSize);
  const shuffledNodes = nodes
    .map((node) => ({ node, lot: random.fraction() }))
    .sort((left, right) => left.lot - right.lot);
  return [
    ...Map.groupBy(
      shuffledNodes.map(({ node }) => node),
      (_, at) => at % count,
    ).values(),
  ];
}

class DoctorRun {
  readonly report = new Report();
  readonly clocks: ClockReading[] = [];
  readonly #options: DoctorOptions;
  readonly #managers: ProbeStep["managers"];

  constructor(options: DoctorOptions) {
    this.#options = options;
    this.#managers = [...options.manager.view().nodes()].flatMap(({ id, manager, status }) => {
      const { host, port } = splitHostPort(manager?.address ?? "");
      return port === undefined || status.state === "down" ? [] : [{ id, host, port }];
    });
  }

  /** Whether the node can be tested. If not, the reason is added to the report. */
  canTest(node: Node): boolean {
    const client = this.#options.manager.queryClientOf(node.id);
    const { state, message } = node.status;
    if (client === undefined || state !== "ready") {
      const cause = state === "ready" ? "is not connected to the leader" : `is ${state}${message && ` (${message})`}`;
      this.report.add("node", [node], { cause, fix: this.#getConnectionHint() });
      return false;
    }
    const fullDisk = getConditions(node).find(({ kind }) => kind === "disk-full");
    if (fullDisk !== undefined) {
      const fix = "free disk space on the node (see `skein top`); it recovers automatically";
      this.report.add("node", [node], { cause: `was not tested: ${formatCondition(node, fullDisk)}`, fix });
      return false;
    }
    const nearlyFull = node.description?.fullDisks ?? [];
    if (nearlyFull.length > 0) {
      const cause = `has a nearly full disk, which holds ${nearlyFull.join(" and ")}`;
      this.report.add("node", [node], { cause, fix: "free disk space on the node (see `skein top`)", isWarning: true });
    }
    for (const { cause, fix } of getDisabledControllers(node))
      this.report.add("node", [node], { cause, fix, isWarning: true });
    const engineDefect = findEngineDefect(node.description?.engineVersion ?? "");
    if (engineDefect !== undefined) this.report.add("node", [node], engineDefect);
    const haproxyVersion = node.description?.proxy?.outdatedVersion;
    if (haproxyVersion !== undefined) {
      const cause = `runs HAProxy ${haproxyVersion}, which is not supported: clients may resend a failed upload, and only gRPC hosts offer HTTP/2`;
      this.report.add("node", [node], { cause, fix: "install HAProxy 2.6 or later", isWarning: true });
    }
    if (doctorQuery.isSupportedBy(client)) return true;
    const cause = "does not support the checks, and was not tested";
    this.report.add("node", [node], { cause, fix: "upgrade the node", isWarning: true });
    return false;
  }

  async test(group: readonly Node[]): Promise<void> {
    const { manager, egress } = this.#options;
    const results = new Map<Node, ProbeResult[]>(group.map((node) => [node, []]));
    /**
     * A node that fails a step is excluded from the rest of the run. The results of other nodes' probes to that node
     * are discarded.
     */
    const runOnAllNodes = async (work: (node: Node) => Promise<readonly ProbeResult[]>): Promise<void> => {
      const runOnNode = async ([node, nodeResults]: [Node, ProbeResult[]]): Promise<void> => {
        try {
          nodeResults.push(...(await work(node)));
        } catch (error) {
          results.delete(node);
          this.#recordFailure(node, error);
        }
      };
      await Promise.all([...results].map(runOnNode));
    };
    await runOnAllNodes((node) => this.#readClock(node).then(() => this.#runStep(node, { step: "prepare" })));
    const nodes = [...results.keys()].map(({ id }) => id);
    await runOnAllNodes((node) =>
      this.#runStep(node, {
        step: "probe",
        nodes,
        managers: this.#managers,
        neighbourTables: true,
        conntrackTable: true,
        ...(egress && { egress }),
      }),
    );
    await runOnAllNodes((node) => this.#runStep(node, { step: "finish" }));
    for (const node of results.keys()) this.report.add("node", [node], undefined);
    evaluateProbes(results, manager.view(), this.report);
    const port: DoctorPort = { manager, report: this.report, request: this.#request.bind(this) };
    for (const { checkNode } of await loadManagerFeatures())
      if (checkNode !== undefined) await Promise.all([...results.keys()].map((node) => checkNode(node, port)));
  }

  async #readClock(node: Node): Promise<void> {
    const { clock } = this.#options;
    const before = clock.now();
    const { now } = await this.#request(node, clockQuery, null, stepTimeoutsMs.clock);
    const errorMs = (clock.now() - before) / 2;
    this.clocks.push({ node, aheadMs: now - before - errorMs, errorMs });
  }

  async #runStep(node: Node, step: DoctorStep): Promise<readonly ProbeResult[]> {
    return await this.#request(node, doctorQuery, step, stepTimeoutsMs[step.step]);
  }

  /**
   * Sends a request to a node. The request continues even if the client disconnects, so that nodes still clean up their
   * test resources.
   */
  async #request<Request, Reply, Result>(
    { id }: Node,
    query: NodeQuery<Request, Reply, Result>,
    request: Request,
    ms: number,
  ): Promise<Result> {
    const client = this.#options.manager.queryClientOf(id);
    if (client === undefined) throw new Error("the node lost its connection to the leader");
    return await withTimeout(ms, new AbortController().signal, (signal) => query.send(client, request, signal));
  }

  #recordFailure(node: Node, error: unknown): void {
    const isTimeout = error instanceof Error && error.name === "TimeoutError";
    const problem = isTimeout
      ? { cause: "does not respond to the leader", fix: this.#getConnectionHint() }
      : {
          cause: `could not be tested: ${getErrorMessage(error)}`,
          fix: "check the node's skeind log and try again",
        };
    this.report.add("node", [node], problem);
  }

  #getConnectionHint(): string {
    const ports = [...new Set(this.#managers.map(({ port }) => port))].join(", ");
    return `check that skeind is running on the node and can reach the managers on TCP ${ports}; run \`docker info\` on the node for details`;
  }
}
