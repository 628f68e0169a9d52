import { indentContinuationLines } from "../../client/text/escape.ts";
import type { Context } from "../command.ts";
import type { Permissions } from "./permissions.ts";

/** A request to create an access grant. */
export interface GrantRequest {
  readonly name: string;
  readonly permissions: Permissions;
  /** The managers' remote API addresses, preferred address first. */
  readonly hosts: readonly [string, ...string[]];
  /**
   * The expiry as Unix time in milliseconds. This is an estimate, because the managers compute the actual expiry from
   * their own clock.
   */
  readonly expiresAt: number | undefined;
  /** A one-sentence summary of the grant. */
  readonly summary: string;
}

/** Registers the credential with the managers and prints their warnings. */
export async function submitGrant(
  { api, terminal }: Context,
  { name, permissions }: GrantRequest,
  credential:
    | { readonly Kind: "certificate" | "token"; readonly Digest: string }
    | { readonly Kind: "oidc"; readonly Claims: Readonly<Record<string, string>>; readonly Issuer: string | undefined },
): Promise<void> {
  const body = { Name: name, ...permissions, Credential: credential };
  const { Warnings } = await api.post("/skein/v1/access", { body });
  for (const warning of Warnings ?? []) terminal.warn(`${indentContinuationLines(warning)}\n`);
}

/** Formats the environment variables that point docker and skein at the managers. `certDirectory` contains ca.pem. */
export function formatClientEnvironment(host: string, certDirectory: string): string {
  return `DOCKER_HOST=${host} DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=${certDirectory}`;
}
