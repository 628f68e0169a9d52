import { afterAll, beforeAll, expect, it } from "vitest";
import { until } from "../../../deploy/tools/until.ts";
import { runLogged, sleep } from "./fault-checks.ts";
import { createService, SwarmLab } from "./swarm-lab.ts";

/* Moves services whose tasks exit after the switch. A task exits only if its file in /srv existed when it started. */

const lab = new SwarmLab(process.env["SKEIN_LAB"] ?? "takeox", { managers: 1, workers: 0 });
const runs = "/var/lib/docker/volumes/app_once/_data/runs";

function createExitingService(name: string, exit: string, restartPolicy: object): object {
  const script = `echo run >>/data/runs; if [ -e /srv/${name} ]; then ${exit}; fi; ${sleep}`;
  const volumes = ["/srv:/srv:ro", `${name}:/data`];
  return createService("busybox", script, { volumes }, { restart_policy: restartPolicy });
}

beforeAll(async () => {
  await lab.startSwarm("5s");
  const services = {
    crash: createExitingService("crash", "sleep 3; exit 1", { delay: "1s" }),
    batch: createExitingService("batch", "sleep 2; exit 0", { delay: "1s" }),
    once: createExitingService("once", "sleep 2; exit 0", { condition: "on-failure" }),
  };
  const stack = { version: "3.8", services, volumes: { crash: {}, batch: {}, once: {} } };
  await lab.sh("m1", "docker stack deploy --resolve-image never -c - app", JSON.stringify(stack));
  await until({ what: "the tasks to run", timeoutMs: 120_000, everyMs: 1_000 }, async () => {
    const replicas = await lab.sh("m1", "docker service ls --format '{{.Replicas}}'");
    return replicas === "1/1\n1/1\n1/1";
  });
});
afterAll(() => lab.stop());

it.each(["start", "back"])("`takeover %s` waits for a crashing task, but not for tasks that exit 0", async (name) => {
  await lab.sh("m1", `touch /srv/crash /srv/batch /srv/once && : >${runs}`);
  const failure = await runLogged(lab, `${name} --timeout 30s bob@m1`);
  expect(failure).toMatchObject({ code: 1, output: expect.stringMatching(/timed out waiting .*app_crash/) });
  await lab.sh("m1", "rm /srv/crash");
  const { code, output } = await runLogged(lab, `${name} bob@m1`);
  expect(code, output).toBe(0);
  for (const service of ["app_batch", "app_once"])
    expect(output).toContain(`service ${service} has exited with code 0`);
  expect(await lab.sh("m1", `cat ${runs}`)).toBe("run");
});
