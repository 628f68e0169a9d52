import { isHostPath } from "./data-mount.ts";

/* The files of a host path are staged and kept in volumes, whose names cannot contain slashes. */

const prefix = "skein-path";

/** Converts the host path /srv/db to skein-path.srv.db. Returns a volume's name unchanged. */
export function toVolumeName(name: string): string {
  if (!isHostPath(name)) return name;
  const encode = (character: string): string =>
    [...new TextEncoder().encode(character)].map((byte) => `_${byte.toString(16).padStart(2, "0")}`).join("");
  return prefix + name.replace(/[^a-zA-Z0-9/-]/gu, encode).replaceAll("/", ".");
}

/** The inverse of `toVolumeName`. */
export function fromVolumeName(name: string): string {
  if (!name.startsWith(`${prefix}.`)) return name;
  try {
    const path = decodeURIComponent(name.slice(prefix.length).replaceAll(".", "/").replaceAll("_", "%"));
    return toVolumeName(path) === name ? path : name;
  } catch {
    return name; // A user has chosen this name.
  }
}
