import { asId } from "../../../model/shared/id.ts";
import { Fleet } from "../../../scheduler/fleet.ts";
import { place } from "../../../scheduler/place.ts";
import { ServiceLoad } from "../../../scheduler/service-load.ts";
import { sampleNode, sampleSpec, sampleTask } from "../../../scheduler/test/sample.ts";

/**
 * Measures only node selection, without updating the store or encoding Raft entries. Uses services of 100 tasks on
 * empty nodes.
 */
export function measurePure(nodes: number, tasks: number): { readonly ms: number; readonly cpuMs: number } {
  const fleet = new Fleet();
  for (let number = 0; number < nodes; number += 1) {
    const node = sampleNode(`n${number}`);
    fleet.setNode(node.id, node);
  }
  const spec = sampleSpec();
  const before = performance.now();
  const cpu = process.threadCpuUsage();
  for (let group = 0; group < tasks / 100; group += 1) {
    const serviceLoad = new ServiceLoad();
    const placing = place({ spec, specVersion: 1, ports: [] }, fleet, serviceLoad, 0);
    for (let slot = 0; slot < 100; slot += 1) {
      const host = placing.best();
      if (host === undefined) throw new Error("no eligible host remains");
      const task = {
        ...sampleTask(`t${group}-${slot}`, { state: "assigned", spec }),
        serviceId: asId<"service">(`s${group}`),
      };
      const assigned = { ...task, nodeId: host.node.id };
      fleet.add(host.node.id, assigned);
      serviceLoad.add(assigned);
      placing.taken();
    }
  }
  const { user, system } = process.threadCpuUsage(cpu);
  return { ms: performance.now() - before, cpuMs: (user + system) / 1_000 };
}
