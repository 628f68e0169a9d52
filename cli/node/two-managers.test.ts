import { expect, it, onTestFinished } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

it("warns in node promote and node ls while the cluster has two managers", async () => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  cluster.play("nodes w1 w2");
  const getWarning = async (...args: string[]) => (await skein(["node", ...args], { host: cluster.host })).stderr;
  expect(await getWarning("ls")).toBe("");
  expect(await getWarning("promote", "w1")).toMatch(/two managers.*"skein node promote w2"/);
  expect(await getWarning("ls")).toMatch(/two managers.*"skein node promote w2"/);
  expect(await getWarning("promote", "w2")).toBe("");
});
