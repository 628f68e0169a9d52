import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, removeAllServices, skein, splitLines, waitUntilHealthy } from "../harness/cluster.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-redeploy-"));

beforeAll(() => waitUntilHealthy());
afterAll(async () => {
  await docker("m1", "stack", "rm", "--detach=false", "again");
  await removeAllServices();
  rmSync(directory, { recursive: true });
});

test("redeploys a stack with a fixed subnet and VXLAN ID while its old tasks are stopping", async () => {
  const deploy = { update_config: { monitor: "100ms" }, placement: { constraints: ["node.role==worker"] } };
  const services = {
    web: { image: "busybox:latest", command: ["httpd", "-f", "-h", "/etc"], stop_grace_period: "3s", deploy },
    probe: {
      image: "busybox:latest",
      command: ["sh", "-c", "until timeout 2 wget -qO- http://web/hostname; do sleep 0.2; done"],
      deploy: { mode: "replicated-job", placement: { constraints: ["node.role==manager"] } },
    },
  };
  const network = {
    ipam: { config: [{ subnet: "10.84.7.0/24" }] },
    driver_opts: { "com.docker.network.driver.overlay.vxlanid_list": "5084" },
  };
  const file = join(directory, "compose.yml");
  writeFileSync(file, JSON.stringify({ services, networks: { default: network } }));
  const args = ["stack", "deploy", "--resolve-image=never", "--timeout=180s", "-c", file, "again"];
  await skein("m1", ...args);
  await docker("m1", "stack", "rm", "again");
  await skein("m1", ...args);
  const states = splitLines(
    await docker("m1", "service", "ps", "--format={{.CurrentState}}", "again_probe", "again_web"),
  );
  expect(states.map((state) => state.split(" ")[0]).sort()).toEqual(["Complete", "Running"]);
});
