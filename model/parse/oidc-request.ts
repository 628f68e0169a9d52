import { nanosPerMs } from "../../base/clock.ts";
import type { LoginRequest } from "../api/login.ts";
import type { OidcProvider } from "../cluster/oidc.ts";
import { invalid } from "../shared/error.ts";
import { parseIssuer } from "./claim-rule.ts";
import { boundedString, choice, count, list, objectSchema, readDocument, text } from "./schema.ts";

const hourMs = 3_600_000;

/** The body of `POST /skein/v1/oidc`. */
const providerRequest = objectSchema(
  {
    Issuer: text,
    ClientID: text,
    ClientSecret: text,
    Scopes: list(text, 20),
    /** In nanoseconds. */
    SessionLifetime: count,
  },
  { defaults: {} },
);

/**
 * Omitted fields keep their value in `current`, unless the issuer changes. `scopes` is empty if the request leaves the
 * choice to the managers.
 */
export function parseProviderRequest(json: unknown, current: OidcProvider | undefined): OidcProvider {
  const request = readDocument(providerRequest, json);
  const issuer = parseIssuer("Issuer", request.Issuer ?? current?.issuer ?? "");
  const kept = current?.issuer === issuer ? current : undefined;
  const {
    ClientID = kept?.clientId ?? "",
    ClientSecret = ClientID === kept?.clientId ? kept.clientSecret : undefined,
    Scopes = [],
    SessionLifetime,
  } = request;
  if (!/^[ -~]{1,500}$/.test(ClientID)) throw invalid("ClientID: specify the client ID that the provider has issued");
  if (!Scopes.every((scope) => /^[!#-[\]-~]{1,200}$/.test(scope)))
    throw invalid("Scopes: each scope must be a single word, such as groups");
  const sessionMs =
    SessionLifetime === undefined ? (kept?.sessionMs ?? 8 * hourMs) : Math.ceil(SessionLifetime / nanosPerMs);
  if (sessionMs < 60_000 || sessionMs > 24 * hourMs) throw invalid("SessionLifetime: must be between 1m and 24h");
  const secret = ClientSecret !== undefined && { clientSecret: ClientSecret };
  return {
    issuer,
    clientId: ClientID,
    ...secret,
    scopes: Scopes.length > 0 ? Scopes : (kept?.scopes ?? []),
    sessionMs,
  };
}

const longText = boundedString(32_768);

export const authorizationResponseSchema = objectSchema(
  {
    /** The URL to which the provider has redirected the browser, with its query. */
    URL: longText,
    State: text,
    Nonce: text,
    CodeVerifier: text,
  },
  { defaults: { URL: "", State: "", Nonce: "", CodeVerifier: "" } },
);

export const loginRequestSchema = objectSchema(
  {
    /** The credential that the client has generated for the session. */
    Credential: objectSchema(
      { Kind: choice("certificate", "token"), Digest: text },
      { defaults: { Kind: "token", Digest: "" } },
    ),
    Grant: text,
    /** For a pipeline. */
    IDToken: longText,
    /** For a person. */
    Authorization: authorizationResponseSchema,
  },
  { defaults: { Credential: { Kind: "token", Digest: "" } } },
);

export function parseLoginRequest(json: unknown): LoginRequest {
  const request = readDocument(loginRequestSchema, json);
  const { Credential, IDToken, Authorization } = request;
  if (!/^[0-9a-f]{64}$/.test(Credential.Digest))
    throw invalid("Credential.Digest: must be the lowercase hex SHA-256 digest of a new public key or token");
  if ((IDToken === undefined) === (Authorization === undefined))
    throw invalid("specify either IDToken or Authorization");
  if (Authorization !== undefined && (Object.values(Authorization).includes("") || !URL.canParse(Authorization.URL)))
    throw invalid("Authorization: specify the URL of the redirect, and the State, Nonce and CodeVerifier");
  return request;
}
