import { getRepository } from "../service/registry-auth.ts";

/*
 * An engine keeps an image from the image store under a name of its own, such as "skein.internal/app:3f5a…". The name
 * does not depend on the port of the loopback registry. It differs from the name in the service spec, because any
 * service on the node could otherwise use the image, and because a user's own tag must not move.
 */

/** The worker sets this label to the image in the service spec, if the container uses the engine's name instead. */
export const specImageLabel = "skein.image";

const prefix = "skein.internal/";
/** 128 bits of the digest. */
const tagLength = 32;

/** Returns the engine's name for the stored image with this digest. `image` is the name in the service spec. */
export function getEngineImageName(image: string, digest: string): string {
  return `${getEngineRepository(image)}:${digest.slice("sha256:".length).slice(0, tagLength)}`;
}

/** Keeps only the last path component, because a registry host is not always a valid component. */
export function getEngineRepository(image: string): string {
  const name = getRepository(image).split("/").at(-1) ?? "";
  return `${prefix}${name.length <= 128 && /^[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*$/.test(name) ? name : "image"}`;
}

/** Also matches the name with the loopback registry's address, which an image has during its pull. */
export function isEngineImageName(name: string): boolean {
  return name.replace(/^127\.0\.0\.1:\d+\//, "").startsWith(prefix);
}
