import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { minuteMs, UsageHistory } from "../../../model/usage/history.ts";
import type { CurrentUsage, HistoricalUsage, Usage } from "../../../model/usage/usage.ts";
import { UsageCollector } from "../../features/monitoring/io/usage-collector.ts";

const mib = 2 ** 20;

/**
 * Returns the real usage collector, connected to fake nodes. The fake hosts and tasks have had constant usage for half
 * an hour.
 */
export function fakeUsage(rows: { view(): View; now(): Instant }): UsageCollector {
  const usage: Usage = { cpu: 0.25, memory: 64 * mib, disk: 0, read: 0, written: mib, received: 2_048, sent: 512 };
  const machine = {
    usage: { ...usage, cpu: 1, memory: 1_024 * mib, disk: 30_720 * mib },
    counters: usage,
    diskSize: 40_960 * mib,
  };
  const reply = (node: NodeId, topic: string): CurrentUsage | HistoricalUsage => {
    const tasks = [...rows.view().tasksOfNode(node)].filter(({ status }) => status.state === "running");
    if (topic === "usage")
      return { machine, tasks: tasks.map(({ id }) => ({ id, usage, counters: usage, oomKills: 0 })) };
    const history = new UsageHistory();
    // Limits the history, because tests with thousands of tasks do not read charts.
    const used = tasks.slice(0, 10).map(({ id, serviceId }) => ({ task: id, service: serviceId, usage }));
    for (let ago = 30; ago >= 0; ago -= 1) {
      history.record(rows.now() - ago * minuteMs, [{ task: "", service: "", usage: machine.usage }, ...used]);
    }
    return { now: rows.now(), machine, series: history.pack(0) };
  };
  return new UsageCollector({
    nodes: () => [...rows.view().nodes()].map(({ id }) => id),
    queryClientOf: (node) => ({
      supports: () => rows.view().node(node)?.status.state === "ready",
      sendQuery: async (topic) => reply(node, topic),
    }),
    clock: rows,
  });
}
