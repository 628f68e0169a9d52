import { afterAll, beforeAll, expect, it } from "vitest";
import { until } from "../../../deploy/tools/until.ts";
import { runLogged, sleep } from "./fault-checks.ts";
import { createService, SwarmLab } from "./swarm-lab.ts";

/* Moves services whose tasks exit after the switch. A task exits only if its file in /srv existed when it started. */

const lab = new SwarmLab(process.env["SKEIN_LAB"] ?? "takeox", { managers: 1, workers: 0 });
const deploy = "stack deploy --resolve-image never -c /root/app.json app";

function countRuns(name: string): Promise<number> {
  return lab.sh("m1", `wc -l </var/lib/docker/volumes/app_${name}/_data/runs`).then(Number);
}

function createExitingService(name: string, exit: string, restartPolicy: object): object {
  const script = `echo run >>/data/runs; if [ -e /srv/${name} ]; then ${exit}; fi; ${sleep}`;
  const volumes = ["/srv:/srv:ro", `${name}:/data`];
  return createService("busybox", script, { volumes }, { restart_policy: restartPolicy });
}

beforeAll(async () => {
  await lab.startSwarm("5s");
  await lab.sh("m1", "touch /srv/loop /srv/done");
  const services = {
    crash: createExitingService("crash", "sleep 3; exit 1", { delay: "1s" }),
    batch: createExitingService("batch", "sleep 2; exit 0", { delay: "1s" }),
    once: createExitingService("once", "sleep 2; exit 0", { condition: "none" }),
    late: createExitingService("late", "sleep 10; exit 1", { delay: "1s", max_attempts: 1 }),
    loop: createExitingService("loop", "sleep 3; exit 1", { delay: "1s" }),
    done: createExitingService("done", "exit 0", { condition: "none" }),
  };
  const volumes = Object.fromEntries(Object.keys(services).map((name) => [name, {}]));
  const stack = { version: "3.8", services, volumes };
  await lab.sh("m1", `cat >/root/app.json && docker ${deploy}`, JSON.stringify(stack));
  await until({ what: "the tasks to run", timeoutMs: 120_000, everyMs: 1_000 }, async () => {
    const replicas = await lab.sh("m1", "docker service ls --format '{{.Name}} {{.Replicas}}'");
    return (
      replicas.match(/(crash|batch|once|late) 1\/1/g)?.length === 4 && (await countRuns("loop").catch(() => 0)) > 3
    );
  });
});
afterAll(() => lab.stop());

it.each(["start", "back"])(
  "`takeover %s` waits for a new crash loop, and runs no finished task again",
  async (name) => {
    await lab.sh("m1", "touch /srv/crash /srv/batch /srv/once");
    let confirmation: Promise<unknown> | undefined;
    const failure = await runLogged(lab, `${name} --timeout 30s bob@m1`, (line) => {
      const advice = /`([^`]+one-off=true app_once)`/.exec(line)?.[1];
      if (advice !== undefined) confirmation ??= lab.sh("m1", advice);
    });
    await confirmation;
    expect(confirmation !== undefined).toBe(name === "start");
    expect(failure).toMatchObject({ code: 1, output: expect.stringMatching(/timed out waiting .*app_crash/) });
    if (name === "start") expect(failure.output).toContain("service app_loop: its tasks keep exiting in Swarm");
    await lab.sh("m1", "rm /srv/crash");
    const { code, output } = await runLogged(lab, `${name} bob@m1`);
    expect(code, output).toBe(0);
    expect(output).toContain("service app_batch has exited with code 0");
    expect(output).toContain("service app_loop had tasks that kept exiting");
    expect(output).toContain(`service app_once ${name === "start" ? "has exited with code 0" : "was scaled to 0"}`);
    // The switch to Skein has interrupted the first run of `once`.
    expect([await countRuns("once"), await countRuns("done")]).toEqual([2, 1]);
  },
);

it("restarts a service whose attempts each fail after ten seconds, with the default of --monitor", async () => {
  lab.switchFlags = "";
  await lab.sh("m1", "touch /srv/late");
  let repair: Promise<unknown> | undefined;
  const { code, output } = await runLogged(lab, "start bob@m1", (line) => {
    if (line.includes("Restarting service app_late")) repair ??= lab.sh("m1", "rm /srv/late");
  });
  await repair;
  expect({ code, output }).toEqual({ code: 0, output: expect.stringContaining("Restarting service app_late") });
  expect(await lab.sh("m1", "skein service ls --format '{{.Name}} {{.Replicas}}'")).toContain("app_late 1/1");
  expect([await countRuns("once"), await countRuns("done")]).toEqual([2, 1]);
});

it("starts no task, finished or not, when the unchanged stack is deployed", async () => {
  const listTasks = () => lab.sh("m1", "skein service ps --quiet app_once app_done app_late");
  const before = await listTasks();
  await lab.sh("m1", `docker -H unix:///run/skein/skein.sock ${deploy} && skein ${deploy} --detach`);
  expect(await lab.sh("m1", "skein service ls --format '{{.Name}} {{.Replicas}}'")).toMatch(/done 0\/0.*once 0\/0/s);
  expect(await listTasks()).toBe(before);
});
