import { once } from "node:events";
import type { AddressInfo } from "node:net";
import hooks from "node:perf_hooks";
import { afterEach, expect, test, vi } from "vitest";
import { FakeManager, sample } from "../manager/api/test/fake-manager.ts";
import { FakeNode } from "../manager/api/test/fake-node.ts";
import { asId } from "../model/shared/id.ts";
import { serveMetrics } from "./metrics-server.ts";

const cleanups: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

async function scraper(node: FakeNode): Promise<(path: string) => Promise<{ status: number; text: string }>> {
  const server = await serveMetrics("127.0.0.1:0", node, "1.2.3");
  cleanups.push(() => once(server.close(), "close"));
  const { port } = server.address() as AddressInfo; // The cast is safe because the server listens on a TCP port, not on a Unix socket.
  return async (path) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers: { connection: "close" } });
    return { status: response.status, text: await response.text() };
  };
}

test("serves current cluster metrics on the leader only", async () => {
  const [node, fake] = [new FakeNode(), new FakeManager()];
  const web = sample.service("web", sample.spec("web", { Mode: { Replicated: { Replicas: 3 } } }));
  fake.put("service", {
    ...web,
    updateStatus: { state: "paused", startedAt: 0, message: "", failure: { cause: "exit 1" } },
  });
  fake.put("task", sample.task("t1", web));
  const error = "task: non-zero exit (137): out of memory";
  fake.put("task", sample.task("t0", web, { status: { state: "failed", timestamp: 9_000, message: "", error } }));
  const canary = sample.service("canary", sample.spec("canary", { Labels: { "com.docker.stack.namespace": "shop" } }));
  fake.put("service", {
    ...canary,
    updateStatus: { state: "paused", startedAt: 0, message: "", hold: { phase: "canary_waiting" } },
    automaticRollback: { at: 5_000, restoredSpecVersion: canary.specVersion },
  });
  const revisions = ["failed", "complete"].map((state, index) => ({
    kind: "deploy",
    state,
    finishedAt: 7_000 + index,
  }));
  vi.spyOn(fake, "view").mockReturnValue({ ...fake.view(), stack: () => ({ revisions }) });
  const runs = {
    history: [
      { due: 0, outcome: "failed" as const },
      { due: 1, outcome: "skipped" as const },
      { due: 2, outcome: "running" as const },
    ],
  };
  fake.put("service", sample.service("dump", sample.spec("dump", { Mode: { ReplicatedJob: {} } }), { runs }));
  const agent = sample.service("agent", sample.spec("agent", { Mode: { Global: {} } }));
  const status = { state: "ready", timestamp: 0, message: "" } as const;
  fake.put("service", agent);
  fake.put("task", sample.task("t2", agent, { slot: 0, nodeId: asId("n1"), desiredState: "ready", status }));
  fake.put(
    "node",
    sample.node("n1", "w1", { conditions: [{ kind: "flapping", since: 0, detail: "", state: "active" }] }),
  );
  fake.states.set(asId("n1"), { leader: false, reachable: false });
  node.presumed = { manager: fake, confirm: async () => true };
  const scrape = await scraper(node);
  const led = await scrape("/metrics");
  expect(led.status).toBe(200);
  for (const line of [
    'skein_build_info{version="1.2.3"} 1',
    "swarm_manager_leader 1",
    'swarm_manager_nodes{state="ready"} 1',
    'swarm_manager_tasks_total{state="running"} 1',
    'swarm_manager_nodes{state="down"} 0',
    "swarm_manager_services_total 4",
    'skein_service_tasks_desired{service="agent"} 1',
    'skein_manager_reachable{node="w1"} 0',
    'skein_node_condition{node="w1",condition="flapping"} 1',
    'skein_service_tasks_running{service="web"} 1',
    'skein_service_tasks_desired{service="web"} 3',
    'skein_job_last_run{service="dump",outcome="failed"} 1',
    'skein_service_update_state{service="web",state="paused"} 1',
    'skein_service_update_failed{service="web"} 1',
    'skein_service_update_failed{service="canary"} 0',
    'skein_service_automatic_rollback_timestamp_seconds{service="canary"} 5',
    'skein_service_oom_exit_timestamp_seconds{service="web"} 9',
    'skein_stack_last_failure_timestamp_seconds{stack="shop"} 7',
  ]) {
    expect(led.text.split("\n")).toContain(line);
  }
  node.presumed = undefined;
  const { text } = await scrape("/metrics");
  expect(text).toContain("swarm_manager_leader 0");
  expect(text).not.toContain('service="web"');
  expect(text).toContain("swarm_manager_services_total 0");
  expect((await scrape("/")).status).toBe(404);
});

test("reports a clear error when the metrics port is in use", async () => {
  const server = await serveMetrics("127.0.0.1:0", new FakeNode(), "1.2.3");
  cleanups.push(() => once(server.close(), "close"));
  const { port } = server.address() as AddressInfo; // The cast is safe because the server listens on a TCP port, not on a Unix socket.
  await expect(serveMetrics(`127.0.0.1:${port}`, new FakeNode(), "1.2.3")).rejects.toThrow(
    `--metrics-addr 127.0.0.1:${port}: listen EADDRINUSE`,
  );
});

test("does not sample the event loop delay with a frequent timer", async () => {
  const monitor = vi.spyOn(hooks, "monitorEventLoopDelay");
  cleanups.push(async () => monitor.mockRestore());
  const scrape = await scraper(new FakeNode());
  for (const [options] of monitor.mock.calls) expect(options?.resolution).toBeGreaterThanOrEqual(60_000);
  const names = (await scrape("/metrics")).text.match(/^nodejs_eventloop_lag\w*/gm);
  expect(names).toEqual(["nodejs_eventloop_lag_seconds"]);
});
