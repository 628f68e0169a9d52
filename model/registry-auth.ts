import type { Service } from "./service.ts";
import type { ServiceSpec } from "./service-spec.ts";

/**
 * The service with the credentials for its pulls after it has gone back to `to`: the newest ones, which its registry
 * still accepts. But if the image of `to` is in another registry, the ones that were sent with it.
 */
export function withAuthFor(service: Service, to: ServiceSpec): Service {
  const { registryAuth: newest, previousRegistryAuth: former, ...rest } = service;
  const { spec, previousSpec } = service;
  const isFormer = !isSameRegistry(spec, to) && previousSpec !== undefined && isSameRegistry(previousSpec, to);
  const auth = isFormer ? former : newest;
  return {
    ...rest,
    ...(auth === undefined ? {} : { registryAuth: auth }),
    ...(newest === undefined ? {} : { previousRegistryAuth: newest }),
  };
}

/** Whether the images of both specs are in the same registry, so that the same credentials work. */
export function isSameRegistry(left: ServiceSpec, right: ServiceSpec): boolean {
  const [own, other] = [left, right].map((spec) => registryOf(spec.TaskTemplate.ContainerSpec.Image));
  return own === other;
}

/**
 * The credentials, unless they say that they are for another registry than the image's. They stay with a service when its
 * image changes, and engines send them wherever the image is: whoever may change it could otherwise collect them.
 */
export function authForImage(auth: string | undefined, image: string): string | undefined {
  const server = auth === undefined ? "" : serverIn(auth);
  return server === "" || hostOf(server) === hostOf(registryOf(image)) ? auth : undefined;
}

/** "" if the credentials name no registry, or cannot be read. */
function serverIn(auth: string): string {
  try {
    const login: object = JSON.parse(atob(auth.replaceAll("-", "+").replaceAll("_", "/")));
    // Engines read names in any case.
    const [, server] = Object.entries(login).find(([name]) => name.toLowerCase() === "serveraddress") ?? [];
    return typeof server === "string" ? server : "";
  } catch {
    return "";
  }
}

/** Clients write a registry with or without scheme and path, and Docker Hub has several names. */
function hostOf(server: string): string {
  const [host = ""] = server
    .toLowerCase()
    .replace(/^https?:\/\//, "")
    .split("/");
  const plain = host.replace(/:(?:80|443)$/, "");
  return /^(?:(?:index|registry-1)\.docker\.io|(?:registry\.)?hub\.docker\.com)$/.test(plain) ? "docker.io" : plain;
}

function registryOf(image: string): string {
  const [first = "", ...path] = image.split("/");
  const isHost = path.length > 0 && (/[.:A-Z]/.test(first) || first === "localhost");
  return isHost ? first.replace("index.docker.io", "docker.io") : "docker.io";
}
