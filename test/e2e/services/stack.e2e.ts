import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  composeFile,
  docker,
  dockerTry,
  engine,
  eventually,
  fetchFromClient,
  lab,
  nodeNames,
  removeAllServices,
  runningContainers,
  skein,
  skeinTry,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(waitUntilHealthy);
afterAll(async () => {
  await docker("m1", "stack", "rm", "counter");
  await removeAllServices();
});

const clientAddress = (): string => lab.host("client").address;

describe("the counter stack", () => {
  test("creates the same services from a compose file with the `docker` CLI and with `skein`", async () => {
    await docker("m1", "stack", "deploy", "-c", composeFile, "counter");
    const byDocker = await getSpecs("counter");
    await docker("m1", "stack", "rm", "counter");
    await eventually("the stack to be gone", async () => {
      const networks = await docker(
        "m1",
        "network",
        "ls",
        "-q",
        "--filter",
        "label=com.docker.stack.namespace=counter",
      );
      return (await runningContainers()).length === 0 && networks === "";
    });
    await skein("m1", "stack", "deploy", "-c", composeFile, "counter");
    expect(await getSpecs("counter")).toEqual(byDocker);
    expect(Object.keys(byDocker)).toEqual(["counter_agent", "counter_redis", "counter_web"]);
    await waitForContainers("counter_web", 3);
    await waitForContainers("counter_redis", 1);
    await waitForContainers("counter_agent", 5);
  });

  test("restarts nothing when the same file is deployed again", async () => {
    const before = await runningContainers();
    await docker("m2", "stack", "deploy", "-c", composeFile, "counter");
    await skein("m3", "stack", "deploy", "-c", composeFile, "counter");
    const after = await runningContainers();
    expect(after.map(({ id }) => id).sort()).toEqual(before.map(({ id }) => id).sort());
    expect(await docker("m1", "stack", "ls", "--format", "{{.Name}} {{.Services}}")).toBe("counter 3");
    expect(splitLines(await docker("m1", "stack", "services", "counter", "-q"))).toHaveLength(3);
    expect(
      splitLines(await docker("m1", "stack", "ps", "counter", "-q", "--filter", "desired-state=running")),
    ).toHaveLength(9);
  });

  test.each(nodeNames)("balances requests to a published port across all replicas (on %s)", async (host) => {
    await eventually("the page", () => fetchFromClient(`http://${lab.host(host).address}:8080/`));
    const script = `for i in $(busybox seq 100); do busybox timeout 5 busybox wget -qO- http://${lab.host(host).address}:8080/ || echo FAILED; done`;
    const { stdout } = await lab.exec("client", ["sh", "-c", script]);
    const values = (key: string): string[] =>
      [...stdout.matchAll(new RegExp(`^${key}: (.+)$`, "gm"))].map((match) => match[1] ?? "");
    expect(stdout).not.toContain("FAILED");
    expect(values("client")).toHaveLength(100);
    expect(new Set(values("client"))).toEqual(new Set([clientAddress()]));
    expect(new Set(values("task")).size).toBe(3);
    const counts = values("count").map(Number);
    expect(counts.every((count, index) => index === 0 || count > (counts[index - 1] ?? 0))).toBe(true);
  });

  test("lets a container use the service name `redis` to reach a task on another node", async () => {
    const [redis] = await runningContainers("counter_redis");
    const others = (await runningContainers("counter_web")).filter(({ host }) => host !== redis?.host);
    expect(others.length).toBeGreaterThan(0);
    for (const { host, id } of others) {
      const response = await engine(host, "exec", id, "sh", "-c", "printf 'PING\\r\\nQUIT\\r\\n' | nc -w 2 redis 6379");
      expect(response).toContain("+PONG");
      const service = await engine(host, "exec", id, "nslookup", "redis");
      const tasks = await engine(host, "exec", id, "nslookup", "tasks.redis");
      expect(parseAddress(service)).not.toBe(parseAddress(tasks));
    }
  });

  test("routes a container's outbound traffic through its node", async () => {
    const [web] = await runningContainers("counter_web");
    const listener = lab.exec("client", [
      "busybox",
      "timeout",
      "180",
      "busybox",
      "nc",
      "-l",
      "-p",
      "9999",
      "-e",
      "busybox",
      "echo",
      "hello",
    ]);
    const printed = await eventually("a response from outside the cluster", async () => {
      const output = await engine(
        web?.host ?? "",
        "exec",
        web?.id ?? "",
        "sh",
        "-c",
        `nc -w 2 ${clientAddress()} 9999 </dev/null || true`,
      );
      return output === "" ? undefined : output;
    });
    expect(printed).toBe("hello");
    await listener;
  });

  test("returns the logs of every replica from any manager", async () => {
    const logs = await docker("m3", "service", "logs", "--raw", "counter_agent");
    expect(splitLines(logs).length).toBeGreaterThanOrEqual(5);
    const named = await docker("m2", "service", "logs", "counter_agent");
    expect(new Set([...named.matchAll(/@(\w+) +\|/g)].map((match) => match[1]))).toEqual(new Set(nodeNames));
    expect(await skein("m1", "service", "logs", "counter_agent")).toContain("counter_agent.");
  });

  test("serves the complete Docker API on one socket", async () => {
    const [web] = await runningContainers("counter_web");
    const host = web?.host ?? "";
    const id = web?.id ?? "";
    expect(splitLines(await docker(host, "ps", "-q", "--no-trunc"))).toContain(id);
    expect(await docker(host, "exec", id, "echo", "through the same socket")).toBe("through the same socket");
    expect(await docker(host, "images", "--format", "{{.Repository}}")).toContain("busybox");
    expect(await docker(host, "run", "--rm", "--network", "none", "busybox", "echo", "plain")).toBe("plain");
    await docker(host, "volume", "create", "precious");
    // Check that the named volume is kept. The lab's engine is older than the docker CLI, and its default is to prune
    // named volumes too.
    expect(await docker(host, "volume", "prune", "--force")).not.toContain("precious");
    expect(await docker(host, "volume", "rm", "precious")).toBe("precious");
    // The cast matches Docker's output format.
    const inspected = JSON.parse(await docker(host, "inspect", id)) as { Config: { Labels: Record<string, string> } }[];
    expect(inspected[0]?.Config.Labels["com.docker.swarm.service.name"]).toBe("counter_web");
    const interactive = await lab.exec(host, [
      "sh",
      "-c",
      `script -qec 'docker exec -it ${id} echo on-a-terminal' /dev/null`,
    ]);
    expect(interactive.stdout).toContain("on-a-terminal");
  });

  test("lists swarm networks on a worker with the same IDs as on managers", async () => {
    const [agent] = (await runningContainers("counter_agent")).filter(({ host }) => host === "w2");
    const format = "{{range .NetworkSettings.Networks}}{{println .NetworkID}}{{end}}";
    const ids = splitLines(await docker("w2", "inspect", "--format", format, agent?.id ?? ""));
    const facts = ["--format", "{{.ID}} {{.Name}} {{.Scope}} {{.Driver}}"];
    const [shown] = splitLines(await docker("m1", "network", "inspect", ...facts, "counter_counter"));
    expect(shown).toMatch(/^\w{25} counter_counter swarm overlay$/);
    expect(splitLines(await docker("w2", "network", "inspect", ...facts, ...ids))).toContain(shown);
  });

  test("replays missed events from any manager", async () => {
    const past = ["--since", "1h", "--until", "0s", "--filter", "type=service"];
    const replayedEvents = await docker("m2", "events", ...past, "--format", "{{.Action}} {{.Actor.Attributes.name}}");
    expect(splitLines(replayedEvents)).toContain("create counter_web");
  });

  test("lets managers reach task containers on every node", async () => {
    const [far] = (await runningContainers("counter_agent")).filter(({ host }) => host === "w2");
    const tasks = await docker("m1", "service", "ps", "counter_agent", "--no-trunc", "--format", "{{.Name}} {{.Node}}");
    const name = splitLines(tasks)
      .find((line) => line.endsWith(" w2"))
      ?.split(" ")[0];
    const ask = async (...args: string[]): Promise<string> => await docker("m3", ...args);
    expect(await ask("inspect", "--format", "{{.Id}}", name ?? "")).toBe(far?.id);
    expect(await ask("exec", name ?? "", "hostname")).toBe(await engine("w2", "exec", far?.id ?? "", "hostname"));
    const shell = (command: string) => lab.exec("m1", ["sh", "-c", command]);
    const sum = await shell(`head -c 20000000 /dev/zero | docker exec -i ${name} sh -c 'sha1sum; exit 7'; echo $?`);
    expect(splitLines(sum.stdout.trim())).toEqual([
      expect.stringMatching(/^59cc614a395ce5b3051bb78b51d6720c28318c96 /),
      "7",
    ]);
    expect((await shell(`script -qec 'docker exec -it ${name} tty' /dev/null`)).stdout).toContain("/dev/pts/0");
    const copied = await shell(
      `docker cp ${name}:/etc/hostname - | tar -xO && docker cp -L /etc/hosts ${name}:/from-m1`,
    );
    expect(copied.stdout.trim()).toBe(await ask("exec", name ?? "", "hostname"));
    expect(await ask("exec", name ?? "", "cat", "/from-m1")).toContain("localhost");
    expect(await ask("logs", far?.id.slice(0, 12) ?? "")).toBe(await engine("w2", "logs", far?.id ?? ""));
    expect(splitLines(await ask("top", name ?? "")).length).toBeGreaterThan(1);
    expect(await ask("stats", "--no-stream", "--format", "{{.ID}}", name ?? "")).toBe(far?.id.slice(0, 12));
    for (const host of ["m1", "m2", "m3"]) {
      expect(await docker(host, "exec", "counter_redis.1", "echo", "from", host)).toBe(`from ${host}`);
    }
    expect((await dockerTry("w1", "exec", name ?? "", "hostname")).stderr).toContain("No such container");
  });

  test("connects services across nodes with a user-defined overlay network", async () => {
    await docker("m1", "network", "create", "-d", "overlay", "private");
    expect(await docker("m2", "network", "ls", "--filter", "name=private", "--format", "{{.Driver}} {{.Scope}}")).toBe(
      "overlay swarm",
    );
    await docker(
      "m1",
      "service",
      "create",
      "--quiet",
      "--name",
      "peer",
      "--replicas",
      "5",
      "--network",
      "private",
      "busybox",
      "httpd",
      "-f",
      "-p",
      "80",
      "-h",
      "/bin",
    );
    const peers = await waitForContainers("peer", 5);
    for (const { host, id } of peers) {
      await eventually(`VIP of peer from ${host}`, async () => {
        const output = await engine(
          host,
          "exec",
          id,
          "sh",
          "-c",
          "for i in 1 2 3 4 5 6; do timeout 2 wget -qO /dev/null http://peer/busybox && echo ok; done; true",
        );
        return splitLines(output).length === 6;
      });
      const names = await engine(host, "exec", id, "nslookup", "tasks.peer");
      expect(new Set([...names.matchAll(/Address[^:]*: (10\.[\d.]+)$/gm)].map((match) => match[1])).size).toBe(5);
    }
    const rejected = await dockerTry("m1", "network", "rm", "private");
    expect(rejected.code).toBe(1);
    expect(rejected.stderr).toContain("is in use by");
    await docker("m1", "service", "rm", "peer");
    await docker("m1", "network", "rm", "private");
    expect(await docker("m3", "network", "ls", "-q", "--filter", "name=private")).toBe("");
  });
});

