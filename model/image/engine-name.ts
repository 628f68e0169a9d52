import { getRepository } from "../service/registry-auth.ts";

/*
 * On a Docker Engine, an image from the cluster's image store has an internal name, such as "skein.internal/app:3f5a…".
 * This name does not depend on the port of the loopback registry. Using the name from the service spec would cause two
 * problems: any service on the node could use the image, and the name could overwrite a tag that a user has created.
 */

/**
 * Container label that holds the image name from the service spec. The worker sets it if the container was created with
 * the internal image name.
 */
export const specImageLabel = "skein.image";

const prefix = "skein.internal/";
/** The tag consists of 32 hexadecimal digits (128 bits) of the digest. */
const tagLength = 32;

/**
 * Returns the internal name under which the engine stores the image with this digest. `image` is the name in the
 * service spec.
 */
export function getEngineImageName(image: string, digest: string): string {
  return `${getEngineRepository(image)}:${digest.slice("sha256:".length).slice(0, tagLength)}`;
}

/**
 * Keeps only the last path component, because a registry host is not always valid as a component of a repository path.
 */
export function getEngineRepository(image: string): string {
  const name = getRepository(image).split("/").at(-1) ?? "";
  return `${prefix}${name.length <= 128 && /^[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*$/.test(name) ? name : "image"}`;
}

/**
 * Whether this is an internal image name. This includes the temporary name that an image has during a pull from the
 * loopback registry.
 */
export function isEngineImageName(name: string): boolean {
  return name.replace(/^127\.0\.0\.1:\d+\//, "").startsWith(prefix);
}
