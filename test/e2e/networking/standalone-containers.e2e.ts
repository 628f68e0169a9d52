import { afterAll, beforeAll, expect, test } from "vitest";
import {
  dockerTry,
  engine,
  fetchFromClient,
  lab,
  removeAllServices,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { expectFailure, dockerLine as on, waitForOutput } from "../harness/shell.ts";

/* Tests the DNS records, addresses and published ports of standalone containers on overlay networks. */

const server = (page: string) => [
  "busybox",
  "sh",
  "-c",
  `mkdir -p /w; echo ${page} >/w/index.html; exec httpd -f -h /w`,
];
const commonFlags = "--label standalone-test --stop-signal KILL";
const client = { host: "w2", id: "dns-client" };
const resolves = (name: string, addresses: string) =>
  waitForOutput(client, `nslookup -type=a ${name} | awk '/^Address: 10.6/ { print $2 }' | sort | xargs`, addresses);
const serves = (url: string, page: string) =>
  expect.poll(() => fetchFromClient(url), { message: url }).toBe(`${page}\n`);
const fetchFromHost = async (host: string, url: string) =>
  (await lab.exec(host, ["busybox", "timeout", "3", "busybox", "wget", "-qO-", url])).stdout.trim();

beforeAll(async () => {
  await waitUntilHealthy();
  await on("m1", "network create -d overlay --attachable --subnet 10.63.0.0/24 apps");
  await on("w2", `run -d ${commonFlags} --name dns-client --network apps busybox sleep 9999`);
});

afterAll(async () => {
  for (const host of ["w1", "w2"]) {
    const ids = await on(host, "ps -aq --filter label=standalone-test");
    if (ids !== "") await on(host, "rm -f", ...ids.split("\n"));
  }
  await removeAllServices();
  for (const name of ["temporary", "tiny"]) await dockerTry("m1", "network", "rm", name);
  await on("m1", "network rm apps");
});

test("updates DNS records throughout a container's lifecycle", async () => {
  await on(
    "w1",
    `run -d ${commonFlags} --name one --network apps --ip 10.63.0.101 --network-alias pool`,
    ...server("one"),
  );
  await on(
    "w1",
    `create ${commonFlags} --name two --network apps --ip 10.63.0.102 --network-alias pool`,
    ...server("two"),
  );
  await resolves("pool", "10.63.0.101");
  await resolves("two", "");
  await engine("w1", "start", "two");
  await resolves("pool", "10.63.0.101 10.63.0.102");
  await engine("w1", "rename", "two", "second");
  await resolves("second", "10.63.0.102");
  await resolves("two", "");
  await on("w1", "stop one");
  await resolves("pool", "10.63.0.102");
  await on("w1", "rm -f one second");
  await resolves("pool", "");
});

test("updates DNS records for a container that joins the network later", async () => {
  await on("w1", `run -d ${commonFlags} --name late`, ...server("late"));
  await on("w1", "network connect --ip 10.63.0.103 apps late");
  await resolves("late", "10.63.0.103");
  await engine("w1", "stop", "late");
  await resolves("late", "");
  await on("w1", "rename late later");
  await on("w1", "start later");
  await resolves("later", "10.63.0.103");
  await resolves("late", "");
});

test("keeps a container's static address and port when it is recreated", async () => {
  const options = `${commonFlags} --network apps --ip 10.63.0.104 --network-alias shop -p 8070:80`;
  await on("w1", `run -d --name old ${options}`, ...server("old"));
  await on("w1", `create --name new ${options}`, ...server("new"));
  expect(await expectFailure("w1", "start new")).toContain("address 10.63.0.104 of network apps is already in use");
  await on("w1", "stop old");
  await on("w1", "start new");
  await serves("http://w1:8070", "new");
  await waitForOutput(client, "wget -qO- shop", "new");
  await resolves("shop", "10.63.0.104");
  await on("w1", "stop new");
  await on("w1", "start old");
  await serves("http://w1:8070", "old");
  await resolves("shop", "10.63.0.104");
});

test("shows published ports in `docker port`, `docker ps` and `docker inspect` while the container runs", async () => {
  await on("w1", `run -d ${commonFlags} --name ports --network apps -p 8071:80 -P --expose 81`, ...server("ports"));
  expect(await on("w1", "port ports 80/tcp")).toBe("0.0.0.0:8071\n[::]:8071");
  expect(await on("w1", "port ports 81/tcp")).toMatch(/^0\.0\.0\.0:3\d{4}\n/);
  expect(await on("w1", "ps --filter name=ports --format {{.Ports}}")).toContain("0.0.0.0:8071->80/tcp");
  expect(JSON.parse(await on("w1", "inspect ports"))[0].HostConfig).toMatchObject({
    PortBindings: { "80/tcp": [{ HostIp: "", HostPort: "8071" }] },
    PublishAllPorts: true,
  });
  const second = `run -d ${commonFlags} --network apps -p 8071:80 busybox true`;
  expect(await expectFailure("w1", second)).toContain("Bind for 0.0.0.0:8071 failed: port is already allocated");
  await on("w1", "stop ports");
  expect(await on("w1", "port ports")).toBe("");
  await on("w1", `run -d ${commonFlags} --name bridged -p 8071:80`, ...server("bridged"));
  await serves("http://w1:8071", "bridged");
  expect(await expectFailure("w1", "start ports")).toContain("0.0.0.0:8071/tcp: address already in use");
  await on("w1", "rm -f bridged");
  await engine("w1", "start", "ports");
  await serves("http://w1:8071", "ports");
});

test("makes a port published on 127.0.0.1 reachable only from its own node", async () => {
  await on("w1", `run -d ${commonFlags} --name private --network apps -p 127.0.0.1:8072:80`, ...server("private"));
  await expect.poll(() => fetchFromHost("w1", "http://127.0.0.1:8072")).toBe("private");
  expect(await on("w1", "port private")).toBe("80/tcp -> 127.0.0.1:8072");
  expect(await fetchFromClient("http://w1:8072")).toBeUndefined();
  expect(await fetchFromHost("client", `http://[${lab.host("w1").address6}]:8072`)).toBe("");
});

test("makes host-mode ports of containers and tasks reachable over IPv6", async () => {
  await on("w1", `run -d ${commonFlags} --network apps -p 8073:80`, ...server("container"));
  const port = "--publish mode=host,published=8074,target=80 --constraint node.hostname==w1";
  await on("m1", `service create -d --name direct --stop-signal KILL ${port}`, ...server("task"));
  await waitForContainers("direct", 1);
  const overIpv6 = (published: number) =>
    expect.poll(() => fetchFromHost("client", `http://[${lab.host("w1").address6}]:${published}`));
  await overIpv6(8073).toBe("container");
  await overIpv6(8074).toBe("task");
  expect(await on("w1", "ps --filter name=direct --format {{.Ports}}")).toContain("0.0.0.0:8074->80/tcp");
});

test("allows a network to be removed and recreated while a stopped container is attached to it", async () => {
  await on("m1", "network create -d overlay --attachable temporary");
  await on("w1", `run -d ${commonFlags} --name orphan --network temporary -p 8075:80`, ...server("orphan"));
  expect(await expectFailure("m1", "network rm temporary")).toContain("in use by container orphan");
  await on("w1", "stop orphan");
  await on("m1", "network rm temporary");
  expect(await expectFailure("w1", "start orphan")).toContain("network temporary not found");
  await on("m1", "network create -d overlay --attachable --subnet 10.64.0.0/24 temporary");
  await on("w1", "start orphan");
  await serves("http://w1:8075", "orphan");
  await waitForOutput({ host: "w1", id: "orphan" }, "nslookup -type=a dns-client | grep -c 10.63 || :", "0");
  expect(await on("w1", "exec orphan hostname -i")).toMatch(/^10\.64\.0\./);
  await on("w1", "rm -f orphan");
  await on("m1", "network rm temporary");
});

test("does not let stopped containers use up the addresses of a subnet", async () => {
  await on("m1", "network create -d overlay --attachable --subnet 10.65.0.0/24 --ip-range 10.65.0.8/31 tiny");
  for (const name of ["first", "second"])
    await on("w1", `create ${commonFlags} --name ${name} --network tiny`, ...server(name));
  await on(
    "m1",
    "service create -d --name needy --network tiny --endpoint-mode dnsrr --stop-signal KILL",
    ...server("needy"),
  );
  await waitForContainers("needy", 1);
  await on("w1", "start first");
  expect(await expectFailure("w1", "start second")).toContain("no address left on network tiny");
});