test("attaches a standalone container on a worker to an overlay network", async () => {
  await docker("m1", "network", "create", "-d", "overlay", "--attachable", "--subnet", "10.77.0.0/24", "lent");
  const page = "mkdir -p /www; hostname > /www/index.html; httpd -f -p 80 -h /www";
  const serve = ["busybox", "sh", "-c", page];
  await docker("m1", "service", "create", "--quiet", "--name", "shop", "--network", "lent", ...serve);
  const [task] = await waitForContainers("shop", 1);
  const args = ["--network", "lent", "--ip", "10.77.0.77", "--publish", "8097:80", "--hostname", "by-hand", ...serve];
  await docker("w1", "run", "--detach", "--name", "guest", ...args);
  const addressOf = async (host: string, id: string, name: string): Promise<string> =>
    parseAddress(await engine(host, "exec", id, "nslookup", name)) ?? "";
  await eventually("the service to resolve the container", async () => {
    const address = await addressOf(task?.host ?? "", task?.id ?? "", "guest").catch(() => "");
    const fetch = ["timeout", "5", "wget", "-qO-", `http://${address}/`];
    const found = await engine(task?.host ?? "", "exec", task?.id ?? "", ...fetch).catch(() => "");
    return found.trim() === "by-hand";
  });
  await docker("m2", "network", "create", "-d", "overlay", "--attachable", "elsewhere");
  const outsider = await dockerTry("w1", "run", "--rm", "--network", "elsewhere", "busybox", "nslookup", "guest");
  expect(outsider.stdout).toContain("can't find guest");
  expect(await docker("w1", "network", "ls", "--format", "{{.Name}}")).not.toContain("skein_gateway_");
  expect(await addressOf(task?.host ?? "", task?.id ?? "", "guest")).toBe("10.77.0.77");
  const shop = await addressOf("w1", "guest", "shop");
  expect(await docker("w1", "exec", "guest", "wget", "-qO-", `http://${shop}/`)).not.toBe("by-hand");
  expect((await fetchFromClient(`http://${lab.host("w1").address}:8097/`))?.trim()).toBe("by-hand");
  expect(await docker("m1", "service", "ls", "--format", "{{.Name}}")).not.toContain("attachment");

  await docker("w1", "network", "create", "own");
  const onBoth = ["--network", "own", "--network", "lent", "--publish", "8098:80", "--hostname", "on-both"];
  await docker("w1", "run", "--detach", "--name", "both", ...onBoth, ...serve);
  await expect.poll(() => docker("w1", "exec", "guest", "wget", "-qO-", "http://both/")).toBe("on-both");
  expect(await docker("w1", "exec", "both", "wget", "-qO-", `http://${shop}/`)).not.toBe("on-both");
  expect(await addressOf("w1", "both", "shop")).toBe(shop);
  expect((await fetchFromClient(`http://${lab.host("w1").address}:8098/`))?.trim()).toBe("on-both");

  await lab.killAgent("w1");
  await lab.start("w1");
  expect((await fetchFromClient(`http://${lab.host("w1").address}:8097/`))?.trim()).toBe("by-hand");
  await docker("w1", "rm", "--force", "guest", "both");
  await docker("w1", "network", "rm", "own");
  await docker("m1", "service", "rm", "shop");
  for (const name of ["lent", "elsewhere"]) {
    await eventually(`${name} to be free`, async () => (await dockerTry("m1", "network", "rm", name)).code === 0);
  }
  await docker("m1", "network", "create", "-d", "overlay", "services-only");
  const rejected = await dockerTry("m1", "run", "--rm", "--network", "services-only", "busybox", "true");
  expect(rejected.stderr).toContain("network services-only not manually attachable");
  await docker("m1", "network", "rm", "services-only");
});

