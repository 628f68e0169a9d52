/* The requests and responses of sign-in with OpenID Connect. */

/** `GET /skein/v1/login`, which needs no credentials. */
export interface LoginOptions {
  /** The `aud` claim that a pipeline's ID token must have. */
  readonly Audience: string;
  /** The provider at which people sign in. Absent if none is configured. */
  readonly Issuer?: string;
}

/** `GET /skein/v1/login/authorization`. The client adds its redirect URI, state, nonce and code challenge. */
export interface AuthorizationEndpoint {
  readonly URL: string;
}

export interface AuthorizationResponse {
  /** The URL to which the provider has redirected the browser, with its query. */
  readonly URL: string;
  readonly State: string;
  readonly Nonce: string;
  readonly CodeVerifier: string;
}

/** `POST /skein/v1/login`. The response has the `ID` of the session. */
export interface LoginRequest {
  /** The credential that the client has generated for the session. */
  readonly Credential: { readonly Kind: "certificate" | "token"; readonly Digest: string };
  readonly Grant?: string;
  /** For a pipeline. */
  readonly IDToken?: string;
  /** For a person. */
  readonly Authorization?: AuthorizationResponse;
}

/** `GET /skein/v1/oidc`. */
export interface OidcSettings extends LoginOptions {
  readonly ClientID?: string;
  readonly HasClientSecret?: boolean;
  readonly Scopes?: readonly string[];
  /** In nanoseconds. */
  readonly SessionLifetime?: number;
}
