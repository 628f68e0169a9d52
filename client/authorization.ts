import type { AuthorizationResponse } from "../model/api/login.ts";

export const loginPath = "/skein/v1/login";

/** The values that tie the provider's response to the client that has started the sign-in. */
export type AuthorizationChecks = Omit<AuthorizationResponse, "URL">;

/** Starts the authorization code flow with PKCE. Returns the URL that the browser must open. */
export async function createAuthorizationRequest(
  endpoint: string,
  redirectUri: string,
): Promise<{ readonly url: string; readonly checks: AuthorizationChecks }> {
  const checks = { State: generateSecret(), Nonce: generateSecret(), CodeVerifier: generateSecret() };
  const challenge = btoa(String.fromCharCode(...(await sha256(checks.CodeVerifier))));
  const parameters = {
    redirect_uri: redirectUri,
    state: checks.State,
    nonce: checks.Nonce,
    code_challenge: challenge.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", ""),
    code_challenge_method: "S256",
  };
  const url = new URL(endpoint);
  if (url.protocol !== "https:" && url.protocol !== "http:") throw new Error("the provider's URL must use HTTPS");
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  return { url: url.href, checks };
}

/** Generates a bearer token and its digest. Managers store only the digest. */
export async function generateSessionToken(): Promise<{ readonly token: string; readonly digest: string }> {
  const token = `skein_${generateSecret()}`;
  return { token, digest: toHex(await sha256(token)) };
}

function generateSecret(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(32)));
}

async function sha256(text: string): Promise<Uint8Array> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)));
}

function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
