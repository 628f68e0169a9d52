const maxPathBytes = 4095;
const maxNameBytes = 255;

/** Returns whether the string is a valid absolute path on Linux. */
export function isAbsolutePath(path: string): boolean {
  if (!path.startsWith("/") || path.includes("\0") || byteLength(path) > maxPathBytes) return false;
  return path.split("/").every((name) => name.length <= maxNameBytes && byteLength(name) <= maxNameBytes);
}

/** Normalizes an absolute path: "/a//b/../c/" is "/a/c". */
export function cleanPath(path: string): string {
  const names: string[] = [];
  for (const name of path.split("/")) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(name);
  }
  return `/${names.join("/")}`;
}

const encoder = new TextEncoder();

export function byteLength(text: string): number {
  return encoder.encode(text).length;
}
