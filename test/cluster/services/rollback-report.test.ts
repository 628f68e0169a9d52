import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { type TestCluster, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

test("`service history` shows why an update was rolled back, and the audit log records `service dismiss`", async () => {
  const manager = assertPresent((await startSwarm(cluster, 1, 0))[0], "the manager");
  manager.engine.images.add("busybox:latest");
  const run = (line: string) =>
    skein(line.split(" "), { host: `unix://${manager.socket}`, directory: cluster.directory });
  await run("service create -d --no-resolve-image --name web --update-failure-action rollback busybox:latest");
  expect((await run("service history web")).stdout).not.toContain("ERROR");
  expect((await run("service dismiss web")).stderr).toContain("service web has no automatic rollback to dismiss");

  await run("service update -d --no-resolve-image --image missing:2 web");
  await until("the rollback", async () =>
    (await manager.request("GET", "/services/web")).body.UpdateStatus?.State.startsWith("rollback"),
  );
  expect(await run("service dismiss web")).toMatchObject({ exitCode: 0, stdout: "web\n" });
  expect((await run("service history web")).stdout).toMatch(/^2 .* update failed: No such image: missing:2/m);
  expect((await run("audit")).stdout).toContain("service dismiss web");

  await run("service scale -d web=3");
  const format = "{{.Revision}}:{{.Changes}}:{{.RolledBackTo}}";
  expect((await run(`service history --format ${format} web`)).stdout).toBe(
    "3:replicas 1 → 3:\n2:image busybox:latest → missing:2:1\n1:created:\n",
  );
});
