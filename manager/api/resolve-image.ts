import { getErrorMessage } from "../../base/error.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { getAuthForImage, getRepository, withBoundAuth } from "../../model/service/registry-auth.ts";
import type { Placement } from "../../model/service/spec.ts";
import { isVisible } from "../rights/visible-view.ts";
import { type Call, type Here, json, type WholeAnswer, whole } from "./call.ts";
import { listOf, memberOf, textOf } from "./json.ts";
import { servicesOf } from "./rows.ts";

const registryTimeoutMs = 30_000;
/** Registries lock an account after many failed logins. */
const storedAttemptsMax = 3;

/**
 * Relays `GET /distribution/{image}/json` to the engine. If the client sent no credentials and the request fails, retries
 * with the stored credentials of the caller's services in the same repository, `serviceId`'s first.
 */
export async function inspectDistribution(here: Here, call: Call, image: string, serviceId = ""): Promise<WholeAnswer> {
  const { "x-registry-auth": sent = "", ...headers } = call.headers;
  const attempts = async (signal: AbortSignal): Promise<WholeAnswer> => {
    const relay = (auth: string): Promise<WholeAnswer> => {
      const withAuth = auth === "" ? headers : { ...headers, "x-registry-auth": toPaddedBase64Url(auth) };
      return whole(here.engine.relay({ ...call, headers: withAuth, signal }));
    };
    let answer = await relay(sent);
    if (answer.status === 200 || !/^(e30=*)?$/.test(sent)) return answer;
    for (const auth of findStoredCredentials(here, call, image, serviceId)) {
      answer = await relay(auth);
      if (answer.status === 200) break;
    }
    return answer;
  };
  return await withTimeout(registryTimeoutMs, call.signal, (signal) =>
    attempts(signal).catch((error: unknown) => {
      if (!signal.aborted || call.signal.aborted) throw error;
      const reason = `no response from the registry in ${registryTimeoutMs / 1_000}s`;
      return whole(Promise.resolve(json(503, { message: reason })));
    }),
  );
}

/** Engines silently ignore credentials in any other base64 variant, which older `skein` versions and some SDKs send. */
function toPaddedBase64Url(auth: string): string {
  return auth
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .padEnd(Math.ceil(auth.length / 4) * 4, "=");
}

function findStoredCredentials(here: Here, { caller }: Call, image: string, serviceId: string): readonly string[] {
  const rows = here.node.appliedRows();
  const repository = getRepository(image);
  const credentials = (rows === undefined ? [] : servicesOf(rows))
    .filter((service) => service.registryAuth !== undefined && isVisible(caller, "service", service))
    .filter(({ id, spec }) => id === serviceId || getRepository(spec.TaskTemplate.ContainerSpec.Image) === repository)
    .sort(
      (left, right) =>
        Number(right.id === serviceId) - Number(left.id === serviceId) || right.meta.version - left.meta.version,
    )
    .flatMap((service) => getAuthForImage(withBoundAuth(service).registryAuth ?? "", image) ?? []);
  return [...new Set(credentials)].slice(0, storedAttemptsMax);
}

export function errorMessageOf({ status, body }: WholeAnswer): string {
  try {
    return textOf(memberOf(JSON.parse(body.toString("utf8")), "message")) || `status ${status}`;
  } catch {
    return body.toString("utf8"); // The body is not JSON, so use it as the message.
  }
}

type Resolution =
  | { readonly digest: string; readonly platforms: NonNullable<Placement["Platforms"]> }
  | { readonly failure: string };

/** Looks up the digest and platforms of a tag. `call` is a GET request for the tag's distribution route. */
export async function resolveTag(here: Here, call: Call, image: string, serviceId: string): Promise<Resolution> {
  try {
    const response = await inspectDistribution(here, call, image, serviceId);
    if (response.status !== 200) return { failure: errorMessageOf(response) };
    const found: unknown = JSON.parse(response.body.toString("utf8"));
    const digest = textOf(memberOf(memberOf(found, "Descriptor"), "digest"));
    if (digest === "") return { failure: "the registry returned no digest" };
    const platforms = listOf(memberOf(found, "Platforms")).map((platform) => {
      const architecture = textOf(memberOf(platform, "architecture"));
      // Leaves the architecture unconstrained for 32-bit ARM, because nodes report it under many names.
      return { Architecture: architecture === "arm" ? "" : architecture, OS: textOf(memberOf(platform, "os")) };
    });
    return { digest, platforms };
  } catch (error) {
    if (call.signal.aborted) throw error;
    return { failure: getErrorMessage(error) };
  }
}
