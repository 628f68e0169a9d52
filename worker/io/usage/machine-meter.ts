import { existsSync } from "node:fs";
import type { KernelFolders } from "./container-meter.ts";
import { kernelText, numberIn, type Reading, ticksPerSecond, trafficIn } from "./kernel-files.ts";

/** Reads the resource usage of the whole host. */
export function readMachine(folders: KernelFolders): Reading {
  const { proc } = folders;
  const [line = ""] = kernelText(`${proc}/stat`).split("\n", 1);
  const [, user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = line.split(/ +/).map(Number);
  const pages = kernelText(`${proc}/vmstat`);
  const memory = kernelText(`${proc}/meminfo`);
  return {
    memory: (numberIn(memory, /^MemTotal: +(\d+)/m) - numberIn(memory, /^MemAvailable: +(\d+)/m)) * 1_024,
    counters: {
      cpu: (user + nice + system + irq + softIrq) / ticksPerSecond,
      read: numberIn(pages, /^pgpgin (\d+)/m) * 1_024,
      written: numberIn(pages, /^pgpgout (\d+)/m) * 1_024,
      ...trafficOf(folders),
    },
  };
}

/**
 * Counts only physical NICs, because bridges, bonds and tunnels carry the same bytes again. If the host is itself a
 * container and has no NIC, counts the default route's interface.
 */
function trafficOf({ proc, sys }: KernelFolders): ReturnType<typeof trafficIn> {
  const interfaces = kernelText(`${proc}/net/dev`);
  const ofCards = trafficIn(
    interfaces,
    (name) => !name.startsWith("veth") && existsSync(`${sys}/class/net/${name}/device`),
  );
  if (ofCards.received > 0) return ofCards;
  const uplink = /^(\S+)\t0{8}\t/m.exec(kernelText(`${proc}/net/route`))?.[1];
  return trafficIn(interfaces, (name) => name === uplink);
}
