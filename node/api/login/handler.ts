import type { IncomingMessage } from "node:http";
import { assertPresent } from "../../../base/assert.ts";
import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { Api } from "../../../manager/api/api.ts";
import { type ApiLog, type ApiResponse, empty, json } from "../../../manager/api/call.ts";
import { pageNotFound } from "../../../manager/api/http/error-response.ts";
import type { ProviderClient } from "../../../manager/api/oidc/provider-client.ts";
import { convertLoginOptions } from "../../../manager/api/routes/skein/oidc.ts";
import type { AuthorizationEndpoint, LoginRequest } from "../../../model/api/login.ts";
import { type Caller, type Grant, includesPermissions, type SessionRequest } from "../../../model/cluster/access.ts";
import {
  type Claims,
  formatSessionName,
  getClaimValues,
  getPipelineAudience,
  getUserName,
  listUserAddresses,
  matchesClaims,
  type OidcProvider,
} from "../../../model/cluster/oidc.ts";
import type { View } from "../../../model/cluster/view.ts";
import { parseLoginRequest } from "../../../model/parse/oidc-request.ts";
import { badRequest, SkeinError } from "../../../model/shared/error.ts";
import { getClientAddress } from "../authenticator.ts";
import { rejectBrowserRequests } from "../browser-guard.ts";
import { callLeader } from "../call-leader.ts";
import { extractBearerToken, findGrant, getPeerCertificate } from "../credential.ts";

export interface LoginHandlerOptions {
  readonly readState: () => Promise<View>;
  readonly cluster: Api["cluster"];
  readonly clock: Clock;
  readonly log: ApiLog;
}

const loginPath = "/skein/v1/login";
const bodyBytesMax = 65_536;
/** Limits the requests to the provider that anonymous clients can cause. */
const concurrentLoginsMax = 50;
const loadLibraries = () => import("../../../manager/api/oidc/provider-client.ts");

/** Exchanges an identity from an OpenID Connect issuer for a session. */
export class LoginHandler {
  readonly #options: LoginHandlerOptions;
  #client: ProviderClient | undefined;
  #loginCount = 0;

  constructor(options: LoginHandlerOptions) {
    this.#options = options;
  }

