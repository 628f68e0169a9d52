import { readFile, realpath } from "node:fs/promises";

/** Whether the directory is a mount point. */
export async function isMounted(directory: string): Promise<boolean> {
  const path = await realpath(directory).catch(() => directory); // If the path is missing or inaccessible, it is compared without resolving symbolic links.
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
  // The fifth field is the mount point, with special characters escaped in octal; see proc(5).
  const directories = lines.map((line) => line.split(" ")[4]?.replace(/\\([0-7]{3})/g, decodeOctalEscape));
  return directories.includes(path);
}

function decodeOctalEscape(_: string, digits: string): string {
  return String.fromCharCode(Number.parseInt(digits, 8));
}
