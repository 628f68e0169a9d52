import { nanosPerMs } from "../../base/clock.ts";
import { CliError } from "../../client/error.ts";
import { validateCallerName } from "../../model/shared/access-name.ts";
import { type Context, command } from "../command.ts";
import { boolFlag, type Flag, type FlagValues, stringFlag } from "../flag.ts";
import {
  grantWithCertDirectory,
  grantWithContextFile,
  grantWithContextOnStdout,
  loadCaCertificate,
} from "./grant-certificate.ts";
import { claimFlags, grantClaims } from "./grant-claims.ts";
import { grantToken } from "./grant-token.ts";
import { formatPermissions, parsePermissions, permissionFlags } from "./permissions.ts";
import { findRemoteHosts, parseRemoteHost } from "./remote-host.ts";
import type { GrantRequest } from "./request.ts";

const host: Flag<string | undefined> = {
  help: "Manager address that the client connects to, tcp://HOST:PORT (default: a manager's remote API address)",
  placeholder: "string",
  initial: undefined,
  read: parseRemoteHost,
};

const flags = {
  ...permissionFlags,
  ...claimFlags,
  output: stringFlag("Output directory for ca.pem, cert.pem and key.pem (default ./NAME)", "o"),
  context: stringFlag("Write an archive for 'docker context import' to this file instead (\"-\" for stdout)"),
  token: boolFlag("Print a bearer token instead, for clients that do not support client certificates"),
  host,
  ca: stringFlag("CA certificate file, if the managers' TLS certificates are not signed by the swarm's CA"),
};

export const grant = command({
  usage: "access grant [OPTIONS] NAME",
  summary: "Grant a user remote access to the swarm",
  about:
    "Create a client certificate or token that gives docker, skein and other Docker API clients remote access to this " +
    "swarm. The private key is generated locally, and managers store only a hash. Granting access to the same name again " +
    "replaces the previous grant. With --claim, no credential is created, and people or pipelines use 'skein login'.\n" +
    "The view role can read everything except secrets, config contents and environment variable values. The deploy role " +
    "can also change services, networks, secrets and configs. The admin role is equivalent to root on a manager.",
  examples: [
    [
      "skein access grant alice --role deploy --stack shop --expires 90d",
      "Write a certificate directory for DOCKER_CERT_PATH",
    ],
    [
      "skein access grant ci --role deploy --stack shop --issuer github --claim repository=acme/shop --claim ref=refs/heads/main --claim event_name=push",
      "Let the workflows of one branch deploy without a stored token",
    ],
  ],
  next: "run 'skein access ls' to list grants, or 'skein access revoke NAME' to revoke access",
  flags,
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    checkFlags(context, values, name);
    const request = await buildGrantRequest(context, values, name);
    if (values.claim.length > 0) await grantClaims(context, request, values);
    else if (values.token === true) await grantToken(context, request);
    else {
      const ca = await loadCaCertificate(context, values.ca);
      if (values.context === "-") await grantWithContextOnStdout(context, request, ca);
      else if (values.context !== undefined) await grantWithContextFile(context, request, ca, values.context);
      else await grantWithCertDirectory(context, request, ca, values.output);
    }
    return 0;
  },
});

function checkFlags({ terminal }: Context, values: FlagValues<typeof flags>, name: string): void {
  const problem = validateCallerName(name);
  if (problem !== undefined) throw new CliError(problem, 125);
  const { token, context, output, ca, claim, issuer } = values;
  if (issuer === "") throw new CliError('invalid --issuer: specify "github", "gitlab" or an issuer URL', 125);
  if (issuer !== undefined && claim.length === 0)
    throw new CliError("--issuer needs a --claim that identifies your repository, such as repository=acme/shop", 125);
  const input = { "--claim": claim[0], "--token": token || undefined, "--context": context, "--output": output };
  const [first, second] = Object.entries(input).flatMap(([flag, value]) => (value === undefined ? [] : [flag]));
  if (second !== undefined) throw new CliError(`conflicting options: cannot specify both ${first} and ${second}`, 125);
  if ((first === "--token" || first === "--claim") && ca !== undefined)
    throw new CliError(`conflicting options: cannot specify both --ca and ${first}`, 125);
  if (context === "-" && terminal.isInteractive)
    throw new CliError("cannot write the context archive to a terminal: pipe it to 'docker context import'", 125);
}

async function buildGrantRequest(
  { api, now }: Context,
  values: FlagValues<typeof flags>,
  name: string,
): Promise<GrantRequest> {
  const permissions = parsePermissions(name, values);
  const hosts = values.host === undefined ? await findRemoteHosts(api) : ([values.host] as const);
  const expiresAt = values.expires === undefined ? undefined : now() + values.expires / nanosPerMs;
  const expiryField = expiresAt !== undefined && { ExpiresAt: new Date(expiresAt).toISOString() };
  return {
    name,
    permissions,
    hosts,
    expiresAt,
    summary: `${name} ${formatPermissions({ ...permissions, ...expiryField })}.`,
  };
}
