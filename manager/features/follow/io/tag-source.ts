import { hasHttpsProxyConfigured, RegistryClient, RegistryError } from "../../../../base/io/registry-client.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { asObject } from "../../../../base/json.ts";
import type { View } from "../../../../model/cluster/view.ts";
import {
  findTaskImage,
  getImageOwner,
  getStackName,
  normalizeTag,
  resolveStoredTag,
} from "../../../../model/image/lookup.ts";
import { getTaggedName, parseRegistryReference } from "../../../../model/registry/reference.ts";
import { listRegistryOrigins, type RegistryInfo, toRegistrySettings } from "../../../../model/registry/settings.ts";
import { getRequestedService } from "../../../../model/release/hold.ts";
import { isNewDigest, type TagCheck } from "../../../../model/service/follow.ts";
import { getAuthForImage } from "../../../../model/service/registry-auth.ts";
import type { Service } from "../../../../model/service/service.ts";
import { bufferResponse } from "../../../api/call.ts";
import type { Engine } from "../../../api/engine/engine.ts";
import { getPlacementPlatforms } from "../../../api/image/pin.ts";
import { parseDistribution, toPaddedBase64Url } from "../../../api/image/resolve.ts";
import { rejectPrivilegeEscalation } from "../../../authz/rbac/image-trust.ts";

const timeoutMs = { head: 15_000, engine: 30_000 } as const;

/**
 * Checks the service's tag in the place that its current image came from: either the cluster's image store or a
 * registry. A push to the image store can therefore never replace an image that came from a registry.
 */
export async function checkTag(engine: Engine, view: View, service: Service, signal: AbortSignal): Promise<TagCheck> {
  return checkStoredTag(view, service) ?? (await checkRegistryTag(engine, service, signal));
}

/**
 * Checks the service's tag in the cluster's image store. Returns undefined if the service does not run a pushed image.
 * Throws FORBIDDEN if the user who pushed the new image lacks a privilege that the service has.
 */
export function checkStoredTag(view: View, service: Service): TagCheck | undefined {
  const { spec } = getRequestedService(service);
  const stack = getStackName(spec.Labels);
  const current = findTaskImage(view, { spec: spec.TaskTemplate, serviceLabels: spec.Labels });
  const owner = current && getImageOwner(current, stack);
  if (owner === undefined || owner.source !== undefined) return undefined;
  const tag = normalizeTag(spec.TaskTemplate.ContainerSpec.Image);
  // A shared tag is a tag that belongs to no stack. Follow a shared tag only if the current image had that tag when
  // this stack deployed it. Otherwise a deployer could gain access to another image by writing its tag in front of the
  // current digest.
  const sharedImage = owner.sharedTags?.includes(tag) === true ? resolveStoredTag(view, "", tag) : undefined;
  const image = resolveStoredTag(view, stack, tag) ?? sharedImage;
  if (image === undefined) {
    const reason = `tag ${tag} not found in the image store: push it${stack === "" ? "" : ` with --stack ${stack}`}`;
    return { kind: "failed", reason };
  }
  if (!isNewDigest(service, image.id)) return { kind: "known", digest: image.id };
  rejectPrivilegeEscalation(view, { spec, before: service }, image);
  return { kind: "moved", digest: image.id, platforms: getPlacementPlatforms(image), isStored: true };
}

/**
 * Checks a service's tag in its registry, normally with a single HEAD request. Docker Engine is avoided where possible,
 * because it downloads the whole manifest. It is used only to get the platforms of a new digest, or when Skein cannot
 * reach the registry directly.
 */
export async function checkRegistryTag(engine: Engine, service: Service, signal: AbortSignal): Promise<TagCheck> {
  const image = getTaggedName(getRequestedService(service).spec.TaskTemplate.ContainerSpec.Image);
  const { registryAuth } = service;
  const auth = registryAuth && getAuthForImage(registryAuth, image);
  const digest = await withTimeout(timeoutMs.head, signal, (limited) => sendHeadRequest(engine, image, auth, limited));
  if (digest !== undefined && !isNewDigest(service, digest)) return { kind: "known", digest };
  const request = {
    method: "GET",
    url: `/distribution/${digest === undefined ? image : `${image}@${digest}`}/json`,
    headers: auth ? { "x-registry-auth": toPaddedBase64Url(auth) } : {},
    body: new Uint8Array(),
  };
  const resolution = await withTimeout(timeoutMs.engine, signal, async (limited) => {
    try {
      return parseDistribution(await bufferResponse(engine.relay({ ...request, signal: limited })));
    } catch (error) {
      if (!limited.aborted || signal.aborted) throw error;
      return { failure: `no response from the registry in ${timeoutMs.engine / 1_000}s` };
    }
  });
  if ("failure" in resolution) return { kind: "failed", reason: resolution.failure };
  return isNewDigest(service, resolution.digest)
    ? { kind: "moved", ...resolution }
    : { kind: "known", digest: resolution.digest };
}

/**
 * Resolves the tag with a HEAD request. Returns undefined if Docker Engine must resolve the tag instead. Throws if the
 * registry rejects the request.
 */
async function sendHeadRequest(
  engine: Engine,
  image: string,
  auth: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { registry, path, tag = "latest" } = parseRegistryReference(image);
  try {
    const info = asObject((await engine.get("/info", signal)).value) as RegistryInfo; // The cast follows Docker's API schema.
    const origins = listRegistryOrigins(registry, toRegistrySettings(info), hasHttpsProxyConfigured());
    return origins.length === 0 ? undefined : await new RegistryClient({ origins, path, auth }).resolveTag(tag, signal);
  } catch (error) {
    // Do not retry through Docker Engine, because a second attempt would count against a rate limit or a limit on
    // failed logins.
    if (error instanceof RegistryError && [401, 404, 429].includes(error.status)) throw error;
    return undefined; // Fall back to Docker Engine, which may have a CA certificate or client certificate for this registry.
  }
}
