import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  removeAllServices,
  skein,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/*
 * Moves a volume between real engines while a task is writing to the volume. For databases and failures, see
 * volume-move.long.ts.
 */

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(async () => {
  await removeAllServices();
  await eventually("the removal of the volumes", async () => {
    for (const host of ["w1", "w2"]) await dockerTry(host, "volume", "rm", "moved_data");
    return !(await skein("m1", "volume", "ls", "-q")).includes("moved_data");
  });
});

test("moves a volume including the task's last write, and keeps the old copy", async () => {
  await engine("w1", "run", "--rm", "-v", "moved_data:/data", "busybox", "sh", "-c", "echo created >/data/log");
  await eventually("the report of the volume", async () =>
    /moved_data +w1 +available/.test(await skein("m1", "volume", "ls")),
  );
  const script =
    "trap 'echo stopped >>/data/log; exit' TERM; echo started >>/data/log; while :; do date >/data/now; sleep 0.1; done";
  const options = ["--name", "moved", "--no-resolve-image", "--mount", "src=moved_data,dst=/data"];
  await docker("m1", "service", "create", "-d", ...options, "busybox", "sh", "-c", script);
  const readLog = async (): Promise<string> => {
    const [{ host, id } = { host: "", id: "" }] = await waitForContainers("moved", 1);
    return `${host}: ${(await engine(host, "exec", id, "cat", "/data/log")).replaceAll("\n", " ")}`;
  };
  await expect.poll(readLog).toBe("w1: created started");

  expect(await skein("m2", "service", "move", "moved", "--to", "w2")).toContain("Moved moved.1 from w1 to w2");

  await expect.poll(readLog).toBe("w2: created started stopped started");
  expect(await skein("m1", "volume", "ls")).toMatch(/moved_data +w1 +old copy.*moved_data +w2 +in use/s);
  expect(await engine("w2", "volume", "ls", "-q", "--filter", "label=skein.staging")).toBe("");
});
