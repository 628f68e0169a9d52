import { createHash, randomBytes } from "node:crypto";
import type { Context } from "../command.ts";
import { formatClientEnvironment, type GrantRequest, submitGrant } from "./request.ts";

/** Creates a token. Only the token goes to stdout, so that scripts can capture it. */
export async function grantToken(context: Context, request: GrantRequest): Promise<void> {
  const { token, digest } = generateToken();
  await submitGrant(context, request, { Kind: "token", Digest: digest });
  const [host] = request.hosts;
  const variables = formatClientEnvironment(host, ".");
  context.terminal.warn(
    `${request.summary}\nThe token will not be shown again. Clients also need the swarm's root CA certificate:\n\n` +
      "  skein swarm ca > ca.pem\n\n" +
      "With the token in $TOKEN and ca.pem in the current directory, run:\n\n" +
      `  curl --cacert ca.pem -H "Authorization: Bearer $TOKEN" ${host.replace("tcp:", "https:")}/services\n` +
      `  ${variables} SKEIN_TOKEN=$TOKEN skein service ls\n` +
      `  ${variables} DOCKER_CUSTOM_HEADERS="Authorization=Bearer $TOKEN" docker service ls\n\n`,
  );
  context.terminal.print(`${token}\n`);
}

/** The token prefix lets secret scanners recognize a leaked token. */
const tokenPrefix = "skein_";

/** Generates a 256-bit bearer token and its hex SHA-256 digest. Managers receive only the digest. */
function generateToken(): { readonly token: string; readonly digest: string } {
  const token = `${tokenPrefix}${randomBytes(32).toString("hex")}`;
  return { token, digest: createHash("sha256").update(token).digest("hex") };
}
