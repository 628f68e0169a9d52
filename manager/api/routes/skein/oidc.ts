import { nanosPerMs } from "../../../../base/clock.ts";
import type { LoginOptions, OidcSettings } from "../../../../model/api/login.ts";
import { getPipelineAudience } from "../../../../model/cluster/oidc.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { parseProviderRequest } from "../../../../model/parse/oidc-request.ts";
import type { ManagerBackend, ReadBackend } from "../../backend.ts";
import { type ApiResponse, type Call, json } from "../../call.ts";
import { respondWithWarningList } from "../../command-route.ts";
import { readJson } from "../../http/body.ts";

export function convertLoginOptions(view: View): LoginOptions {
  const { id = "", oidc } = view.cluster() ?? {};
  return { Audience: getPipelineAudience(id), ...(oidc && { Issuer: oidc.issuer }) };
}

export async function getOidcSettings(rows: ReadBackend): Promise<ApiResponse> {
  const view = rows.view();
  const oidc = view.cluster()?.oidc;
  const client = oidc && {
    ClientID: oidc.clientId,
    HasClientSecret: oidc.clientSecret !== undefined,
    Scopes: oidc.scopes,
    SessionLifetime: oidc.sessionMs * nanosPerMs,
  };
  return json(200, { ...convertLoginOptions(view), ...client } satisfies OidcSettings);
}

export async function putProvider(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const requested = parseProviderRequest(readJson(call), manager.view().cluster()?.oidc);
  const { resolveProvider } = await import("../../oidc/provider-client.ts");
  const provider = await resolveProvider(requested);
  return respondWithWarningList(await manager.submit({ kind: "setOidcProvider", provider }, call.signal));
}
