import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, engine, eventually, fetchFromClient, lab, measureSeconds } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/* A worker loses the only manager. Each test continues the previous one. */

const services = {
  web: "-p 8001:80 --network back",
  db: "-p 8002:80 --network back --mount src=db,dst=/data",
  sick: "-p 8003:80 --health-cmd ls</tmp/ok --health-interval 2s --health-retries 2",
  secret: "-p 8004:80 --secret key",
  standby: "-p 8005:80 --mount src=copied,dst=/data --label skein.standby=1h",
  encrypted: "-p 8006:80 --network private",
};
type Name = keyof typeof services;
const script = "mkdir -p /data; touch /tmp/ok; echo -n x >>/data/index.html; exec httpd -f -h /data";

const findContainer = (name: Name): Promise<string> => engine("w1", "ps", "-lq", "-f", `name=^${name}\\.`);
const listRunning = async (): Promise<string[]> =>
  (await engine("w1", "ps", "--format", '{{.Label "com.docker.swarm.service.name"}}')).split("\n").sort();

async function untilStarts(name: Name, count?: number): Promise<void> {
  const url = `http://${lab.host("w1").address}:${8001 + Object.keys(services).indexOf(name)}/`;
  await eventually(`start ${count} of ${name}`, async () => {
    const starts = await fetchFromClient(url);
    return starts !== undefined && starts.length === (count ?? starts.length);
  });
}

beforeAll(async () => {
  await startSmallLab(lab, 1);
  await docker("m1", "network", "create", "-d", "overlay", "back");
  await docker("m1", "network", "create", "-d", "overlay", "--opt", "encrypted", "private");
  await docker("m1", "secret", "create", "key", import.meta.filename);
  const create = "service create -q --no-resolve-image --constraint node.role==worker --stop-grace-period 1s";
  await Promise.all(
    Object.entries(services).map(([name, options]) =>
      docker("m1", ...`${create} --name ${name} ${options} busybox sh -c`.split(" "), script),
    ),
  );
});

afterAll(() => lab.down());

test("restarts crashed and unhealthy containers, even if they fail together with the manager", async () => {
  const crashing = await Promise.all((["web", "db", "secret", "standby", "encrypted"] as const).map(findContainer));
  await lab.kill("m1");
  await engine("w1", "kill", ...crashing);
  await engine("w1", "exec", await findContainer("sick"), "rm", "/tmp/ok");
  console.log(`back after a crash: ${await measureSeconds(() => untilStarts("db", 2))} s`);
  for (const name of ["web", "secret", "encrypted", "sick"] as const) await untilStarts(name, 2);
  expect(await listRunning()).not.toContain("standby");
});

test("starts the tasks that need no secrets after a power failure", async () => {
  await lab.kill("w1");
  await lab.start("w1");
  console.log(`back after a boot: ${await measureSeconds(() => untilStarts("db", 3))} s`);
  for (const name of ["web", "sick", "encrypted"] as const) await untilStarts(name, 3);
  expect(await engine("w1", "exec", await findContainer("web"), "wget", "-qO-", "http://db/")).toBe("xxx");
  expect(await listRunning()).toEqual(["db", "encrypted", "sick", "web"]);
});

test("serves a container that an operator starts", async () => {
  await engine("w1", "start", await findContainer("standby"));
  await untilStarts("standby", 2);
});

test("keeps the restarted containers when the manager returns", async () => {
  await lab.start("m1");
  await untilStarts("secret", 3);
  for (const name of ["web", "db", "sick"] as const) await untilStarts(name, 3);
  await untilStarts("standby", 2);
  expect(await docker("m1", "service", "ps", "db", "--format", "{{.CurrentState}}")).toMatch(/^Running[^\n]*$/);
});