test("starts a stack in `depends_on` order", async () => {
  const directory = mkdtempSync(join(tmpdir(), "skein-order-"));
  const deploy = (code: number) => {
    const text = `services:
  app:
    image: busybox
    command: sleep 100000
    stop_grace_period: 1s
    environment: { CODE: "${code}" }
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    image: busybox
    command: sh -c 'exit ${code}'
    depends_on: { db: { condition: service_healthy } }
  db:
    image: busybox
    command: sh -c 'sleep 2; touch /ready; sleep 100000'
    stop_grace_period: 1s
    healthcheck: { test: test -f /ready, interval: 500ms, retries: 20 }`;
    writeFileSync(join(directory, "compose.yml"), text);
    return skeinTry("m1", "stack", "deploy", "--resolve-image", "never", "-c", join(directory, "compose.yml"), "order");
  };
  try {
    expect((await deploy(0)).code).toBe(0);
    const [app] = await waitForContainers("order_app", 1);
    const [db] = await waitForContainers("order_db", 1);
    expect((app?.startedAt ?? "") > (db?.startedAt ?? "")).toBe(true);
    const failed = await deploy(3);
    expect(failed.code).toBe(1);
    expect(failed.stderr).toContain("order_migrate did not converge");
    expect(failed.stderr).toContain("Stack order was rolled back to revision 1");
    expect(await waitForContainers("order_app", 1)).toEqual([app]);
  } finally {
    await docker("m1", "stack", "rm", "order");
    rmSync(directory, { recursive: true });
  }
});

/** Returns the stack's service specs by name. Omits network IDs, because they differ between deployments. */
async function getSpecs(stack: string): Promise<Record<string, unknown>> {
  const names = splitLines(await docker("m1", "stack", "services", stack, "--format", "{{.Name}}")).sort();
  const entries = await Promise.all(
    names.map(async (name) => {
      const inspected = JSON.parse(await docker("m1", "service", "inspect", name)) as {
        Spec: Record<string, unknown>;
      }[]; // The cast matches Docker's output format.
      const text = JSON.stringify(inspected[0]?.Spec).replace(/"Target":"[0-9a-z]{25}"/g, '"Target":"(network)"');
      return [name, JSON.parse(text)] as const;
    }),
  );
  return Object.fromEntries(entries);
}

function parseAddress(nslookup: string): string | undefined {
  return [...nslookup.matchAll(/Address[^:]*: (10\.[\d.]+)$/gm)].at(-1)?.[1];
}
