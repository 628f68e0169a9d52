import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { downloadContainerdEngine } from "../../../deploy/setup/newer-engine.ts";
import { docker, engine, eventually, fetchFromClient, lab, splitLines } from "../harness/cluster.ts";

/*
 * Each fault is injected into a separate service. A test injects all its faults at once, because it spends most of its
 * time waiting for skeind's next periodic check.
 */

interface Inspected {
  readonly Id: string;
  readonly NetworkSettings: {
    readonly SandboxKey: string;
    readonly Networks: Readonly<Record<string, { readonly EndpointID: string }>>;
  };
}

/** The options of each service, by service name. Each service publishes port 8000 plus its index in this object. */
const services = {
  disconnected: ["--network", "app", "--network", "internal"],
  confined: ["--network", "internal"],
  late: [],
  older: ["--network", "older"],
  deleted: ["--network", "app"],
  unbridged: ["--network", "app"],
  unrouted: [],
} as const;
type Name = keyof typeof services;
const names = Object.keys(services) as readonly Name[];
const server = ["busybox", "sh", "-c", "hostname >/index.html; trap exit TERM; httpd -f -h / & wait"];

const getPublishedPort = (name: Name): number => 8000 + names.indexOf(name);
const fetchPage = async (name: Name): Promise<string | undefined> =>
  (await fetchFromClient(`http://${lab.host("m1").address}:${getPublishedPort(name)}/`))?.trim();
const getContainerId = (name: Name): Promise<string> => engine("m1", "ps", "--quiet", "--filter", `name=^${name}\\.`);
const reconnections = (): number =>
  readFileSync(lab.host("m1").skeinLog, "utf8").split("reconnected a task").length - 1;

async function inspect(name: Name): Promise<Inspected> {
  return JSON.parse(await engine("m1", "inspect", "--format", "{{json .}}", await getContainerId(name))) as Inspected;
}

async function onHost(script: string): Promise<void> {
  expect(await lab.exec("m1", ["sh", "-ec", script])).toMatchObject({ code: 0, stderr: "" });
}

/**
 * Waits until the container responds on its published port. Then checks that the container can reach its own service's
 * virtual IP by name.
 */
async function expectServing(name: Name, container: string): Promise<void> {
  await eventually(`the page of ${name}`, async () => (await fetchPage(name)) === container);
  if (services[name].length === 0) return;
  expect(await engine("m1", "exec", container, "timeout", "10", "wget", "-qO-", `http://${name}/`)).toBe(container);
}

/**
 * Creates the network on the engine in the same way as older Skein versions. The network is attachable, and a container
 * keeps it in use.
 */
async function createOlderNetwork(): Promise<void> {
  const id = await docker("m1", "network", "create", "--driver", "overlay", "--subnet", "10.77.0.0/24", "older");
  const vni = await docker("m1", "network", "inspect", "--format", "{{range .Options}}{{.}}{{end}}", "older");
  const settings = `--opt skein.network=${id} --opt skein.vni=${vni} --subnet 10.77.0.0/24 --gateway 10.77.0.1`;
  const create = `network create --attachable --driver skein --ipam-driver skein --label skein.managed ${settings} older`;
  await engine("m1", ...create.split(" "));
  await engine(
    "m1",
    "run",
    "--detach",
    "--init",
    "--network",
    "older",
    "--ip",
    "10.77.0.200",
    "busybox",
    "sleep",
    "1000",
  );
}

describe.each([
  { kind: "the host's engine", directory: async () => undefined },
  { kind: "a newer engine with containerd's store", directory: downloadContainerdEngine },
])("$kind", ({ directory }) => {
  const first = new Map<Name, string>();
  const firstOf = (name: Name): string => first.get(name) ?? "";

  beforeAll(async () => {
    const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
    await lab.up({ managers: 1, workers: 0, agents: true, engine: await directory(), images });
    await docker("m1", "network", "create", "--driver", "overlay", "app");
    await docker("m1", "network", "create", "--driver", "overlay", "--internal", "internal");
    await createOlderNetwork();
    for (const name of names) {
      const options = [
        ...(name === "late" ? [] : ["--publish", `${getPublishedPort(name)}:80`]),
        "--restart-delay",
        "0s",
        ...services[name],
      ];
      await docker("m1", "service", "create", "--detach", "--no-resolve-image", "--name", name, ...options, ...server);
    }
    // This task starts on the default bridge, and gets the gateway network later.
    await eventually("a container", async () => (await getContainerId("late")) !== "");
    await docker("m1", "service", "update", "--detach", "--publish-add", `${getPublishedPort("late")}:80`, "late");
    for (const name of names) first.set(name, await eventually(`the page of ${name}`, () => fetchPage(name)));
  });
  afterAll(() => lab.down());

  test("keeps tasks connected when Docker Engine leaves its own Docker Swarm", async () => {
    expect(await engine("m1", "network", "inspect", "--format", "{{.Attachable}}", "older")).toBe("true");
    const ports = ["--listen-addr", "127.0.0.1:2399", "--advertise-addr", "127.0.0.1", "--data-path-port", "4799"];
    await engine("m1", "swarm", "init", ...ports);
    await engine("m1", "swarm", "leave", "--force");
    for (const name of names) await expectServing(name, firstOf(name));
    expect(reconnections()).toBe(1);
    expect(await engine("m1", "network", "inspect", "--format", "{{.Attachable}}", "app")).toBe("false");
  });

  test("repairs or replaces each task that loses a network endpoint", async () => {
    const endpointOf = async (name: Name): Promise<string> =>
      Object.values((await inspect(name)).NetworkSettings.Networks)[0]?.EndpointID.slice(0, 12) ?? "";
    const app = await docker("m1", "network", "inspect", "--format", "{{.Id}}", "app");
    const overlay = `$(find ${lab.host("m1").stateDirectory}/skein -path '*/netns/${app}')`;
    await engine("m1", "network", "disconnect", "app", firstOf("disconnected"));
    for (const name of ["confined", "late"] as const)
      await engine("m1", "network", "disconnect", "skein_gateway", firstOf(name));
    await onHost(`nsenter --net=${(await inspect("deleted")).NetworkSettings.SandboxKey} ip link delete eth0
      nsenter --net=${overlay} ip link set skp${await endpointOf("unbridged")} nomaster
      ip link set skg${await endpointOf("unrouted")} down`);

    for (const name of ["disconnected", "confined", "late", "unbridged", "unrouted"] as const)
      await expectServing(name, firstOf(name));
    const replacement = await eventually("a replacement", async () => {
      const container = await getContainerId("deleted");
      return container !== "" && container !== firstOf("deleted") && container;
    });
    await expectServing("deleted", replacement);
    const errors = splitLines(await docker("m1", "service", "ps", "--no-trunc", "--format", "{{.Error}}", ...names));
    expect(errors.filter(Boolean)).toEqual([
      expect.stringMatching(/network endpoint lost: no interface has the address [\d.]+ of network app/),
    ]);
  });
});
