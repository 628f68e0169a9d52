import { spawn } from "node:child_process";
import { closeSync, openSync, statSync } from "node:fs";
import type { Server } from "node:net";
import { fileURLToPath } from "node:url";
import { call, respondsToPing } from "../../tools/unix-http.ts";
import { until } from "../../tools/until.ts";
import { withLock } from "../lock.ts";
import { getLabPaths } from "../plan.ts";
import { labMarkerVariable, type ProcessInfo, readProcesses, sendSignal } from "../processes.ts";
import { type GatewayPorts, listen } from "./ports.ts";

/*
 * Starts and stops a lab's gateway (main.ts), the process that serves the example and the dashboard to the real
 * machine's browsers.
 */

export interface GatewayOptions {
  readonly listenAddress: string;
  readonly ports: GatewayPorts;
  /** The example's port on the nodes. */
  readonly publishedPort: number;
}

export interface Links {
  readonly example: string;
  /** A one-time link, or the reason why there is no dashboard. */
  readonly dashboard: string;
}

const script = fileURLToPath(new URL("main.ts", import.meta.url));
const timeoutMs = 30_000;

/** Keeps a working gateway, so that its ports stay the same and browsers stay signed in. */
export async function ensureGateway(lab: string, options: GatewayOptions): Promise<void> {
  await withLock(`the gateway of lab ${lab}`, async () => {
    if (await isUsable(lab, options.ports)) return;
    await stopGateway(lab);
    const listeners = new Map<string, Server>();
    try {
      for (const [name, choice] of Object.entries(options.ports))
        listeners.set(name, await listen(options.listenAddress, choice));
      await startGateway(lab, options.publishedPort, listeners);
    } finally {
      for (const listener of listeners.values()) listener.close();
    }
  });
}

export async function stopGateway(lab: string): Promise<void> {
  const gateway = findGateway(lab);
  if (gateway === undefined) return;
  sendSignal(gateway.pid, "SIGKILL");
  await until({ what: `the gateway of lab ${lab} to exit`, timeoutMs, everyMs: 10 }, async () =>
    readProcesses().every(({ pid, state }) => pid !== gateway.pid || state === "Z"),
  );
}

/** Each call returns a new dashboard link. */
export async function requestLinks(lab: string): Promise<Links> {
  if (findGateway(lab) === undefined) throw new Error(`lab ${lab} serves no example or dashboard: run \`npm start\``);
  return (await request(lab, "/links")) as Links; // The cast is safe, because main.ts sends this type.
}

export function formatLinks({ example, dashboard }: Links): string {
  return `Open in your browser (a dashboard link signs in one browser):\n  Example:    ${example}\n  Dashboard:  ${dashboard}`;
}

async function request(lab: string, path: string): Promise<unknown> {
  return JSON.parse((await call({ socket: getLabPaths(lab).gatewaySocket, path, timeoutMs })).body);
}

function findGateway(lab: string): ProcessInfo | undefined {
  // A lab in a container can have the same name, but its gateway is in a nested PID namespace.
  return readProcesses().find(({ mark, innerPids }) => mark === `${lab}/gateway` && innerPids.length === 1);
}

async function isUsable(lab: string, ports: GatewayPorts): Promise<boolean> {
  const gateway = findGateway(lab);
  if (gateway === undefined) return false;
  // `lab up` recreates an underlay network that was removed, and the gateway is then left in the previous network.
  const netns = statSync(`/proc/${gateway.pid}/ns/net`, { throwIfNoEntry: false });
  if (netns?.ino !== statSync(`/run/netns/${getLabPaths(lab).underlay}`).ino) return false;
  // The cast is safe, because main.ts sends this type.
  const current = (await request(lab, "/ports").catch(() => undefined)) as Record<string, number> | undefined;
  if (current === undefined) return false;
  return Object.entries(ports).every(([name, { port, variable }]) => variable === undefined || port === current[name]);
}

/**
 * The gateway runs in the lab's underlay network, which outlives every host. It receives its listening sockets from this
 * process, because a socket stays in the network namespace where it was created. The real machine therefore needs no
 * route to the lab.
 */
async function startGateway(lab: string, port: number, listeners: ReadonlyMap<string, Server>): Promise<void> {
  const { underlay, gatewayLog, gatewaySocket } = getLabPaths(lab);
  const log = openSync(gatewayLog, "a");
  const child = spawn("nsenter", [`--net=/run/netns/${underlay}`, process.execPath, script, lab, `${port}`], {
    cwd: "/",
    detached: true,
    stdio: ["ignore", log, log, "ipc"],
    env: { PATH: process.env["PATH"], [labMarkerVariable]: `${lab}/gateway` },
  });
  closeSync(log);
  child.on("error", () => undefined); // The exit code below reports the failure.
  child.once("message", () => {
    for (const [name, listener] of listeners) child.send(name, listener);
  });
  try {
    await until({ what: `the gateway (log: ${gatewayLog})`, timeoutMs }, async () => {
      if (child.exitCode !== null) throw new Error(`the gateway exited during startup: see ${gatewayLog}`);
      return respondsToPing(gatewaySocket);
    });
  } finally {
    if (child.connected) child.disconnect();
    child.unref();
  }
}
