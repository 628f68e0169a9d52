import { sample } from "../../../manager/api/test/fake-manager.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { asId } from "../../../model/shared/id.ts";
import { put } from "./memory-cluster.ts";

/** 20 nodes and 1,000 services in 100 stacks, with 5,000 running tasks. */
export function largeCluster(): Change[] {
  const nodes = Array.from({ length: 20 }, (_, at) => sample.node(`n${at}`, `worker-${at}`));
  const services = Array.from({ length: 1_000 }, (_, at) => {
    const stack = `stack-${Math.floor(at / 10)}`;
    const labels = { "com.docker.stack.namespace": stack };
    const spec = sample.spec(`${stack}_service-${at}`, { Labels: labels, Mode: { Replicated: { Replicas: 5 } } });
    return sample.service(`s${at}`, spec);
  });
  const tasks = services.flatMap((service, at) =>
    [1, 2, 3, 4, 5].map((slot) =>
      sample.task(`${service.id}t${slot}`, service, { slot, nodeId: asId(`n${(at + slot) % nodes.length}`) }),
    ),
  );
  return [
    ...nodes.map((row) => put("node", row)),
    ...services.map((row) => put("service", row)),
    ...tasks.map((row) => put("task", row)),
  ];
}
