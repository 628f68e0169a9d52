import type { Change, View } from "../../../../model/cluster/view.ts";
import { getQuotaOwner } from "../../../../model/http/quota.ts";
import type { Service } from "../../../../model/service/service.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { getRoutes } from "../../../store/routes.ts";
import { listRequiredCertificates, type RequiredCertificate } from "./required-certificates.ts";

export interface OwnedCertificate extends RequiredCertificate {
  /** See `getQuotaOwner`. */
  readonly owner: string;
}

/** All previews have one share of the rate limits together, because there can be many of them. */
export const previewsOwner = "previews";

/** Returns the certificates that the routes of all services require. Several services may share a host. */
export function listClusterCertificates(view: View): readonly OwnedCertificate[] {
  const certificates = new Map<string, OwnedCertificate>();
  for (const service of view.services()) {
    const owner = findPreview(view, service.spec.Labels) === undefined ? getQuotaOwner(service.spec) : previewsOwner;
    for (const { id, issuer, host } of listRequiredCertificates(view, getRoutes(service)))
      certificates.set(id, { id, issuer, host, owner });
  }
  return [...certificates.values()];
}

/**
 * Whether a committed change can affect the certificate plan. Changes to certificates are ignored, because only the
 * certificate controller itself makes them.
 */
export function affectsCertificates(change: Change, before: unknown): boolean {
  if (change.table !== "service") return change.table === "ingress" || change.table === "cluster";
  // The cast is safe because both rows are from the service table.
  const [previous, current] = [getRoutes(before as Service | undefined), getRoutes(change.row)];
  return previous !== current && JSON.stringify(previous) !== JSON.stringify(current);
}
