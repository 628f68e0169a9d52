import {
  type AuthorizationChecks,
  createAuthorizationRequest,
  generateSessionToken,
  loginPath,
} from "../../../../client/authorization.ts";
import type { LoginRequest } from "../../../../model/api/login.ts";
import { callApi } from "./api.ts";
import { signIn } from "./session.ts";

export const callbackPath = "/login/callback";
/** The sessionStorage key. That storage is private to the tab, so another tab cannot complete the sign-in. */
const storageKey = "authorization";

interface PendingSignIn {
  readonly checks: AuthorizationChecks;
  readonly returnTo: string;
  readonly grant?: string | undefined;
}

export interface SignInFailure {
  readonly message: string;
  /** The grants from which the user must select one. */
  readonly Grants?: readonly string[];
}

export interface SignInChoice {
  readonly grant?: string;
  /** Makes the provider ask for the account, instead of reusing its own session. */
  readonly switchesAccount?: boolean;
}

/** Navigates to the provider. */
export async function startSingleSignOn({ grant, switchesAccount = false }: SignInChoice): Promise<void> {
  const endpoint = await callApi(`${loginPath}/authorization`);
  const { url, checks } = await createAuthorizationRequest(endpoint.URL, `${location.origin}${callbackPath}`);
  const pending: PendingSignIn = { checks, returnTo: location.href, grant };
  sessionStorage.setItem(storageKey, JSON.stringify(pending));
  const target = new URL(url);
  // Google has no value "login", and many other providers ignore or reject "select_account".
  if (switchesAccount)
    target.searchParams.set("prompt", target.host === "accounts.google.com" ? "select_account" : "login");
  location.assign(target);
}

/** Handles the provider's redirect. On success, loads the page that the user had requested, and returns undefined. */
export async function finishSingleSignOn(): Promise<SignInFailure | undefined> {
  const { href } = location;
  const pending: PendingSignIn | null = JSON.parse(sessionStorage.getItem(storageKey) ?? "null");
  sessionStorage.removeItem(storageKey);
  history.replaceState(undefined, "", pending?.returnTo ?? "/");
  if (pending === null) return { message: "The sign-in was not started in this tab. Sign in again." };
  const { token, digest } = await generateSessionToken();
  const request: LoginRequest = {
    Credential: { Kind: "token", Digest: digest },
    Authorization: { URL: href, ...pending.checks },
    ...(pending.grant !== undefined && { Grant: pending.grant }),
  };
  // `callApi` is not used, because it retries and keeps only the message of an error.
  const response = await fetch(`/api${loginPath}`, { method: "POST", body: JSON.stringify(request) });
  if (!response.ok) return await response.json();
  signIn(token);
  location.reload();
  return undefined;
}
