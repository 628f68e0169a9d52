import { X509Certificate } from "node:crypto";
import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { Grant } from "../../model/cluster/access.ts";
import { formatClaims } from "../../model/cluster/oidc.ts";
import { findUnreviewedCode } from "../../model/cluster/unreviewed-code.ts";
import type { View } from "../../model/cluster/view.ts";

const dayMs = 24 * 3_600_000;
const rootExpiryWarningMs = 30 * dayMs;
const grantExpiryWarningMs = 7 * dayMs;

/** Reports credentials that an operator must renew or replace. Node certificates are renewed automatically. */
export function findCertificateProblems(view: View, now: Instant): readonly Problem[] {
  return [
    ...checkRootExpiry(view.cluster()?.rootCa.certificate ?? "", now),
    ...[...view.grants()].flatMap((grant) => [...checkGrantExpiry(grant, now), ...checkGrantClaims(grant, now)]),
  ];
}

function checkRootExpiry(certificate: string, now: Instant): readonly Problem[] {
  const expiry = getExpiry(certificate);
  if (now < expiry - rootExpiryWarningMs) return [];
  return [
    {
      id: "root-certificate",
      level: now < expiry ? "warning" : "error",
      about: { kind: "swarm", id: "", name: "root certificate" },
      title: `The root certificate ${now < expiry ? "expires" : "expired"} on ${formatDate(expiry)}`,
      cause: "nodes cannot connect to each other without a valid root certificate",
      since: expiry - rootExpiryWarningMs,
      command: "skein swarm ca --rotate",
    },
  ];
}

/**
 * Warns about a grant that expires soon. A grant that was issued for less than a month is not reported, because it is
 * meant to be temporary.
 */
function checkGrantExpiry(
  { id, name, meta, role, stacks = [], privileged, credential, oidc, expiresAt }: Grant,
  now: Instant,
): readonly Problem[] {
  if (expiresAt === undefined || now >= expiresAt || now < expiresAt - grantExpiryWarningMs) return [];
  const days = Math.round((expiresAt - meta.createdAt) / dayMs);
  if (days < 30) return [];
  const isToken = credential.kind === "token";
  const flags = [
    `--role ${role}`,
    ...stacks.map((stack) => (stack.includes("*") ? `--stack '${stack}'` : `--stack ${stack}`)),
    ...(privileged ? ["--privileged"] : []),
    ...(oidc?.isPipeline ? [`--issuer ${quote(oidc.issuer)}`] : []),
    ...formatClaims(oidc?.claims ?? {}).map((claim) => `--claim ${quote(claim)}`),
  ];
  return [
    {
      id: `access/${id}`,
      level: "warning",
      about: { kind: "swarm", id: "", name: "access" },
      title: `Access for ${name} expires on ${formatDate(expiresAt)}`,
      cause: `the ${oidc ? "role" : isToken ? "token" : "certificate"} was granted for ${days} days`,
      since: expiresAt - grantExpiryWarningMs,
      command: `skein access grant ${name} ${flags.join(" ")} --expires ${days}d${isToken ? " --token" : ""}`,
    },
  ];
}

/** The managers reject such a grant, but keep one that an earlier release has stored, so that its pipeline still deploys. */
function checkGrantClaims(grant: Grant, now: Instant): readonly Problem[] {
  const { id, name, meta, expiresAt = Number.POSITIVE_INFINITY } = grant;
  const problem = now < expiresAt ? findUnreviewedCode(grant) : undefined;
  if (problem === undefined) return [];
  return [
    {
      id: `access-claims/${id}`,
      level: "warning",
      about: { kind: "swarm", id: "", name: "access" },
      title: `Unreviewed code can change production with the grant ${name}`,
      cause: `${problem.code} can use the grant: run \`skein access grant\` again, and ${problem.fix}`,
      since: meta.createdAt,
      command: "skein access ls",
    },
  ];
}

function quote(argument: string): string {
  return /^[\w@:=./-]+$/.test(argument) ? argument : `'${argument.replaceAll("'", "'\\''")}'`;
}

let expiryCache = { certificate: "", end: Number.POSITIVE_INFINITY };

/**
 * Returns the certificate's expiry time. The result is cached, because it is checked on every node change and the root
 * CA stays the same for years.
 */
function getExpiry(certificate: string): Instant {
  if (certificate === expiryCache.certificate) return expiryCache.end;
  try {
    expiryCache = { certificate, end: new X509Certificate(certificate).validToDate.getTime() };
  } catch {
    expiryCache = { certificate, end: Number.POSITIVE_INFINITY }; // An unreadable certificate must not prevent other problems from being reported.
  }
  return expiryCache.end;
}

function formatDate(time: Instant): string {
  return new Date(time).toISOString().slice(0, 10);
}
