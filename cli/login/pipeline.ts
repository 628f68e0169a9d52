import { getErrorMessage } from "../../base/error.ts";
import { fetchOutbound } from "../../base/io/outbound-fetch.ts";
import { getField } from "../../base/json.ts";
import { loginPath } from "../../client/authorization.ts";
import { CliError } from "../../client/error.ts";
import type { Context } from "../command.ts";

/** Returns the ID token of the CI job, or undefined if a person runs the command. */
export async function findIdToken(context: Context, pinnedAudience: string | undefined): Promise<string | undefined> {
  const { api, environment, signal } = context;
  const { SKEIN_ID_TOKEN, ACTIONS_ID_TOKEN_REQUEST_URL, ACTIONS_ID_TOKEN_REQUEST_TOKEN } = environment;
  if (SKEIN_ID_TOKEN) return SKEIN_ID_TOKEN.trim();
  const { GITHUB_ACTIONS, GITLAB_CI } = environment;
  if (!ACTIONS_ID_TOKEN_REQUEST_URL && !GITHUB_ACTIONS && !GITLAB_CI) return undefined;
  const { Audience } = await api.get(loginPath);
  // A manager must not be able to obtain a token for another service, such as a cloud provider.
  if (!/^skein:\w+$/.test(Audience) || Audience !== (pinnedAudience ?? Audience))
    throw new CliError(
      `${api.endpoint} requests a token for the unexpected audience ${Audience}: check the address and --audience`,
    );
  if (!ACTIONS_ID_TOKEN_REQUEST_URL || !ACTIONS_ID_TOKEN_REQUEST_TOKEN) {
    const fix = GITLAB_CI
      ? `id_tokens: { SKEIN_ID_TOKEN: { aud: "${Audience}" } }`
      : "permissions: { id-token: write }";
    throw new CliError(`this job has no ID token: add \`${fix}\` to the job`);
  }
  try {
    const url = new URL(ACTIONS_ID_TOKEN_REQUEST_URL);
    url.searchParams.set("audience", Audience);
    const response = await fetchOutbound(url.href, {
      headers: { authorization: `Bearer ${ACTIONS_ID_TOKEN_REQUEST_TOKEN}` },
      signal: AbortSignal.any([signal, AbortSignal.timeout(30_000)]),
    });
    const token = response.ok ? getField(await response.json(), "value") : undefined;
    if (typeof token !== "string") throw new Error(`the response has HTTP status ${response.status} and no token`);
    return token;
  } catch (error) {
    throw new CliError(`failed to get an ID token from GitHub Actions: ${getErrorMessage(error)}`);
  }
}
