import { afterAll, beforeAll, expect, test } from "vitest";
import { call } from "../../../deploy/tools/unix-http.ts";
import { docker, engine, removeAllServices, waitForContainers, waitUntilHealthy } from "../harness/cluster.ts";

/* Tests what a proxy or dashboard in a container can do with the read-only Docker socket. */

beforeAll(waitUntilHealthy);
afterAll(removeAllServices);

test("provides read-only API access to a container that has `skein.docker-socket=view`", async () => {
  const mount = "type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock,readonly";
  const options = ["--mode", "global", "--container-label", "skein.docker-socket=view", "--mount", mount];
  await docker("m1", "service", "create", "-d", "--name", "proxy", ...options, "busybox", "sleep", "9999");
  for (const { host, id } of await waitForContainers("proxy", 5)) {
    await engine(host, "exec", id, "test", "-S", "/var/run/docker.sock");
    const socket = await engine(host, "inspect", "--format", "{{(index .Mounts 0).Source}}", id);
    const ask = (path: string, method: "GET" | "DELETE" = "GET") =>
      call({ socket, path, method, timeoutMs: 20_000 }).then(({ status }) => status);
    expect(await ask("/services")).toBe(host.startsWith("m") ? 200 : 503);
    expect(await ask(`/containers/${id}/json`)).toBe(200);
    expect(await ask("/services/proxy", "DELETE")).toBe(403);
    expect(await ask(`/containers/${id}?force=1`, "DELETE")).toBe(403);
  }
});
