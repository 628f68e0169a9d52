import { createRemoteJWKSet, customFetch, decodeJwt, errors, type JWTVerifyGetKey, jwtVerify } from "jose";
import * as openid from "openid-client";
import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { fetchOutbound } from "../../../base/io/outbound-fetch.ts";
import type { AuthorizationResponse } from "../../../model/api/login.ts";
import type { Claims, OidcProvider } from "../../../model/cluster/oidc.ts";
import { isSecureUrl } from "../../../model/parse/claim-rule.ts";
import { invalid, SkeinError } from "../../../model/shared/error.ts";

/* Import this file lazily, so that a cluster without OpenID Connect never loads the libraries. */

const timeoutSeconds = 10;
const clockToleranceSeconds = 30;
const metadataLifetimeMs = 600_000;
/** Limits the requests that anonymous clients can cause by naming unknown keys, or while the issuer is down. */
const refetchDelayMs = 1_000;
/** OpenSSL's messages for a certificate that no trusted CA has signed. */
const unknownCaPattern = /self-signed certificate|unable to (?:verify the first|get local issuer) certificate/;
const privateCaHint =
  ". For a private CA, set NODE_EXTRA_CA_CERTS in /etc/default/skeind on every manager, and restart skeind";
/** Only public-key algorithms. With HMAC, anyone who has the client secret could forge a token. */
const algorithms = [
  "RS256",
  "RS384",
  "RS512",
  "PS256",
  "PS384",
  "PS512",
  "ES256",
  "ES384",
  "ES512",
  "EdDSA",
  "Ed25519",
];

interface Issuer {
  readonly metadata: openid.ServerMetadata;
  readonly getKey: JWTVerifyGetKey;
}

