import { nanosPerMs } from "../../../../base/clock.ts";
import type { LoginOptions, OidcSettings } from "../../../../model/api/login.ts";
import { getPipelineAudience } from "../../../../model/cluster/oidc.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { ReadBackend } from "../../backend.ts";
import { type ApiResponse, json } from "../../call.ts";

export function convertLoginOptions(view: View): LoginOptions {
  const { id = "", oidc } = view.cluster() ?? {};
  return { Audience: getPipelineAudience(id), ...(oidc && { Issuer: oidc.issuer }) };
}

export async function getOidcSettings(rows: ReadBackend): Promise<ApiResponse> {
  const view = rows.view();
  const oidc = view.cluster()?.oidc;
  const client = oidc && { ClientID: oidc.clientId, Scopes: oidc.scopes, SessionLifetime: oidc.sessionMs * nanosPerMs };
  return json(200, { ...convertLoginOptions(view), ...client } satisfies OidcSettings);
}
