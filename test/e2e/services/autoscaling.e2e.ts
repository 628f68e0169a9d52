import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  removeAllServices,
  skein,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(removeAllServices);

test("scales a service automatically as its load changes", async () => {
  const scaled = ["skein.autoscale=1..3", "skein.autoscale.cpu=20%", "skein.autoscale.settle=10s"];
  const labels = scaled.flatMap((label) => ["--label", label]);
  const work = "trap 'exit 0' TERM; until test -f /calm; do :; done; while :; do sleep 1; done";
  const args = ["--quiet", "--name", "busy", ...labels, "--limit-cpu", "0.2", "busybox", "sh", "-c", work];
  await docker("m1", "service", "create", ...args);
  await waitForContainers("busy", 3);
  const replicas = async (): Promise<string> =>
    await docker("m1", "service", "ls", "--format", "{{.Name}} {{.Replicas}}");
  expect(await replicas()).toBe("busy 3/3");
  const used = splitLines(await skein("m1", "top", "--format", "{{.Name}} {{.CPU}}", "busy"));
  expect(used.map((line) => line.replace(/\.\d%$/, "%")).sort()).toEqual(
    [1, 2, 3].map((slot) => expect.stringMatching(`^busy.${slot} (1\\d|2\\d)%$`)),
  );
  await docker("m2", "service", "update", "--quiet", "--env-add", "MODE=calm", "busy");
  const updated = await waitForContainers("busy", 3);
  for (const { id } of updated) await docker("m1", "exec", id, "touch", "/calm");
  await waitForContainers("busy", 1);
  expect(await replicas()).toBe("busy 1/1");
});
