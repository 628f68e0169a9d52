import { readFile } from "node:fs/promises";

/** A host that is itself a container shares the kernel's boot ID, so the start time of its first process is added. */
export async function identifyBoot(): Promise<string> {
  const read = (path: string): Promise<string> => readFile(path, "utf8").catch(() => "");
  const [bootId, status] = await Promise.all([read("/proc/sys/kernel/random/boot_id"), read("/proc/1/stat")]);
  const startTime = status.slice(status.lastIndexOf(")") + 2).split(" ")[19];
  return [bootId.trim(), startTime].join();
}
