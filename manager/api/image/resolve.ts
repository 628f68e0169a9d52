import { getErrorMessage } from "../../../base/error.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { asArray, asString, getField } from "../../../base/json.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { getAuthForImage, getRepository } from "../../../model/service/registry-auth.ts";
import type { Placement } from "../../../model/service/spec.ts";
import { isVisible } from "../../authz/rbac/visible-view.ts";
import { type BufferedResponse, bufferResponse, type Call, json } from "../call.ts";
import type { LocalContext } from "../local-route.ts";
import { listVisibleServices } from "../rows.ts";
import { inspectStoredImage } from "./distribution.ts";

const registryTimeoutMs = 30_000;
/** The maximum number of stored credentials to try, because registries lock an account after many failed logins. */
const maxStoredCredentialAttempts = 3;

/**
 * Serves `GET /distribution/{image}/json` from the cluster's image store, or relays the request to the engine. If a
 * request without credentials fails, it is retried with the credentials that are stored in services. Only the caller's
 * services that use the same repository are considered, starting with the service `serviceId`.
 */
export async function inspectDistribution(
  context: LocalContext,
  call: Call,
  image: string,
  serviceId = "",
): Promise<BufferedResponse> {
  const stored = await inspectStoredImage(context, call, image);
  if (stored !== undefined) return stored;
  const { "x-registry-auth": sent = "", ...headers } = call.headers;
  const attempts = async (signal: AbortSignal): Promise<BufferedResponse> => {
    const relay = (auth: string): Promise<BufferedResponse> => {
      const authHeaders = auth === "" ? headers : { ...headers, "x-registry-auth": toPaddedBase64Url(auth) };
      return bufferResponse(context.engine.relay({ ...call, headers: authHeaders, signal }));
    };
    let response = await relay(sent);
    if (response.status === 200 || !/^(e30=*)?$/.test(sent)) return response;
    for (const auth of findStoredCredentials(context, call, image, serviceId)) {
      response = await relay(auth);
      if (response.status === 200) break;
    }
    return response;
  };
  return await withTimeout(registryTimeoutMs, call.signal, (signal) =>
    attempts(signal).catch((error: unknown) => {
      if (!signal.aborted || call.signal.aborted) throw error;
      const reason = `no response from the registry in ${registryTimeoutMs / 1_000}s`;
      return bufferResponse(Promise.resolve(json(503, { message: reason })));
    }),
  );
}

/**
 * Converts credentials to padded base64url. Older `skein` versions and some SDKs send other base64 variants, and Docker
 * Engine silently ignores those variants.
 */
export function toPaddedBase64Url(auth: string): string {
  return auth
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .padEnd(Math.ceil(auth.length / 4) * 4, "=");
}

function findStoredCredentials(
  context: LocalContext,
  { caller }: Call,
  image: string,
  serviceId: string,
): readonly string[] {
  const rows = context.node.appliedRows();
  const repository = getRepository(image);
  const credentials = (rows === undefined ? [] : listVisibleServices(rows))
    .filter((service) => service.registryAuth !== undefined && isVisible(caller, "service", service))
    .map(getRequestedService)
    .filter(({ id, spec }) => id === serviceId || getRepository(spec.TaskTemplate.ContainerSpec.Image) === repository)
    .sort(
      (left, right) =>
        Number(right.id === serviceId) - Number(left.id === serviceId) || right.meta.version - left.meta.version,
    )
    .flatMap((service) => getAuthForImage(service.registryAuth ?? "", image) ?? []);
  return [...new Set(credentials)].slice(0, maxStoredCredentialAttempts);
}

export function readErrorMessage({ status, body }: BufferedResponse): string {
  try {
    return asString(getField(JSON.parse(body.toString("utf8")), "message")) || `status ${status}`;
  } catch {
    return body.toString("utf8"); // The body is not JSON, so use it as the message.
  }
}

type TagResolution =
  | { readonly digest: string; readonly platforms: NonNullable<Placement["Platforms"]> }
  | { readonly failure: string };

/** Looks up the digest and platforms of a tag. `call` is a GET request for the tag's distribution route. */
export async function resolveTag(
  context: LocalContext,
  call: Call,
  image: string,
  serviceId: string,
): Promise<TagResolution> {
  try {
    return parseDistribution(await inspectDistribution(context, call, image, serviceId));
  } catch (error) {
    if (call.signal.aborted) throw error;
    return { failure: getErrorMessage(error) };
  }
}

/** Parses the engine's response to `GET /distribution/{image}/json`. */
export function parseDistribution(response: BufferedResponse): TagResolution {
  if (response.status !== 200) return { failure: readErrorMessage(response) };
  const found: unknown = JSON.parse(response.body.toString("utf8"));
  const digest = asString(getField(getField(found, "Descriptor"), "digest"));
  if (digest === "") return { failure: "the registry returned no digest" };
  const platforms = asArray(getField(found, "Platforms")).map((platform) => {
    const architecture = asString(getField(platform, "architecture"));
    // Leave the architecture unconstrained for 32-bit ARM, because nodes report that architecture under many different
    // names.
    return { Architecture: architecture === "arm" ? "" : architecture, OS: asString(getField(platform, "os")) };
  });
  return { digest, platforms };
}
