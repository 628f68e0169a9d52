import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  fetchFromClient,
  lab,
  removeAllServices,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { allowSlowRestarts } from "../harness/restarts.ts";
import { expectFailure, dockerLine as on, shell, waitForOutput } from "../harness/shell.ts";

/* Tests `docker network connect` and `disconnect` on attachable networks, and overlay network options. */

const serve = (page: string) => [
  "busybox",
  "sh",
  "-c",
  `mkdir -p /w; echo ${page} >/w/index.html; exec httpd -f -h /w`,
];
const outside = "ping -c 1 -W 2 10.99.0.250";
const plain = { host: "w1", id: "plain" };
const overlayContainer = { host: "m2", id: "born" };
let web = plain;

beforeAll(async () => {
  await waitUntilHealthy();
  const options = "-o com.docker.network.driver.mtu=1300 -o com.docker.network.driver.overlay.vxlanid_list=77";
  await on("m1", `network create -d overlay --attachable --subnet 10.61.0.0/24 ${options} front`);
  await on("m1", "network create -d overlay --attachable --subnet 10.62.0.0/24 --ip-range 10.62.0.8/30 --ipv6 back");
  await on("m1", "network create -d overlay closed");
  const where = "--network front --network back --constraint node.hostname==w2 --stop-signal KILL";
  // The tests need all four addresses of back. If a node condition gave the task a successor, that task would take one.
  await on("m1", `service create -d --name web ${where} --restart-condition none`, ...serve("web"));
  await on("w1", "run -d --name plain -p 8061:80", ...serve("plain"));
  await on("m2", "run -d --name born --network front -p 8062:80", ...serve("born"));
  [web = plain] = await waitForContainers("web", 1);
});

afterAll(async () => {
  await dockerTry("w1", "rm", "-f", "plain", "other", "hosted");
  await dockerTry("w1", "network", "rm", "own");
  await dockerTry("m2", "rm", "-f", "born");
  await removeAllServices();
  for (const name of ["front", "back", "closed"])
    await eventually(`${name} to be unused`, async () => (await dockerTry("m1", "network", "rm", name)).code === 0);
});

const unknown = (name: string) => waitForOutput(web, `nslookup -type=a ${name} | grep -c 'Address: 10.6' || :`, "0");

test("connects a running container on a worker to an additional network", async () => {
  await on("w1", "network connect --alias nick --ip 10.61.0.77 front plain");
  expect(await shell(plain, "ip -4 address")).toMatch(/mtu 1300.*\n +inet 10.61.0.77\/24/);
  expect((await lab.exec("w1", ["ls", "/sys/class/net"])).stdout).toContain("sku77\n");
  await waitForOutput(plain, "wget -qO- web", "web");
  for (const name of ["plain", "nick", "10.61.0.77"]) await waitForOutput(web, `wget -qO- ${name}`, "plain");
  expect(await fetchFromClient("http://w1:8061")).toBe("plain\n");
  await shell(plain, outside);
});

test("resolves both Docker Engine names and swarm names over UDP and TCP", async () => {
  await on("w1", "network create --subnet 10.63.0.0/24 own");
  await on("w1", "run -d --name other --network own --ip 10.63.0.9", ...serve("other"));
  await on("w1", "network connect own plain");
  expect(await shell(plain, "wget -qO- other")).toBe("other");
  const query = String.raw`\0\27\1\1\1\0\0\1\0\0\0\0\0\0\5other\0\0\1\0\1`;
  expect(await shell(plain, `printf '${query}' | nc 127.0.0.11 53 | tail -c 4 | od -An -tu1 | xargs`)).toBe(
    "10 63 0 9",
  );
});

test("rejects an invalid `network connect` request without leaking an IP address", async () => {
  await on("w1", "create --name hosted --network host busybox true");
  expect(await expectFailure("w1", "network connect front plain")).toContain("already exists in network front");
  expect(await expectFailure("w1", "network connect closed plain")).toContain("not manually attachable");
  expect(await expectFailure("w1", "network connect nowhere plain")).toContain("network nowhere not found");
  expect(await expectFailure("w1", "network connect front nobody")).toContain("No such container");
  expect(await expectFailure("w1", "network connect --ip 10.61.0.77 front other")).toContain("already in use");
  expect(await expectFailure("w1", "network connect --ip 10.1.1.1 back plain")).toContain("--ip");
  expect(await expectFailure("w1", "network connect --ip 10.61.0.78 front hosted")).toContain(
    "sharing network namespace",
  );
  expect(await expectFailure("w2", `network connect closed ${web.id}`)).toContain("--network-add");
  await Promise.all([on("w1", "network connect --ip 10.61.0.78 front other"), on("w1", "network connect back other")]);
  await on("w1", "network connect back plain");
  expect(await expectFailure("m2", "network connect back born")).toContain("no free address on network back");
  await waitForOutput(web, "wget -qO- other.front other.back | xargs", "other other");
  await on("w1", "rm -f other");
  await unknown("other");
});

test("keeps network connections after skeind is killed and the container restarts", async () => {
  await allowSlowRestarts();
  await lab.killAgent("w1");
  expect(await shell(web, "wget -qO- 10.61.0.77")).toBe("plain");
  await lab.start("w1");
  await waitForOutput(plain, "wget -qO- web", "web");
  await on("w1", "restart -t 0 plain");
  await waitForOutput(plain, "wget -qO- web.back", "web");
  await waitForOutput(plain, "ping -6 -c 1 tasks.web.back | grep -c from", "1");
  await waitForOutput(web, "wget -qO- nick", "plain");
  await waitUntilHealthy();
});

test("updates the default route and DNS names when a container is disconnected", async () => {
  for (const network of ["own", "bridge", "front"]) {
    await on("w1", `network disconnect ${network} plain`);
    await shell(plain, outside);
  }
  await unknown("nick");
  await waitForOutput(plain, "wget -qO- web", "web");
  await on("w1", "network disconnect back plain");
  expect(await shell(plain, "ip -4 -o address | wc -l")).toBe("1");
  await unknown("plain");
});

test("moves a container between overlay networks and keeps its published port", async () => {
  const back = await docker("m1", "network", "ls", "-q", "--filter", "name=^back$");
  for (const change of [
    `connect ${back}`,
    "disconnect front",
    "connect bridge",
    `disconnect ${back}`,
    "connect front",
  ]) {
    await on("m2", `network ${change} born`);
    expect([change, await fetchFromClient("http://m2:8062")]).toEqual([change, "born\n"]);
    await shell(overlayContainer, outside);
  }
  await waitForOutput(overlayContainer, "wget -qO- web", "web");
  await unknown("born.back");
});

test("accepts a network name that is also a prefix of another network's ID", async () => {
  const name = (await engine("m2", "network", "inspect", "-f", "{{.Id}}", "front")).slice(0, 4);
  await on("m2", `network create -d overlay --attachable --subnet 10.66.0.0/24 ${name}`);
  expect(await on("m2", `network inspect -f {{.Name}} ${name}`)).toBe(name);
  await on("m2", `network connect ${name} born`);
  expect(await shell(overlayContainer, "ip -4 address")).toContain("10.66.0.");
  await on("m2", `network disconnect ${name} born`);
  await on("m2", `network rm ${name}`);
});
