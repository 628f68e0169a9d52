import { randomInt } from "node:crypto";
import type { ProbeResult } from "../../../model/network/doctor.ts";
import type { Desired } from "../../desired.ts";
import type { AttachmentStore } from "../attachment-store.ts";
import { attempt, countAddresses, reach } from "./probes.ts";

const containersMax = 20;
const enginesResolver = "127.0.0.11";

/** Tests DNS resolution and virtual IP connectivity from a random sample of the node's ready tasks. */
export async function probeContainers(
  store: AttachmentStore,
  desired: () => Desired | undefined,
): Promise<readonly ProbeResult[]> {
  const probed = drawn(callersOf(store, desired()), containersMax).flatMap(({ task, sandbox, services }) =>
    drawn(services, 1).map(async ({ name, virtualIp }) => {
      const results = await Promise.all([
        attempt({ kind: "serviceName", subject: `in ${task}, the name ${name}` }, async () => {
          if ((await countAddresses(name, enginesResolver, sandbox)) === 0) throw new Error("no address");
        }),
        // Tries several connections, because one may be sent to a task that is shutting down.
        attempt({ kind: "virtualIp", subject: `from ${task}, the virtual IP ${virtualIp} of ${name}` }, () =>
          Promise.any([1, 2, 3].map(() => reach(virtualIp, sandbox))).catch(({ errors }: AggregateError) =>
            Promise.reject(errors[0]),
          ),
        ),
      ]);
      const remains = callersOf(store, desired()).some(
        (one) => one.sandbox === sandbox && one.services.some((service) => service.virtualIp === virtualIp),
      );
      return remains ? results : [];
    }),
  );
  return (await Promise.all(probed)).flat();
}

interface Caller {
  readonly task: string;
  readonly sandbox: string;
  readonly services: readonly { readonly name: string; readonly virtualIp: string }[];
}

function callersOf(store: AttachmentStore, desired: Desired | undefined): readonly Caller[] {
  return [...(desired?.networks.values() ?? [])].flatMap((network) => {
    const tasks = new Map(
      network.services.flatMap(({ backends }) => backends.map(({ address, names }) => [address, names[0]])),
    );
    const services = network.services.flatMap(({ names: [name], virtualIp, backends }) =>
      name === undefined || virtualIp === undefined || backends.length === 0 ? [] : [{ name, virtualIp }],
    );
    return [...store.endpoints.values()].flatMap(({ network: id, address, sandbox }) => {
      const [record, task] = [store.network(id), tasks.get(address)];
      const isHere = record?.kind === "overlay" && record.network === network.id;
      return isHere && task !== undefined && sandbox !== undefined ? [{ task, sandbox, services }] : [];
    });
  });
}

function drawn<Item>(items: readonly Item[], count: number): readonly Item[] {
  const left = [...items];
  return items.slice(0, count).flatMap(() => left.splice(randomInt(left.length), 1));
}
