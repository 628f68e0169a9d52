import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { run } from "../../../deploy/tools/command.ts";
import { eventually, labName, splitLines } from "../harness/cluster.ts";

/*
 * Tests one overlay network with 100 services. The tasks of these services run on w1, together with eight clients. The
 * test updates a service that runs on w2.
 */

const lab = new Lab(`${labName.slice(0, 5)}big`);
const [services, callers] = [100, 8];
const serve = ["busybox", "sh", "-c", "echo ok >/tmp/index.html; trap exit TERM; httpd -f -h /tmp & wait"];
const setupMs = 480_000;

async function runDocker(socket: string, args: readonly string[]): Promise<string> {
  return (await run(["docker", "-H", `unix://${socket}`, ...args])).stdout.trim();
}
const swarm = (...args: readonly string[]): Promise<string> => runDocker(lab.host("m1").skeinSocket, args);
const w1 = (...args: readonly string[]): Promise<string> => runDocker(lab.host("w1").engineSocket, args);
const callerIds = async (): Promise<readonly string[]> => splitLines(await w1("ps", "-q", "-f", "name=caller"));

function create(name: string, node: string, options: string): Promise<string> {
  const common = `service create -d --no-resolve-image --network crowd --name ${name} --constraint node.hostname==${node}`;
  return swarm(...`${common} ${options}`.split(" "), ...serve);
}

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 2, agents: true, images });
  await swarm("network", "create", "-d", "overlay", "crowd");
  await create("web", "w2", "--replicas 3 -p 8080:80 --update-order start-first --update-monitor 1s");
  await create("caller", "w1", `--replicas ${callers}`);
  for (let at = 1; at <= services; at += 1) await create(`s${at}`, "w1", "--replicas 1");
  const replicas = async (): Promise<readonly string[]> =>
    splitLines(await swarm("service", "ls", "--format", "{{.Replicas}}"));
  await eventually(
    "all tasks to run",
    async () => (await replicas()).every((line) => /^(\d+)\/\1$/.test(line)),
    setupMs,
  );
});
afterAll(() => lab.down());

test("needs at most two ARP entries per container when eight containers call 100 services", async () => {
  const pids = splitLines(await w1("inspect", "-f", "{{.State.Pid}}", ...splitLines(await w1("ps", "-q"))));
  const inEach = (command: string) =>
    run(lab.wrapCommand("w1", ["sh", "-ec", `for pid in ${pids.join(" ")}; do nsenter -t $pid -n ${command}; done`]));
  await eventually("subnet routes in all containers", async () => {
    return (await inEach("ip route")).stdout.match(/\.128\/25 via/g)?.length === pids.length;
  });
  for (const id of await callerIds()) {
    const output = await w1("exec", id, "sh", "-c", `for n in $(seq ${services}); do wget -qO- http://s$n/; done`);
    expect(splitLines(output)).toEqual(Array.from({ length: services }, () => "ok"));
  }
  const bridges = `for ns in ${lab.host("w1").stateDirectory}/skein/network/netns/*; do nsenter --net=$ns ip -4 neigh; done`;
  const listed =
    (await inEach("ip -4 neigh")).stdout + (await run(lab.wrapCommand("w1", ["sh", "-ec", bridges]))).stdout;
  const dynamic = splitLines(listed.trim()).filter((line) => !line.includes("PERMANENT"));
  console.log(`${dynamic.length} dynamic ARP entries for ${pids.length} containers`);
  expect(dynamic.length).toBeLessThanOrEqual(2 * pids.length);
});

test("loses no request to the virtual IP or the routing mesh during a rolling update", async () => {
  const [caller = ""] = await callerIds();
  const request = (url: string): string => `(timeout 10 wget -qO- ${url} 2>&1 || echo "lost ${url}") &`;
  const requests = `${request("http://web/")} ${request(`http://${lab.host("m1").address}:8080/`)}`;
  const load = w1("exec", caller, "sh", "-c", `until [ -e /tmp/stop ]; do ${requests} usleep 50000; done; wait`);
  try {
    await swarm("service", "update", "--quiet", "--force", "--no-resolve-image", "web");
    const onW2 = async (): Promise<readonly string[]> =>
      splitLines(await runDocker(lab.host("w2").engineSocket, ["ps", "-q"]));
    await eventually("the last old task to stop", async () => (await onW2()).length === 3);
  } finally {
    await w1("exec", caller, "touch", "/tmp/stop");
  }
  const responses = splitLines(await load);
  console.log(`${responses.length} requests`);
  expect(responses.length).toBeGreaterThan(50);
  expect(responses.filter((response) => response !== "ok")).toEqual([]);
});
