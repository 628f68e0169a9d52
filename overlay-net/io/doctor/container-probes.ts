import { randomInt } from "node:crypto";
import type { ProbeResult } from "../../../model/network/doctor.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import type { AttachmentStore } from "../driver/attachment-store.ts";
import { checkReachable, countAddresses, runProbe } from "./probes.ts";

const maxProbedContainers = 20;
const engineResolverAddress = "127.0.0.11";

/** Tests DNS resolution and virtual IP connectivity from a random sample of the node's ready tasks. */
export async function probeContainers(
  store: AttachmentStore,
  desired: () => DesiredDataPlane | undefined,
): Promise<readonly ProbeResult[]> {
  const probes = sampleItems(findProbeClients(store, desired()), maxProbedContainers).flatMap(
    ({ task, sandbox, services }) =>
      sampleItems(services, 1).map(async ({ name, virtualIp }) => {
        const results = await Promise.all([
          runProbe({ kind: "serviceName", subject: `the name ${name} (queried from task ${task})` }, async () => {
            if ((await countAddresses(name, engineResolverAddress, sandbox)) === 0) throw new Error("no address");
          }),
          // Try several connections, because a single connection may reach a task that is shutting down.
          runProbe(
            { kind: "virtualIp", subject: `the virtual IP ${virtualIp} of ${name} (probed from task ${task})` },
            () =>
              Promise.any([1, 2, 3].map(() => checkReachable(virtualIp, sandbox))).catch(({ errors }: AggregateError) =>
                Promise.reject(errors[0]),
              ),
          ),
        ]);
        const stillExists = findProbeClients(store, desired()).some(
          (caller) => caller.sandbox === sandbox && caller.services.some((service) => service.virtualIp === virtualIp),
        );
        return stillExists ? results : [];
      }),
  );
  return (await Promise.all(probes)).flat();
}

interface ProbeClient {
  readonly task: string;
  readonly sandbox: string;
  readonly services: readonly { readonly name: string; readonly virtualIp: string }[];
}

function findProbeClients(store: AttachmentStore, desired: DesiredDataPlane | undefined): readonly ProbeClient[] {
  return [...(desired?.networks.values() ?? [])].flatMap((network) => {
    const tasks = new Map(
      network.services.flatMap(({ backends }) => backends.map(({ address, names }) => [address, names[0]])),
    );
    const services = network.services.flatMap(({ names: [name], virtualIp, backends }) =>
      name === undefined || virtualIp === undefined || backends.length === 0 ? [] : [{ name, virtualIp }],
    );
    return [...store.endpoints.values()].flatMap(({ network: id, address, sandbox }) => {
      const [record, task] = [store.network(id), tasks.get(address)];
      const isOnNetwork = record?.kind === "overlay" && record.network === network.id;
      return isOnNetwork && task !== undefined && sandbox !== undefined ? [{ task, sandbox, services }] : [];
    });
  });
}

function sampleItems<Item>(items: readonly Item[], count: number): readonly Item[] {
  const remaining = [...items];
  return items.slice(0, count).flatMap(() => remaining.splice(randomInt(remaining.length), 1));
}