/** Verifies identities at OpenID Connect issuers. Callers must pass only issuers that an admin has configured. */
export class ProviderClient {
  readonly #clock: Clock;
  readonly #issuers = new Map<string, { readonly loading: Promise<Issuer>; validUntil: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async getAuthorizationUrl({ issuer, clientId, scopes }: OidcProvider): Promise<string> {
    const url = new URL(requireEndpoint((await this.#load(issuer)).metadata, "authorization_endpoint"));
    const parameters = { response_type: "code", client_id: clientId, scope: scopes.join(" ") };
    for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
    return url.href;
  }

  async verifyIdToken(token: string, issuer: string, audience: string): Promise<Claims> {
    const { getKey } = await this.#load(issuer);
    try {
      const { payload } = await jwtVerify(token, getKey, {
        issuer,
        audience,
        algorithms,
        requiredClaims: ["exp", "sub"],
        clockTolerance: clockToleranceSeconds,
        currentDate: new Date(this.#clock.now()),
      });
      return payload;
    } catch (error) {
      if (error instanceof errors.JWTClaimValidationFailed && error.claim === "aud")
        throw loginError(`the ID token has the wrong audience: request a token for ${audience}`);
      throw toLoginError(issuer, error);
    }
  }

  /** Completes the authorization code flow. */
  async redeemCode(provider: OidcProvider, response: AuthorizationResponse): Promise<Claims> {
    const { issuer, clientId } = provider;
    const { metadata } = await this.#load(issuer);
    const client = { [openid.clockTolerance]: clockToleranceSeconds };
    const config = new openid.Configuration(metadata, clientId, client, selectClientAuth(provider, metadata));
    config.timeout = timeoutSeconds;
    config[openid.customFetch] = fetchOutbound;
    if (issuer.startsWith("http:")) openid.allowInsecureRequests(config);
    try {
      const tokens = await openid.authorizationCodeGrant(config, new URL(response.URL), {
        expectedState: response.State,
        expectedNonce: response.Nonce,
        pkceCodeVerifier: response.CodeVerifier,
      });
      // By default, openid-client trusts the TLS connection instead of checking the signature.
      const claims = await this.verifyIdToken(tokens.id_token ?? "", issuer, clientId);
      if (metadata.userinfo_endpoint === undefined) return claims;
      // Many providers return the email address and the groups only from this endpoint.
      return mergeClaims(claims, await openid.fetchUserInfo(config, tokens.access_token, String(claims["sub"])));
    } catch (error) {
      throw toLoginError(issuer, error);
    }
  }

  #load(issuer: string): Promise<Issuer> {
    const cached = this.#issuers.get(issuer);
    if (cached !== undefined && this.#clock.monotonic() < cached.validUntil) return cached.loading;
    const loading = discover(issuer).then((metadata) => {
      const options = {
        cooldownDuration: refetchDelayMs,
        timeoutDuration: timeoutSeconds * 1_000,
        [customFetch]: fetchOutbound,
      };
      return { metadata, getKey: createRemoteJWKSet(new URL(requireEndpoint(metadata, "jwks_uri")), options) };
    });
    const entry = { loading, validUntil: this.#clock.monotonic() + metadataLifetimeMs };
    loading.catch(() => {
      entry.validUntil = this.#clock.monotonic() + refetchDelayMs;
    });
    this.#issuers.set(issuer, entry);
    return loading;
  }
}

/** Checks that people can sign in at the provider, and selects the default scopes. */
export async function resolveProvider(provider: OidcProvider): Promise<OidcProvider> {
  try {
    const metadata = await discover(provider.issuer);
    for (const name of ["authorization_endpoint", "token_endpoint", "jwks_uri"] as const)
      requireEndpoint(metadata, name);
    const defaults = ["email", "profile", "groups"].filter(
      (scope) => metadata.scopes_supported?.includes(scope) ?? scope !== "groups",
    );
    return {
      ...provider,
      scopes: [...new Set(["openid", ...(provider.scopes.length > 0 ? provider.scopes : defaults)])],
    };
  } catch (error) {
    throw invalid(`Issuer: ${getErrorMessage(error)}`);
  }
}

/** The result is not verified. Use it only to select one of the configured issuers. */
export function readIssuer(token: string): string | undefined {
  try {
    return decodeJwt(token).iss;
  } catch {
    throw loginError("the ID token is not a JSON Web Token");
  }
}

function loginError(reason: string): SkeinError {
  return new SkeinError("UNAUTHENTICATED", { reason: `sign-in failed: ${reason}` });
}

async function discover(issuer: string): Promise<openid.ServerMetadata> {
  const url = new URL(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`);
  const execute = url.protocol === "http:" ? [openid.allowInsecureRequests] : [];
  const config = await openid
    .discovery(url, "skein", undefined, undefined, {
      execute,
      timeout: timeoutSeconds,
      [openid.customFetch]: fetchOutbound,
    })
    .catch((error: unknown) => {
      const reason = describeError(error);
      throw providerError(`failed to read ${url.href}: ${reason}${unknownCaPattern.test(reason) ? privateCaHint : ""}`);
    });
  const metadata = config.serverMetadata();
  if (metadata.issuer === issuer) return metadata;
  throw providerError(`the provider at ${issuer} names its issuer ${metadata.issuer}: use that exact URL`);
}

function requireEndpoint(
  metadata: openid.ServerMetadata,
  name: "authorization_endpoint" | "token_endpoint" | "jwks_uri",
): string {
  const url = URL.parse(metadata[name] ?? "");
  if (url !== null && isSecureUrl(url)) return url.href;
  const hint = name === "jwks_uri" ? "" : ": for a CI system, use `skein access grant --issuer` instead";
  throw providerError(`the provider at ${metadata.issuer} has no ${name} with HTTPS${hint}`);
}

function selectClientAuth({ clientSecret }: OidcProvider, metadata: openid.ServerMetadata): openid.ClientAuth {
  if (clientSecret === undefined) return openid.None();
  // Basic authentication is the default in the specification, and for clients at most providers.
  const supportsBasic = metadata.token_endpoint_auth_methods_supported?.includes("client_secret_basic") ?? true;
  if (!supportsBasic) return openid.ClientSecretPost(clientSecret);
  // openid-client also escapes "-", "_" and ".", which fails at providers that do not decode the credentials.
  return (_server, { client_id: clientId }, _body, headers) => {
    const credentials = [clientId, clientSecret].map(encodeURIComponent).join(":");
    headers.set("authorization", `Basic ${Buffer.from(credentials).toString("base64")}`);
  };
}

/** The ID token takes precedence. An address and its `email_verified` flag must come from the same source. */
function mergeClaims(token: Claims, userInfo: Claims): Claims {
  const hasOwnEmail =
    "email" in token && ("email_verified" in token || "xms_edov" in token || token["email"] !== userInfo["email"]);
  const { email, email_verified, xms_edov } = hasOwnEmail ? token : userInfo;
  return { ...userInfo, ...token, email, email_verified, xms_edov };
}

function toLoginError(issuer: string, error: unknown): SkeinError {
  if (error instanceof SkeinError) return error;
  const reason = describeError(error);
  const isUnreachable = /fetch failed|timed out|JSON Web Key Set HTTP response/.test(reason);
  return isUnreachable ? providerError(`failed to reach the provider at ${issuer}: ${reason}`) : loginError(reason);
}

function providerError(reason: string): SkeinError {
  return new SkeinError("UNAVAILABLE", { reason });
}

/** The libraries put the specific reason into an error's cause. */
function describeError(error: unknown): string {
  if (error instanceof openid.ResponseBodyError || error instanceof openid.AuthorizationResponseError)
    return `the provider responded with ${error.error} (${error.error_description ?? "no description"})`.slice(0, 300);
  if (error instanceof openid.WWWAuthenticateChallengeError)
    return "the provider rejected the credentials: check the client ID and secret of `skein access oidc`";
  if (error instanceof errors.JWTExpired) return "the ID token has expired";
  const cause = error instanceof Error ? error.cause : undefined;
  if (cause instanceof Response) return `HTTP status ${cause.status}`;
  return cause instanceof Error ? `${getErrorMessage(error)}: ${describeError(cause)}` : getErrorMessage(error);
}
