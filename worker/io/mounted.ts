import { readFile, realpath } from "node:fs/promises";

/** Whether the directory is a mount point. */
export async function isMounted(folder: string): Promise<boolean> {
  const path = await realpath(folder).catch(() => folder); // A missing or inaccessible path is compared unresolved.
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
  // The fifth field is the mount point, with special characters escaped in octal; see proc(5).
  const folders = lines.map((line) => line.split(" ")[4]?.replace(/\\([0-7]{3})/g, fromOctal));
  return folders.includes(path);
}

function fromOctal(_: string, digits: string): string {
  return String.fromCharCode(Number.parseInt(digits, 8));
}
