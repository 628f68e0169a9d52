import { X509Certificate } from "node:crypto";
import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";

const dayMs = 24 * 3_600_000;
const rootNoticeMs = 30 * dayMs;
const grantNoticeMs = 7 * dayMs;

/** What people have to renew soon. Nodes renew their own certificates. */
export function problemsOfCertificates(view: View, now: Instant): readonly Problem[] {
  return [
    ...ofRoot(view.cluster()?.rootCa.certificate ?? "", now),
    ...[...view.grants()].flatMap((grant) => ofGrant(grant, now)),
  ];
}

function ofRoot(certificate: string, now: Instant): readonly Problem[] {
  const end = endOf(certificate);
  if (now < end - rootNoticeMs) return [];
  return [
    {
      id: "root-certificate",
      level: now < end ? "warning" : "error",
      about: { kind: "swarm", id: "", name: "root certificate" },
      title: `The root certificate ${now < end ? "expires" : "expired"} on ${dayOf(end)}`,
      cause: "nodes cannot connect to each other without a valid one",
      since: end - rootNoticeMs,
      command: "skein swarm ca --rotate",
    },
  ];
}

/** An access for less than a month is meant to end. */
function ofGrant(
  { id, name, meta, role, stacks = [], privileged, credential, expiresAt }: Grant,
  now: Instant,
): readonly Problem[] {
  if (expiresAt === undefined || now >= expiresAt || now < expiresAt - grantNoticeMs) return [];
  const days = Math.round((expiresAt - meta.createdAt) / dayMs);
  if (days < 30) return [];
  const isToken = credential.kind === "token";
  const rights = [
    `--role ${role}`,
    ...stacks.map((stack) => `--stack ${stack}`),
    ...(privileged ? ["--privileged"] : []),
  ];
  return [
    {
      id: `access/${id}`,
      level: "warning",
      about: { kind: "swarm", id: "", name: "access" },
      title: `The access of ${name} expires on ${dayOf(expiresAt)}`,
      cause: `its ${isToken ? "token" : "certificate"} was granted for ${days} days`,
      since: expiresAt - grantNoticeMs,
      command: `skein access grant ${name} ${rights.join(" ")} --expires ${days}d${isToken ? " --token" : ""}`,
    },
  ];
}

let parsed = { certificate: "", end: Number.POSITIVE_INFINITY };

/** The root is looked at with every change of a node, and changes once in years. */
function endOf(certificate: string): Instant {
  if (certificate === parsed.certificate) return parsed.end;
  try {
    parsed = { certificate, end: new X509Certificate(certificate).validToDate.getTime() };
  } catch {
    parsed = { certificate, end: Number.POSITIVE_INFINITY }; // All other problems are still to be told.
  }
  return parsed.end;
}

function dayOf(time: Instant): string {
  return new Date(time).toISOString().slice(0, 10);
}
