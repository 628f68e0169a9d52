import type { Service } from "./service.ts";
import type { ServiceSpec } from "./service-spec.ts";

/**
 * The service with the credentials for its pulls after it has gone back to `to`: the newest ones, which its registry
 * still accepts. But if the image of `to` is in another registry, the ones that were sent with it.
 */
export function withAuthFor(service: Service, to: ServiceSpec): Service {
  const { registryAuth: newest, previousRegistryAuth: former, ...rest } = withBoundAuth(service);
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

/*
 * Credentials stay with a service when its image changes, and engines send them wherever the image is: whoever may change
 * it could collect them. So they name the registry of the image that they came with, in a member that engines ignore.
 * Their own `serveraddress` does not serve, because clients leave it empty or write another name of the registry.
 */
const registryMember = "skeinregistry";

/** The credentials, for the registry of this spec's image alone. */
export function boundAuth(auth: string, spec: ServiceSpec): string {
  const login = loginIn(auth);
  if (login === undefined) return auth;
  // The text is extended and not made anew, so that the bytes of a password stay as they are.
  const member = `,"${registryMember}":"${bindingOf(spec.TaskTemplate.ContainerSpec.Image)}"}`;
  return btoa(login.text.trimEnd().slice(0, -1) + member)
    .replaceAll("+", "-")
    .replaceAll("/", "_");
}

/** Binds the credentials that a former version has stored. To be called before the service gets another spec. */
export function withBoundAuth(service: Service): Service {
  const { registryAuth, previousRegistryAuth, spec, previousSpec = spec } = service;
  const bound = (auth: string, to: ServiceSpec): string =>
    loginIn(auth)?.registry === undefined ? boundAuth(auth, to) : auth;
  return {
    ...service,
    ...(registryAuth !== undefined && { registryAuth: bound(registryAuth, spec) }),
    ...(previousRegistryAuth !== undefined && { previousRegistryAuth: bound(previousRegistryAuth, previousSpec) }),
  };
}

/** The credentials, unless they are bound to another registry than the image's. */
export function authForImage(auth: string, image: string): string | undefined {
  const registry = loginIn(auth)?.registry;
  return registry === undefined || registry === bindingOf(image) ? auth : undefined;
}

/** Undefined for credentials that are empty or cannot be read. `text` has a character for each byte. */
function loginIn(auth: string): { readonly text: string; readonly registry: unknown } | undefined {
  try {
    const text = atob(auth.replaceAll("-", "+").replaceAll("_", "/"));
    const login: Readonly<Record<string, unknown>> = JSON.parse(text);
    return /^\s*\{\s*"/.test(text) ? { text, registry: login[registryMember] } : undefined;
  } catch {
    return undefined;
  }
}

function bindingOf(image: string): string {
  return registryOf(image).replace(/[^\w.:[\]-]/g, "?");
}

/** Returns the fix for a registry's error if the error is about credentials. Registries word it in many ways. */
export function credentialsHint(error: string): string | undefined {
  const isDenied = /credentials|unauthorized|authentication required/i.test(error);
  return isDenied ? "docker login, then create or update the service with --with-registry-auth" : undefined;
}

export function registryOf(image: string): string {
  const [first = "", ...path] = image.split("/");
  const isHost = path.length > 0 && (/[.:A-Z]/.test(first) || first === "localhost");
  return isHost ? first.replace("index.docker.io", "docker.io") : "docker.io";
}

/** The image's name as the engine lists it: without tag, digest and Docker Hub's prefixes. */
export function repositoryOf(image: string): string {
  const name = (image.split("@", 1)[0] ?? "").replace(/:[^/]*$/, "");
  return name.replace(/^(index\.)?docker\.io\//, "").replace(/^library\//, "");
}
