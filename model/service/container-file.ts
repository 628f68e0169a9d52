import type { FileTarget } from "./spec.ts";

/** Returns the path of a secret or config inside the container. Relative names use Docker Swarm's default directory. */
export function getContainerPath(kind: "secret" | "config", { Name }: Pick<FileTarget, "Name">): string {
  if (Name.startsWith("/")) return Name;
  return kind === "secret" ? `/run/secrets/${Name}` : `/${Name}`;
}
