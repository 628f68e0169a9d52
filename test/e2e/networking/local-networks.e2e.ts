import { afterAll, beforeAll, expect, test } from "vitest";
import {
  type Container,
  dockerTry,
  engine,
  eventually,
  fetchFromClient,
  lab,
  nodeNames,
  removeAllServices,
  skein,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { expectFailure, dockerLine as on, shell, waitForOutput } from "../harness/shell.ts";

/* Tests services on macvlan, ipvlan and bridge networks, alone and together with overlay networks. */

const script = "mkdir /w; echo here >/w/index.html; exec httpd -f -h /w";
const create = (line: string) => on("m1", `service create -d --stop-signal KILL ${line} busybox sh -c`, script);
const served = (url: string) => eventually(url, async () => (await fetchFromClient(`http://${url}`)) === "here\n");
const getAddress = (container: Container) =>
  shell(container, "ip -4 -o address show eth0 | awk -F '[ /]+' '{ print $4 }'");
const waitForTaskError = (service: string, error: string) =>
  expect.poll(() => on("m1", `service ps --no-trunc ${service}`)).toContain(error);

beforeAll(async () => {
  await waitUntilHealthy();
  await on("m1", "network create -d overlay --subnet 10.64.0.0/24 across");
});

afterAll(async () => {
  await removeAllServices();
  await dockerTry("m1", "network", "rm", "across", "lan", "near", "slim", "astray", "home_lan");
  for (const host of ["m2", "m3"]) await dockerTry(host, "network", "rm", "lan-config");
  const left = () =>
    Promise.all(nodeNames.map((host) => engine(host, "network", "ls", "-q", "--filter", "driver=macvlan")));
  await eventually("the engines to remove the networks", async () => splitLines((await left()).join("")).length === 0);
});

test("assigns addresses on a node-local network according to each node's own network configuration", async () => {
  const config =
    "network create --config-only -o parent=eth0 --subnet 10.99.0.0/24 --gateway 10.99.0.1 lan-config --ip-range";
  await on("m2", `${config} 10.99.0.200/30`);
  await on("m1", "network create -d macvlan --scope swarm --attachable --config-from lan-config lan");
  expect(await on("m3", "network inspect lan -f {{.Scope}},{{.Driver}},{{.ConfigFrom.Network}}")).toBe(
    "swarm,macvlan,lan-config",
  );
  const where = "--mode global --constraint node.role==manager --constraint node.hostname!=m1";
  await create(`--name both --network across --network lan -p 8064:80 --restart-delay 1s ${where}`);
  await waitForTaskError("both", "config-only network lan-config does not exist on this node");
  await skein("m3", ...`${config} 10.99.0.204/30`.split(" "));
  for (const container of await waitForContainers("both", 2)) {
    const address = await getAddress(container);
    expect(address).toMatch(container.host === "m2" ? /^10.99.0.20[0-3]$/ : /^10.99.0.20[4-7]$/);
    await served(address);
    expect(await shell(container, "hostname -i; ip route")).toMatch(/^10.64.0.\d+\ndefault via 10.99.0.1 /);
    await waitForOutput(container, "nslookup -type=a tasks.both | grep -c 10.64", "2");
    await waitForOutput(container, "wget -qO- both", "here");
  }
  for (const host of nodeNames) await served(`${host}:8064`);
  expect(await on("m2", "run --rm --network lan busybox ip -4 -o address")).toMatch(/^.* lo .*\n.* 10.99.0.20.*$/);
  expect(await expectFailure("m1", "network rm lan")).toContain("in use");
  await on("m1", "service rm both");
});

test("attaches a task to both a bridge network and an overlay network, and publishes a port that is added later", async () => {
  await skein("m1", "network", "create", "-d", "bridge", "--scope", "swarm", "near");
  await create("--name alone --network name=near,alias=lonely --constraint node.hostname==m1");
  await create(
    "--name mixed --network bridge --network near --network across -p 8065:80 --constraint node.hostname==m1",
  );
  for (const mixed of await waitForContainers("mixed", 1))
    await waitForOutput(mixed, "wget -qO- lonely mixed | xargs", "here here");
  await served("w1:8065");
  await on("m1", "service update -d --publish-add 8066:80 alone");
  await served("w1:8066");
  await on("m1", "service rm alone mixed");
});

test("runs a task on ipvlan, or reports that the kernel does not support it", async () => {
  await on("m1", "network create -d ipvlan --scope swarm -o parent=eth0 --subnet 10.65.0.0/24 slim");
  const probe = await lab.exec("m1", ["sh", "-c", "ip link add probe link eth0 type ipvlan && ip link delete probe"]);
  await create("--name slim --network slim --constraint node.hostname==m1");
  if (probe.code !== 0) await waitForTaskError("slim", "the ipvlan kernel module is missing on this node");
  else for (const task of await waitForContainers("slim", 1)) expect(await getAddress(task)).toMatch(/^10.65.0/);
  await on("m1", "service rm slim");
});

test("reports the missing parent interface in the task's error", async () => {
  await on("m1", "network create -d macvlan --scope swarm -o parent=eth9 --subnet 10.67.0.0/24 astray");
  await create("--name astray --network astray");
  await waitForTaskError(
    "astray",
    "failed to create macvlan network astray on this node: interface eth9 does not exist",
  );
  await on("m1", "service rm astray");
});

test("reuses a task's address when the network's IP range has only one address", async () => {
  const ipam = { config: [{ subnet: "10.99.0.0/24", gateway: "10.99.0.1", ip_range: "10.99.0.210/32" }] };
  const deploy = { placement: { constraints: ["node.role==worker"] } };
  const file = {
    services: {
      dns: { image: "busybox", command: ["sh", "-c", script], stop_signal: "KILL", networks: ["lan"], deploy },
    },
    networks: { lan: { driver: "macvlan", driver_opts: { parent: "eth0" }, ipam } },
  };
  expect(
    await lab.exec("m1", ["skein", "stack", "deploy", "--detach", "-c", "-", "home"], JSON.stringify(file)),
  ).toMatchObject({ code: 0 });
  await served("10.99.0.210");
  const [first] = await waitForContainers("home_dns", 1);
  await on("m1", "service update -d --force home_dns");
  const { host } = await eventually("the next task", async () =>
    (await waitForContainers("home_dns", 1)).find(({ id }) => id !== first?.id),
  );
  await served("10.99.0.210");
  await lab.kill(host);
  try {
    await waitForContainers("home_dns", 1);
    await served("10.99.0.210");
  } finally {
    await lab.start(host);
    await waitUntilHealthy();
  }
});
