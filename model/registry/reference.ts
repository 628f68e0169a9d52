import { getRegistry } from "../service/registry-auth.ts";

/** The parts of an image reference, as they are sent to a registry. */
export interface RegistryReference {
  /** Such as "docker.io" or "registry.example.com:5000". */
  readonly registry: string;
  /** The repository within the registry, such as "library/nginx". */
  readonly path: string;
  /** Absent only if the reference has a digest and no tag. */
  readonly tag?: string;
  readonly digest?: string;
}

/** `image` must be a valid image reference. */
export function parseRegistryReference(image: string): RegistryReference {
  const [named = "", digest] = image.split("@");
  const [, name = named, tag = digest === undefined ? "latest" : undefined] = /^(.*):([^/:]+)$/.exec(named) ?? [];
  const registry = getRegistry(name);
  const hasHost = registry !== "docker.io" || /^(index\.)?docker\.io\//.test(name);
  const path = hasHost ? name.slice(name.indexOf("/") + 1) : name;
  return {
    registry,
    path: registry === "docker.io" && !path.includes("/") ? `library/${path}` : path,
    ...(tag !== undefined && { tag }),
    ...(digest !== undefined && { digest }),
  };
}

/** Returns the name and tag as the user wrote them, such as "nginx:latest" for "nginx" or "nginx:latest@sha256:…". */
export function getTaggedName(image: string): string {
  const [named = ""] = image.split("@");
  return /:[^/:]+$/.test(named) ? named : `${named}:latest`;
}
