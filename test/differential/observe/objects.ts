import type { Role } from "../generator/scenario.ts";
import type { Side } from "../lab/side.ts";
import {
  type Container,
  getTaskId,
  type Network,
  type NodeContainer,
  type Objects,
  type Service,
  type Task,
} from "./snapshot.ts";

interface Node {
  readonly ID: string;
  readonly Spec: { readonly Role: Role };
  readonly Description: { readonly Hostname: string };
}

/** Reads the objects whose names start with the prefix. */
export async function readObjects(side: Side, prefix: string): Promise<Objects> {
  const list = async <Item>(node: Role, path: string): Promise<Item[]> => {
    const items = (await read<readonly Item[]>(side, node, path)) ?? [];
    // Search the whole JSON for the prefix. Tasks of removed services have no name, but their container arguments
    // contain the prefix.
    return items.filter((item) => JSON.stringify(item).includes(prefix));
  };
  const inspect = async <Item>(node: Role, paths: readonly string[]): Promise<Item[]> => {
    const items = await Promise.all(paths.map((path) => read<Item>(side, node, path)));
    return items.filter((item) => item !== undefined);
  };
  const containersOn = async (node: Role): Promise<NodeContainer[]> => {
    const listed = await list<{ Id: string }>(node, `/containers/json?all=1&${filter("name", prefix)}`);
    const paths = listed.map(({ Id }) => `/containers/${Id}/json`);
    return (await inspect<Container>(node, paths)).map((container) => ({ node, inspect: container }));
  };
  const networks = async (): Promise<Network[]> => {
    const listed = await list<Network>("manager", "/networks");
    const paths = listed.map(({ Id }) => `/networks/${Id}`);
    return inspect<Network>("manager", paths);
  };
  const services = async (): Promise<Service[]> => {
    const listed = await list<Service>("manager", `/services?status=true&${filter("name", prefix)}`);
    const paths = listed.map(({ ID }) => `/services/${ID}?insertDefaults=false`);
    // Copy the task counts from the service list, because the inspect response does not include them.
    return (await inspect<Service>("manager", paths)).map((service) => ({
      ...service,
      ServiceStatus: listed.find(({ ID }) => ID === service.ID)?.ServiceStatus,
    }));
  };
  const [nodes = [], inspectedServices, tasks, attachments, inspectedNetworks, ...containers] = await Promise.all([
    read<readonly Node[]>(side, "manager", "/nodes"),
    services(),
    list<Task>("manager", "/tasks"),
    side.name === "swarm"
      ? list<Objects["attachments"][number]>("manager", `/tasks?${filter("runtime", "attachment")}`)
      : [],
    networks(),
    containersOn("manager"),
    containersOn("worker"),
  ]);
  // Swarm never deletes the tasks of a removed job, and never deletes the containers of those tasks.
  const isLeaked = ({ ServiceID, JobIteration, Status }: Task): boolean =>
    JobIteration !== undefined && Status.State === "complete" && !inspectedServices.some(({ ID }) => ID === ServiceID);
  const leaked = new Set(side.name === "swarm" ? tasks.filter(isLeaked).map(({ ID }) => ID) : []);
  return {
    nodes: nodes.map(({ ID, Spec, Description }) => ({ id: ID, role: Spec.Role, hostname: Description.Hostname })),
    services: inspectedServices,
    tasks: tasks.filter(({ ID }) => !leaked.has(ID)),
    attachments,
    networks: inspectedNetworks,
    containers: containers.flat().filter((container) => !leaked.has(getTaskId(container) ?? "")),
  };
}

function filter(key: string, value: string): string {
  return `filters=${encodeURIComponent(JSON.stringify({ [key]: [value] }))}`;
}

/** Returns undefined for an object that was removed after it was listed. */
async function read<Body>(side: Side, node: Role, path: string): Promise<Body | undefined> {
  const { status, body } = await side.request(node, path);
  if (status === 404) return undefined;
  if (status !== 200) throw new Error(`GET ${path} on the ${node} of ${side.name}: ${status} ${body.toString()}`);
  return JSON.parse(body.toString()) as Body; // The cast matches the Docker API's response types.
}
