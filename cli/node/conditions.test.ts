import { expect, it, onTestFinished } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

it("shows each condition and its effect in node ls and service explain", async () => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  for (const line of ["nodes n1 n2", "create api", "describe n1 hang=stuck", "describe n2 memory=low", "wait 30000"])
    cluster.play(line);
  for (const args of [
    ["node", "ls"],
    ["service", "explain", "api"],
  ]) {
    const { stdout } = await skein(args, { host: cluster.host });
    expect(stdout).toMatch(/runtime hung: stuck; stateless tasks move to other nodes/);
    expect(stdout).toMatch(/low memory: .*; new tasks prefer other nodes/);
  }
});
