import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { run } from "../tools/command.ts";
import { Lab } from "./lab.ts";
import { type HostPlan, planHosts } from "./plan.ts";
import { buildHostCommand, powerOff, powerOn } from "./power.ts";

/** Starts a Node.js script on the host, and resolves when it prints its first output. */
async function start(host: HostPlan, script: string): Promise<void> {
  const [command = "", ...args] = buildHostCommand(host, [process.execPath, "-e", script]);
  await once(spawn(command, args).stdout, "data");
}

test("sends neither a FIN nor a reset when a host loses power", async () => {
  const lab = new Lab(`kill${process.pid}`);
  onTestFinished(() => lab.down());
  const hosts = planHosts(lab.name, { managers: 1, workers: 0 });
  const [server, client] = hosts;
  assert(server !== undefined && client !== undefined);
  for (const host of hosts) await powerOn(host, hosts);
  await start(server, `net.createServer((socket) => socket.write("hello")).listen(80, () => console.log("listening"))`);
  await start(client, `net.connect(80, "${server.address}").pipe(process.stdout)`);
  await powerOff(server);
  const { stdout } = await run(buildHostCommand(client, ["ss", "--tcp", "--no-header", "dst", server.address]));
  expect(stdout).toMatch(/^ESTAB /);
});
