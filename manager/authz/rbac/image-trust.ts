import type { View } from "../../../model/cluster/view.ts";
import type { StoredImage } from "../../../model/image/image.ts";
import { findTaskImage, getSpecDigest, hasTag, normalizeTag } from "../../../model/image/lookup.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { AuthorizationError } from "./errors.ts";
import { listSpecPrivileges } from "./privileges.ts";
import type { ServiceChange } from "./service-effects.ts";

/*
 * A privileged spec runs only an image that a privileged user has pushed or approved. Without this rule, a deployer
 * could put an image under the name that an admin's privileged service uses, or into the service itself. The admin's
 * next deploy would then give the deployer root access to the nodes.
 */

/** Throws if a change by any caller gives a privilege to an image that is not trusted. */
export function requireTrustedImage(view: View, { before, after }: ServiceChange): void {
  const { spec } = getRequestedService(after);
  const image = findTaskImage(view, { spec: spec.TaskTemplate, serviceLabels: spec.Labels });
  // An image that is only cached is what its registry serves for this digest. No user has supplied it.
  if (image?.owners.some(({ source }) => source === undefined) === true)
    rejectPrivilegeEscalation(view, { spec, before }, image);
}

interface ImageUse {
  readonly spec: ServiceSpec;
  /** The service whose spec is being replaced. */
  readonly before: Service | undefined;
}

/** Throws unless the image is trusted or approved for all privileges of the spec. */
export function rejectPrivilegeEscalation(view: View, use: ImageUse, image: StoredImage): void {
  if (image.isUnprivileged !== true || isApproval(use, image)) return;
  const { spec, before } = use;
  const listPrivileges = (candidate: ServiceSpec) => listSpecPrivileges({ role: "deploy" }, candidate, view);
  const approved = listStoredSpecs(before)
    .filter(({ TaskTemplate }) => getSpecDigest(TaskTemplate) === image.id)
    .flatMap(listPrivileges);
  const privilege = listPrivileges(spec).find((name) => !approved.includes(name));
  if (privilege === undefined) return;
  const name = normalizeTag(spec.TaskTemplate.ContainerSpec.Image);
  const pinned = `${name.slice(0, name.lastIndexOf(":"))}@${image.id}`;
  // Only a changed reference is an approval. Any name will do, because a stored image is found by its digest.
  const approval = isCurrentReference(before, pinned) ? pinned.replace("@", "-approved@") : pinned;
  const reason = `service ${spec.Name} uses ${privilege}, but a user without that permission pushed image ${name}: push the image as a privileged user, or approve this image by specifying ${approval}`;
  throw new AuthorizationError("FORBIDDEN", { reason });
}

/**
 * Whether the author of this change chose the image deliberately, with a digest and no tag. A client that resolves a tag
 * keeps the tag in the reference. A reference that the service already had may be a deployer's choice.
 */
function isApproval({ spec, before }: ImageUse, image: StoredImage): boolean {
  const { Image: reference } = spec.TaskTemplate.ContainerSpec;
  return getSpecDigest(spec.TaskTemplate) === image.id && !hasTag(reference) && !isCurrentReference(before, reference);
}

/** Ignores the spelling, because clients add or remove the Docker Hub prefix and the tag "latest". */
function isCurrentReference(service: Service | undefined, reference: string): boolean {
  if (service === undefined) return false;
  const { TaskTemplate } = getRequestedService(service).spec;
  const { Image: current } = TaskTemplate.ContainerSpec;
  const isSameDigest = reference.endsWith(`@${getSpecDigest(TaskTemplate)}`);
  return isSameDigest && !hasTag(current) && normalizeTag(current) === normalizeTag(reference);
}

/** Each of these specs passed this check when it was stored. */
function listStoredSpecs(service: Service | undefined): readonly ServiceSpec[] {
  if (service === undefined) return [];
  const { previousSpec } = service;
  return [...listRevisions(service).map(({ spec }) => spec), ...(previousSpec === undefined ? [] : [previousSpec])];
}
