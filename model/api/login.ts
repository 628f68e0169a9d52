import type { authorizationResponseSchema, loginRequestSchema } from "../parse/oidc-request.ts";
import type { Parsed } from "../parse/schema.ts";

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

export type AuthorizationResponse = Parsed<typeof authorizationResponseSchema>;

/** `POST /skein/v1/login`. The response has the `ID` of the session. */
export type LoginRequest = Parsed<typeof loginRequestSchema>;

/** `GET /skein/v1/oidc`. */
export interface OidcSettings extends LoginOptions {
  readonly ClientID?: string;
  readonly HasClientSecret?: boolean;
  readonly Scopes?: readonly string[];
  /** In nanoseconds. */
  readonly SessionLifetime?: number;
}
