import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { eventually, lab } from "./cluster.ts";

/** Stops the host's engine as systemd does. The engine stops its containers before it exits. */
export async function stopEngine(host: string): Promise<void> {
  const findEngine = () => findHostProcesses(readProcesses(), lab.host(host)).engine;
  const engine = findEngine();
  if (engine === undefined) throw new Error(`the engine of ${host} is not running`);
  process.kill(engine.pid, "SIGTERM");
  await eventually(`the engine of ${host} to exit`, async () => findEngine() === undefined);
}

/** The ways in which a host can stop all its containers. `lab.start` ends each of them. */
export const interruptions = {
  "an engine restart": stopEngine,
  "a clean reboot": async (host) => {
    await stopEngine(host);
    await lab.stopAgent(host);
    await lab.kill(host);
  },
  "a reboot that stops skeind first": async (host) => {
    await lab.stopAgent(host);
    await stopEngine(host);
    await lab.kill(host);
  },
  "a power cut": (host) => lab.kill(host),
} as const satisfies Record<string, (host: string) => Promise<void>>;
