import { generateX25519Identity } from "age-encryption";
import { expect, test } from "vitest";
import type { TestCluster } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

test("rejects a service whose dump could be restored into two volumes", async () => {
  const { request } = await cluster.start("m1");
  await request("POST", "/swarm/init", {});
  const target = { Name: "nas", URL: "/nas", Key: await generateX25519Identity(), SkipCheck: true };
  expect((await request("POST", "/skein/v1/backups/targets", target)).status).toBe(200);
  const Mounts = [
    { Type: "volume", Source: "data", Target: "/data" },
    { Type: "volume", Source: "uploads", Target: "/uploads" },
  ];
  const created = await request("POST", "/services/create", {
    Name: "db",
    Labels: { "skein.backup.to": "nas", "skein.backup.command": "dump", "skein.backup.restore-command": "load" },
    TaskTemplate: { ContainerSpec: { Image: "busybox", Mounts } },
  });
  expect([created.status, created.body.message]).toEqual([400, expect.stringContaining("(data or uploads)")]);
});
