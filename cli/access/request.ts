import type { CredentialKind, ServiceCreateResponse } from "../../model/api/responses.ts";
import type { Context } from "../command.ts";
import { quoted } from "../text/visible.ts";
import type { Rights } from "./rights-flags.ts";

/** What is to be granted to whom. */
export interface GrantRequest {
  readonly name: string;
  readonly rights: Rights;
  /** Where the managers are reached from elsewhere, the best address first. */
  readonly hosts: readonly [string, ...string[]];
  /** Milliseconds since 1970. The managers reckon it themselves, by their own clock. */
  readonly expiresAt: number | undefined;
  /** All of it in a sentence. */
  readonly sentence: string;
}

/** Tells the managers how to recognise the new caller, and prints what they warn of. */
export async function submitGrant(
  { api, terminal }: Context,
  { name, rights }: GrantRequest,
  credential: { readonly Kind: CredentialKind; readonly Digest: string },
): Promise<void> {
  const body = { Name: name, ...rights, Credential: credential };
  const { Warnings } = await api.post<ServiceCreateResponse>("/skein/v1/access", { body });
  for (const warning of Warnings ?? []) terminal.warn(`${quoted(warning)}\n`);
}

/** The variables by which docker and skein find the managers, with a folder that has ca.pem. */
export function variablesFor(host: string, folder: string): string {
  return `DOCKER_HOST=${host} DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=${folder}`;
}
