import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import type { Host } from "../../../cli/machine/host.ts";
import type { NodeApi } from "../../../cli/machine/node-api.ts";
import { importObjects } from "../../../cli/takeover/import.ts";
import { createPlan, ports } from "../../../cli/takeover/plan.ts";
import {
  getFinishSteps,
  moveToSkein,
  readSwarmSnapshot,
  returnToSwarm,
  saveSwarmState,
} from "../../../cli/takeover/steps.ts";
import { runSteps, type Takeover } from "../../../cli/takeover/takeover.ts";
import { ApiError } from "../../../client/api/api.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { until } from "../../../deploy/tools/until.ts";
import { guestAddress, startVm, type Vm } from "../../../deploy/vm/vm.ts";
import type { Task } from "../../../model/api/responses.ts";
import { freePort } from "../../cluster/harness/cluster.ts";
import { debianPackage } from "../harness/debian-package.ts";

/*
 * Tests moving a published port from Swarm to Skein. Swarm's routing mesh needs IPVS, which the lab's kernel may lack,
 * so this test uses a virtual machine with Debian's kernel. The test calls the takeover steps directly, because
 * takeover.long.ts already covers SSH and the installation.
 */

const timeoutMs = 600_000;
const forwarded = { swarm: await freePort(), skein: await freePort(), site: await freePort() };
const [swarm, skein] = [createApi(forwarded.swarm), createApi(forwarded.skein)];
let directory: string | undefined;
let vm: Vm | undefined;
let takeover: Takeover;

function createApi(port: number): NodeApi {
  const request = async (method: string, path: string, body?: unknown) => {
    const headers = { "content-type": "application/json", connection: "close" };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new ApiError(response.status, text);
    return JSON.parse(text || "null");
  };
  // Concurrent connections can hang, because QEMU's port forwarding has a listen backlog of 1, and socat has one of 5.
  const queue = new KeyedQueue();
  const send: typeof request = (...args) => queue.run("api", new AbortController().signal, () => request(...args));
  return {
    get: (path) => send("GET", path),
    post: (path, body) => send("POST", path, body),
    delete: (path) => send("DELETE", path),
  };
}

/** Waits until the published port responds with the ID of a task that belongs to this cluster. */
async function expectServedBy(api: NodeApi): Promise<void> {
  const isServed = async (): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${forwarded.site}/hostname`, { signal: AbortSignal.timeout(5_000) });
    const id = (await response.text()).trim();
    return (await api.get<readonly Task[]>("/tasks")).some(({ ID, Status }) => ID === id && Status.State === "running");
  };
  await expect.poll(isServed, { timeout: timeoutMs, interval: 1_000 }).toBe(true);
}

beforeAll(async () => {
  directory = await mkdtemp(`${tmpdir()}/skein-takeover-`);
  await debianPackage();
  // Use a copy of the build, because other tests replace the original.
  await cp(`${repositoryRoot}/dist/skein`, `${directory}/skein`, { recursive: true });
  await cp(`${repositoryRoot}/node_modules/@koromix`, `${directory}/node_modules/@koromix`, { recursive: true });
  const started = await startVm({
    script: `
      rm -f /etc/docker/daemon.json
      ip route add default via 10.0.2.2
      modprobe --all ip_vs ip_vs_rr xt_ipvs vxlan br_netfilter veth
      dockerd --storage-driver vfs --log-level error &
      until [ -S /var/run/docker.sock ]; do sleep 1; done
      tar --create --directory / bin/busybox | docker import - site
      socat TCP-LISTEN:2375,fork,reuseaddr UNIX-CONNECT:/var/run/docker.sock &
      socat TCP-LISTEN:2376,fork,reuseaddr UNIX-CONNECT:/run/skein.sock &
      ${process.execPath} ${directory}/skein/daemon/main.cjs --state-dir /var/lib/skein --socket /run/skein.sock`,
    directories: [directory, dirname(process.execPath)],
    ports: [
      { host: forwarded.swarm, guest: 2375 },
      { host: forwarded.skein, guest: 2376 },
      { host: forwarded.site, guest: 8080 },
    ],
    memoryMebibytes: 1_536,
  });
  vm = started;
  await until({ what: "skeind in the VM", timeoutMs, everyMs: 500 }, async () => {
    if (!started.isRunning) throw new Error(`the VM exited:\n${started.output}`);
    return started.output.includes("skeind started");
  });
  const init = { AdvertiseAddr: guestAddress, Spec: { Dispatcher: { HeartbeatPeriod: 60e9 } } };
  const id = await swarm.post<string>("/swarm/init", { ...init, ListenAddr: "0.0.0.0:2377" });
  await swarm.post("/networks/create", { Name: "front", Driver: "overlay" });
  const { Id: Image } = await swarm.get<{ Id: string }>("/images/site/json");
  const ContainerSpec = {
    Image,
    Command: ["/bin/busybox", "httpd", "-f", "-h", "/etc"],
    Hostname: "{{.Task.ID}}",
    StopGracePeriod: 1e8,
  };
  await swarm.post("/services/create", {
    Name: "site",
    TaskTemplate: { ContainerSpec, Networks: [{ Target: "front" }] },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
  });
  const skeinId = await skein.post<string>("/swarm/init", {
    ...init,
    ListenAddr: `0.0.0.0:${ports.cluster}`,
    DataPathPort: ports.dataPath,
  });
  // A stub host is enough, because the scripts in these steps only remove an image and archive Swarm's state.
  const host: Host = { address: { host: "vm" }, name: "vm", run: async () => "", disconnect: () => undefined };
  const manager = { id, hostname: "vm", address: guestAddress, isManager: true, host, engine: swarm };
  takeover = {
    session: { now: Date.now, signal: new AbortController().signal, log: console.log, sleep },
    members: [manager],
    manager,
    swarm,
    skein,
    timeoutMs,
    monitorMs: 5_000,
    state: { phase: "swarm", nodes: { [id]: { ssh: "vm", isActive: true } }, services: [], ids: { [id]: skeinId } },
    save: async (change) => void Object.assign(takeover.state, change),
    confirmLock: async () => undefined,
  };
});

afterAll(async () => {
  await vm?.cutPower();
  if (directory !== undefined) await rm(directory, { recursive: true, force: true });
});

async function start(): Promise<void> {
  const snapshot = await readSwarmSnapshot(takeover);
  const plan = createPlan(snapshot, { discardsAnonymousVolumes: false });
  await importObjects(takeover, snapshot, plan, (spec) => skein.post("/services/create", spec));
  await expectServedBy(swarm);
  await moveToSkein(takeover, async () => [{ title: "Saving", run: () => saveSwarmState(takeover, plan, false) }]);
}

it("moves a published port from Swarm's routing mesh to Skein's routing mesh", async () => {
  await expectServedBy(swarm);
  await start();
  await expectServedBy(skein);
});

it("returns the port to Swarm's routing mesh", async () => {
  await returnToSwarm(takeover);
  await expectServedBy(swarm);
});

it("keeps the port when Swarm is removed after a second takeover", async () => {
  await start();
  await runSteps(takeover, getFinishSteps(takeover));
  await expectServedBy(skein);
});
