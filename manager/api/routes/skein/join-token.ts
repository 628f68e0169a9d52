import { assertPresent } from "../../../../base/assert.ts";
import { asObject } from "../../../../base/json.ts";
import type { JoinTokenResponse } from "../../../../model/api/responses.ts";
import { getParentTokens } from "../../../../model/cluster/cluster.ts";
import { parseNodeSpec } from "../../../../model/parse/node-spec.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import { deriveJoinToken } from "../../../ca/join-token.ts";
import type { ManagerBackend } from "../../backend.ts";
import { type ApiResponse, type Call, json } from "../../call.ts";
import { requireCreatedId } from "../../convert/meta.ts";
import { readJson } from "../../http/body.ts";

const maxLifetimeSeconds = 10 * 365 * 86_400;
/**
 * The size limit for a token's labels. The labels are stored in the cluster object, and that object must stay small.
 */
const maxLabelBytes = 4096;

export async function createJoinToken(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { Role: role, Labels, ExpiresIn: seconds, ...rest } = asObject(readJson(call));
  // Reject unknown fields. Otherwise a misspelled ExpiresIn would create a token that never expires.
  const [unknownField] = Object.keys(rest);
  if (unknownField !== undefined) throw badRequest(`unknown field "${unknownField}": use Role, Labels and ExpiresIn`);
  if (role !== "worker" && role !== "manager") throw badRequest('Role: must be "worker" or "manager"');
  if (seconds !== undefined && !(typeof seconds === "number" && seconds >= 1 && seconds <= maxLifetimeSeconds))
    throw badRequest(`ExpiresIn: must be a number of seconds from 1 to ${maxLifetimeSeconds} (10 years)`);
  const labels = parseNodeSpec({ Labels, Role: role, Availability: "active" }).Labels;
  if (Buffer.byteLength(JSON.stringify(labels)) > maxLabelBytes)
    throw badRequest(`Labels: the labels of a join token must not exceed ${maxLabelBytes} bytes in total`);
  const lifetime = seconds === undefined ? {} : { lifetimeMs: Math.round(seconds * 1000) };
  const result = await manager.submit({ kind: "createJoinToken", role, labels, ...lifetime }, call.signal);
  const cluster = assertPresent(manager.view().cluster(), "the cluster");
  const stored = cluster.derivedTokens?.find(({ id }) => id === requireCreatedId(result.id));
  if (stored === undefined)
    throw new SkeinError("CONFLICT", { reason: "the join tokens were rotated concurrently: try again" });
  const expiry = stored.expiresAt === undefined ? {} : { ExpiresAt: new Date(stored.expiresAt).toISOString() };
  return json(201, {
    Token: deriveJoinToken(getParentTokens(cluster)[role], stored.id),
    ...expiry,
  } satisfies JoinTokenResponse);
}
