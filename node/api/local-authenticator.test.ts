import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { Agent, createServer, request } from "node:http";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { FakeManager, sample } from "../../manager/api/test/fake-manager.ts";
import { FakeNode } from "../../manager/api/test/fake-node.ts";
import type { Caller } from "../../model/cluster/access.ts";
import { asId } from "../../model/shared/id.ts";
import { createLocalAuthenticator, getPeerName } from "./local-authenticator.ts";

describe("over a real socket", () => {
  const isRoot = process.getuid?.() === 0;
  const callerOf = createLocalAuthenticator(new FakeNode());
  const agent = new Agent({ keepAlive: true });
  const callers: Caller[] = [];
  const server = createServer((incoming, response) => {
    callers.push(callerOf(incoming));
    response.end(JSON.stringify(callerOf(incoming)));
  });
  let directory = "";

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), "skein-callers-"));
    await new Promise<void>((resolve) => server.listen(join(directory, "skein.sock"), resolve));
    chmodSync(directory, 0o755);
    chmodSync(join(directory, "skein.sock"), 0o666);
  });
  afterEach(async () => {
    agent.destroy();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    rmSync(directory, { recursive: true, force: true });
  });

  /** Connects synchronously, and resolves to the caller that the server has identified. */
  function fetchCaller(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const sent = request({ socketPath: join(directory, "skein.sock"), agent }, async (response) => {
        resolve(JSON.parse((await response.toArray()).join("")));
      });
      sent.once("error", reject).end();
    });
  }

  test("looks up the Unix user only once per connection", async () => {
    const name: unknown = expect.stringMatching(new RegExp(`^${userInfo().username}( \\(.*\\))?$`));
    const caller = { name, role: "admin", from: expect.stringMatching(/^socket on ./) as unknown };
    expect(await fetchCaller()).toEqual(caller);
    expect(await fetchCaller()).toEqual(caller);
    expect(callers[1]).toBe(callers[0]);
  });

  test.runIf(isRoot)("reports the user name of a client that runs as a different Unix user", async () => {
    const nobody = 65_534;
    process.seteuid?.(nobody);
    const response = fetchCaller();
    process.seteuid?.(0);
    expect(await response).toMatchObject({ name: "nobody" });
  });
});

describe("peerName", () => {
  const container = (digit: string): string => digit.repeat(64);
  const files: Record<string, string> = {
    "/etc/passwd": "root:x:0:0:root:/root:/bin/sh\ntoor:x:0:0::/:/bin/sh\nalice:x:1000:1000::/home/alice:/bin/sh\n",
    "/proc/self/cgroup": `0::/docker/${container("a")}\n`,
    "/proc/1/loginuid": "4294967295",
    "/proc/2/loginuid": "1000",
    "/proc/3/loginuid": "1001",
    "/proc/4/cgroup": `0::/system.slice/docker-${container("b")}.scope\n`,
    "/proc/5/cgroup": `4:memory:/docker/${container("a")}/docker/${container("c")}\n0::/\n`,
    "/proc/6/cgroup": `0::/docker/${container("a")}\n`,
    "/proc/7/cgroup": `0::/docker/${container("d")}\n`,
  };
  const node = new FakeNode();
  const manager = new FakeManager();
  const proxy = sample.service("proxy", sample.spec("shop_proxy"));
  const standalone = sample.service("hand", sample.spec("attached"), { attachedTo: asId("n") });
  manager.put("service", proxy);
  manager.put("service", standalone);
  const status = { state: "running", timestamp: 0, message: "" } as const;
  manager.put("task", sample.task("t1", proxy, { status: { ...status, containerId: container("b") } }));
  manager.put("task", sample.task("t2", standalone, { status: { ...status, containerId: container("d") } }));
  node.rows = manager.view();

  test.each([
    { who: "a user", pid: 1, uid: 1_000, name: "alice" },
    { who: "a user of a directory service", pid: 1, uid: 70_001, name: "uid 70001" },
    { who: "root", pid: 1, uid: 0, name: "root" },
    { who: "a user with sudo", pid: 2, uid: 0, name: "root (alice)" },
    { who: "a sudo user who is not in /etc/passwd", pid: 3, uid: 0, name: "root (uid 1001)" },
    { who: "a service's container", pid: 4, uid: 0, name: "service shop_proxy" },
    { who: "an unknown container nested in skeind's container", pid: 5, uid: 0, name: "container cccccccccccc" },
    { who: "a process in the same container as skeind", pid: 6, uid: 1_000, name: "alice" },
    { who: "a standalone container", pid: 7, uid: 0, name: "container dddddddddddd" },
    { who: "a process in another PID namespace", pid: 0, uid: 0, name: "root" },
  ])('identifies $who as "$name"', ({ pid, uid, name }) => {
    expect(getPeerName({ pid, uid }, { node, read: (path) => files[path] ?? "" })).toBe(name);
  });
});
