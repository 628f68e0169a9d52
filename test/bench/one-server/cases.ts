import { setTimeout } from "node:timers/promises";
import type { BootOptions, Server } from "./server.ts";

export interface Case {
  readonly name: string;
  /** Causes the fault. The measurement starts when this function returns. */
  readonly inject: (server: Server) => Promise<void>;
  /** Runs during the measurement. */
  readonly recover?: (server: Server) => Promise<void>;
  readonly cleanUp?: (server: Server) => Promise<void>;
}

/** The time between a boot and the correction of the clock by NTP. */
const wrongClockMs = 15_000;

const startDaemons = (server: Server): Promise<void> => server.startDaemons();

async function reboot(server: Server, options?: BootOptions): Promise<void> {
  await server.shutDown();
  await server.powerOn(options);
}

function crashOnFullDisk(name: string, freeBytes: number, service: string): Case {
  return {
    name,
    inject: async (server) => {
      await server.fillDisk(freeBytes);
      await server.crash(`_${service}`);
    },
    cleanUp: (server) => server.freeDisk(),
  };
}

/** The new address comes last, because the next boot would change the address again. */
const cases: readonly Case[] = [
  { name: "engine-restart", inject: (server) => server.stopEngine(), recover: startDaemons },
  { name: "clean-reboot", inject: (server) => reboot(server), recover: startDaemons },
  {
    name: "power-cut",
    inject: async (server) => {
      await server.cutPower();
      await server.powerOn();
    },
    recover: startDaemons,
  },
  crashOnFullDisk("nearly-full-disk", 100 * 2 ** 20, "db"),
  crashOnFullDisk("full-disk", 0, "web"),
  {
    name: "corrected-clock",
    inject: async (server) => {
      await reboot(server, { clockOffset: "-730d" });
      await Promise.all([server.startDaemons(), setTimeout(wrongClockMs)]);
      server.setClock("+0");
    },
  },
  { name: "new-address", inject: (server) => reboot(server, { address: "10.99.0.61" }), recover: startDaemons },
];

/** Parses the arguments after `one-server`. */
export function selectCases(names: readonly string[]): readonly Case[] {
  const available = cases.map(({ name }) => name);
  const unknown = names.find((name) => !available.includes(name));
  if (unknown !== undefined) throw new Error(`unknown case "${unknown}"; available: ${available.join(", ")}`);
  return cases.filter(({ name }) => names.length === 0 || names.includes(name));
}
