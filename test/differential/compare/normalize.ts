import { isFixedAddress } from "../generator/scenario.ts";
import { getTaskId, type NodeContainer, type Snapshot } from "../observe/snapshot.ts";

const time = /\b(19|2\d)\d\d-\d\d-\d\dT[\d:.]+Z/g;
/** Matches an IPv4 address, a swarm object ID, a long or short engine ID, or a lab hostname. */
const token = /\b(\d+\.\d+\.\d+\.\d+|[a-z\d]{25}|[a-f\d]{64}|[a-f\d]{12}|[mw][12])\b/g;
/** Matches an address from the default pools of overlay networks, the routing mesh or Docker Engine. */
const allocatedAddress = /^(10\.0|10\.200|172\.\d+)\..*/;

/** Returns a function that replaces IDs, addresses and times with labels that are the same in both clusters. */
export function createNormalizer(snapshot: Snapshot): (text: string) => string {
  const labels = getLabels(snapshot);
  const labelOf = (found: string): string =>
    labels.get(found) ?? (found.includes(".") ? found.replace(allocatedAddress, "<address>") : "<id>");
  return (text) => text.replace(time, "<time>").replace(token, labelOf);
}

/**
 * Maps each ID and address to the name of the object that it belongs to. A task is named after its replica slot, such
 * as `web.1`.
 */
function getLabels({ nodes, services, networks, tasks, containers }: Snapshot): ReadonlyMap<string, string> {
  const labels = new Map<string, string>();
  for (const { id, role, hostname } of nodes) labels.set(id, role).set(hostname, role);
  for (const { ID, Spec } of services) labels.set(ID, Spec.Name);
  for (const { Id, Name } of networks) labels.set(Id, Name);
  for (const { ID, ServiceID = "", Slot, NodeID = "", NetworksAttachments = [] } of tasks) {
    // The slot numbers of a replicated job start at 0, and the API omits a slot number of 0.
    const isJob = services.some((service) => service.ID === ServiceID && service.Spec.Mode.ReplicatedJob !== undefined);
    labels.set(ID, `${labels.get(ServiceID)}.${Slot ?? (isJob ? 0 : labels.get(NodeID))}`);
    // The addresses of running containers get a more specific label below.
    for (const address of NetworksAttachments.flatMap(({ Addresses = [] }) => Addresses)) {
      labels.set(address.replace(/\/\d+$/, ""), "<address>");
    }
  }
  const nameOf = (container: NodeContainer): string =>
    labels.get(getTaskId(container) ?? "") ?? container.inspect.Name.slice(1);
  for (const container of containers) {
    const { Id, NetworkSettings } = container.inspect;
    const name = nameOf(container);
    labels.set(Id, `id(${name})`).set(Id.slice(0, 12), `short-id(${name})`);
    for (const [network, { IPAddress }] of Object.entries(NetworkSettings.Networks)) {
      // Skip addresses on an engine's local networks, because they are not unique in the cluster.
      if (IPAddress === "" || !networks.some(({ Name }) => Name === network)) continue;
      labels.set(IPAddress, `address(${name}${isFixedAddress(IPAddress) ? `=${IPAddress}` : ""} on ${network})`);
    }
  }
  return labels;
}
