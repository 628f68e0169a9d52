import { run } from "../../../deploy/tools/command.ts";
import type { Role } from "../generator/scenario.ts";
import type { ProbedStep } from "../generator/sequence.ts";
import type { Side } from "../lab/side.ts";
import { getTaskId, isRunning, type LogLine, type NodeContainer, type Objects, type Probes } from "./snapshot.ts";

/** Reads logs, sends DNS queries from containers, and connects to the ports of the sequence. */
export async function runProbes(side: Side, step: ProbedStep, objects: Objects): Promise<Probes> {
  const [logs, dns, ports] = await Promise.all([
    readLogs(side, objects),
    queryDns(side, step.dnsNames, objects),
    probePorts(side, step.ports),
  ]);
  return { logs, dns, ports };
}

async function readLogs(side: Side, { services, containers }: Objects): Promise<Probes["logs"]> {
  const read = async (node: Role, id: string, path: string): Promise<[string, LogLine[]]> => {
    const { status, body } = await side.request(node, `${path}&stdout=1&stderr=1`);
    return [id, status === 200 ? demultiplex(body) : [{ stream: "stderr", text: `status ${status}` }]];
  };
  const standalone = containers.filter((container) => getTaskId(container) === undefined);
  const entries = await Promise.all([
    ...services.map(({ ID }) => read("manager", ID, `/services/${ID}/logs?details=1`)),
    ...standalone.map(({ node, inspect: { Id } }) => read(node, Id, `/containers/${Id}/logs?timestamps=1`)),
  ]);
  return Object.fromEntries(entries);
}

/** Splits Docker's multiplexed stream: each frame has a header with the stream in byte 0 and the size in bytes 4 to 7. */
function demultiplex(body: Buffer): LogLine[] {
  const lines: LogLine[] = [];
  for (let offset = 0; offset + 8 <= body.length; ) {
    const end = offset + 8 + body.readUInt32BE(offset + 4);
    lines.push({
      stream: body[offset] === 1 ? "stdout" : "stderr",
      text: body.toString("utf8", offset + 8, end).trim(),
    });
    offset = end;
  }
  return lines;
}

/**
 * Queries every DNS name from inside containers. Uses one container for each combination of a node and a set of overlay
 * networks.
 */
async function queryDns(side: Side, dnsNames: readonly string[], objects: Objects): Promise<Probes["dns"]> {
  const overlaysOf = ({ inspect }: NodeContainer) =>
    Object.entries(inspect.NetworkSettings.Networks).filter(([name]) =>
      objects.networks.some(({ Name }) => Name === name),
    );
  const running = objects.containers.filter(isRunning);
  const named = objects.containers.filter((container) => isRunning(container) || getTaskId(container) === undefined);
  const names = new Set([
    ...dnsNames,
    ...named.flatMap(({ inspect }) => [inspect.Name.slice(1), inspect.Id.slice(0, 12)]),
  ]);
  const addresses = running.flatMap((container) => overlaysOf(container).map(([, { IPAddress }]) => IPAddress));
  const clients = new Map<string, NodeContainer>();
  for (const container of running.toSorted((a, b) => (a.inspect.Name < b.inspect.Name ? 1 : -1))) {
    const overlays = overlaysOf(container).map(([name]) => name);
    if (overlays.length > 0) clients.set([container.node, ...overlays.sort()].join(), container);
  }
  const script = [
    `for name in ${[...names].join(" ")}; do echo "query $name"; nslookup -type=a $name; done`,
    `for address in ${addresses.join(" ")}; do echo "query $address"; nslookup $address; done`,
  ].join("\n");
  const entries = [...clients.values()].map(async (client) => {
    return [client.inspect.Id, parseLookups(await exec(side, client, script))] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

/**
 * Runs the script in the container, and returns its output. Returns an empty string if the container has stopped in the
 * meantime.
 */
async function exec(side: Side, { node, inspect }: NodeContainer, script: string): Promise<string> {
  const options = { AttachStdout: true, AttachStderr: true, Tty: true, Cmd: ["sh", "-c", script] };
  const created = await side.request(node, `/containers/${inspect.Id}/exec`, options);
  if (created.status !== 201) return "";
  // The cast matches the Docker API's response type.
  const { Id } = JSON.parse(created.body.toString()) as { Id: string };
  return (await side.request(node, `/exec/${Id}/start`, { Tty: true })).body.toString();
}

/** Returns the DNS records for each query, or nslookup's error message. NXDOMAIN becomes an empty list. */
function parseLookups(output: string): Record<string, string[]> {
  const lookups = output
    .replaceAll("\r", "")
    .split(/^query /m)
    .slice(1);
  return Object.fromEntries(
    lookups.map((lookup) => {
      const records = [...lookup.matchAll(/^Address: ([\d.]+)$|name = (.+)$|(SERVFAIL|REFUSED|No answer|timed out)/gm)];
      return [lookup.slice(0, lookup.indexOf("\n")), records.map((match) => match[1] ?? match[2] ?? match[3] ?? "")];
    }),
  );
}

async function probePorts({ hosts }: Side, ports: readonly number[]): Promise<Probes["ports"]> {
  if (ports.length === 0) return {};
  const roles: readonly Role[] = ["manager", "worker"];
  const fetchAll = async (from: Role | "client", targets: readonly (readonly [label: string, address: string])[]) => {
    const fetches = ports.flatMap((port) =>
      targets.map(
        ([label, address]) =>
          `echo "${port} of ${label}=$(busybox timeout 3 busybox wget -qO- -Y off http://${address}:${port}/ 2>/dev/null)" &`,
      ),
    );
    const script = [...fetches, "wait"].join("\n");
    const { stdout } = await run(["nsenter", `--net=/run/netns/${hosts[from].netns}`, "sh", "-c", script]);
    return [...stdout.matchAll(/^(.+)=(.+)$/gm)].map(([, label = "", body = ""]) => [label, body] as const);
  };
  const remote = roles.flatMap((role) => [
    [`${role} over IPv4`, hosts[role].address] as const,
    [`${role} over IPv6`, `[${hosts[role].address6}]`] as const,
  ]);
  const reachable = await Promise.all([
    fetchAll("client", remote),
    ...roles.map((role) => fetchAll(role, [[`${role} over loopback`, "127.0.0.1"]])),
  ]);
  return Object.fromEntries(reachable.flat());
}