  async handle(path: string, request: IncomingMessage): Promise<ApiResponse> {
    rejectBrowserRequests(request);
    const { readState } = this.#options;
    switch (`${request.method} ${path}`) {
      case `GET ${loginPath}`:
        return json(200, convertLoginOptions(await readState()));
      case `GET ${loginPath}/authorization`: {
        const provider = requireProvider(await readState());
        const url = await (await this.#getClient()).getAuthorizationUrl(provider);
        return json(200, { URL: url } satisfies AuthorizationEndpoint);
      }
      case `POST ${loginPath}`:
        return this.#logIn(parseLoginRequest(await readJsonBody(request)), getClientAddress(request.socket));
      case `DELETE ${loginPath}`:
        return this.#logOut(request);
      default:
        return pageNotFound;
    }
  }

  async #logIn(request: LoginRequest, address: Pick<Caller, "from">): Promise<ApiResponse> {
    const { readState, clock, log } = this.#options;
    const view = await readState();
    const isPipeline = request.IDToken !== undefined;
    const grants = [...view.grants()].filter(
      ({ oidc, expiresAt = Number.POSITIVE_INFINITY }) =>
        oidc !== undefined && (oidc.isPipeline === true) === isPipeline && clock.now() < expiresAt,
    );
    const claims = await this.#verify(request, view, grants);
    const user = getUserName(claims, isPipeline);
    const subject = String(claims["sub"]).slice(0, 255);
    const matching = grants.filter(
      ({ name, oidc }) =>
        name === (request.Grant ?? name) &&
        oidc !== undefined &&
        oidc.issuer === claims["iss"] &&
        matchesClaims(oidc, claims),
    );
    if (matching.length === 0) {
      // The audit log is not used, because anyone with an account at the issuer could fill it.
      log.warn("denied a sign-in that matches no grant", { user, subject, ...address });
      throw new SkeinError("FORBIDDEN", { reason: describeMismatch(user, claims, request.Grant) });
    }
    const grant = matching.find((one) => matching.every((other) => includesPermissions(one, other)));
    if (grant === undefined) {
      const names = matching.map(({ name }) => name).sort();
      return json(409, { message: `several grants match ${user}: select one of ${names.join(", ")}`, Grants: names });
    }
    const { Kind, Digest } = request.Credential;
    const credential = { kind: Kind === "token" ? "token" : "key", digest: Digest } as const;
    const name = formatSessionName(grant.name, user);
    const session: SessionRequest = {
      grantId: grant.id,
      name,
      subject,
      credential,
      addresses: listUserAddresses(claims),
    };
    return callLeader(this.#options.cluster, "POST", "/skein/v1/sessions", { name, ...address }, session);
  }

  async #verify({ IDToken = "", Authorization }: LoginRequest, view: View, grants: readonly Grant[]): Promise<Claims> {
    if (this.#loginCount >= concurrentLoginsMax)
      throw new SkeinError("BUSY", { queue: "the queue of sign-ins", limit: String(concurrentLoginsMax) });
    this.#loginCount += 1;
    try {
      if (Authorization !== undefined) {
        const provider = requireProvider(view);
        return await (await this.#getClient()).redeemCode(provider, Authorization);
      }
      const issuer = grants.length === 0 ? undefined : (await loadLibraries()).readIssuer(IDToken);
      if (issuer === undefined || !grants.some(({ oidc }) => oidc?.issuer === issuer)) {
        const reason = "sign-in failed: no grant trusts the issuer of the ID token: run `skein access grant --issuer`";
        throw new SkeinError("UNAUTHENTICATED", { reason });
      }
      const audience = getPipelineAudience(assertPresent(view.cluster(), "the cluster").id);
      return await (await this.#getClient()).verifyIdToken(IDToken, issuer, audience);
    } finally {
      this.#loginCount -= 1;
    }
  }

  /** Does nothing unless the request's credential belongs to a session. */
  async #logOut(request: IncomingMessage): Promise<ApiResponse> {
    const credential = extractBearerToken(request) ?? getPeerCertificate(request.socket)?.credential;
    const grant = credential && findGrant(credential, (await this.#options.readState()).grants());
    if (grant?.session === undefined) return empty(204);
    return callLeader(this.#options.cluster, "DELETE", `/skein/v1/sessions/${grant.id}`, { name: grant.name }, {});
  }

  async #getClient(): Promise<ProviderClient> {
    const libraries = await loadLibraries();
    this.#client ??= new libraries.ProviderClient(this.#options.clock);
    return this.#client;
  }
}

function requireProvider(view: View): OidcProvider {
  const provider = view.cluster()?.oidc;
  if (provider !== undefined) return provider;
  const reason = "no OpenID Connect provider is configured: ask a swarm administrator to run `skein access oidc`";
  throw new SkeinError("PRECONDITION", { reason });
}

/** The claims that grants commonly use. */
const describedClaims = [
  "sub",
  "email",
  "groups",
  "hd",
  "oid",
  "roles",
  "repository",
  "repository_id",
  "project_path",
  "project_id",
  "ref",
  "ref_path",
  "event_name",
  "pipeline_source",
];

/** Shows users their own claims, but nothing about the grants. */
function describeMismatch(user: string, claims: Claims, grant: string | undefined): string {
  const values = describedClaims.flatMap((name) => getClaimValues(claims, name).map((value) => `${name}=${value}`));
  const isUnverified = claims["email"] !== undefined && getClaimValues(claims, "email").length === 0;
  // Entra ID sends a link instead of the groups of a user who has more than 200.
  const overage =
    getClaimValues(claims, "_claim_names.groups").length > 0
      ? "; the user has too many groups for a token, so use an app role"
      : "";
  return (
    `sign-in failed: no grant ${grant === undefined ? "" : `named ${grant} `}matches ${user} ` +
    `(${values.join(", ").slice(0, 1_000)}${isUnverified ? "; the email address is not verified" : ""}${overage}): ` +
    "ask a swarm administrator to run `skein access grant --claim`"
  );
}

async function readJsonBody(request: IncomingMessage): Promise<unknown> {
  const parts: Buffer[] = [];
  let size = 0;
  try {
    for await (const part of request.iterator({ destroyOnReturn: false })) {
      size += part.length;
      if (size > bodyBytesMax) throw new Error(`the limit is ${bodyBytesMax} bytes`);
      parts.push(part);
    }
    return JSON.parse(Buffer.concat(parts).toString("utf8"));
  } catch (error) {
    throw badRequest(`invalid request body: ${getErrorMessage(error)}`);
  }
}
