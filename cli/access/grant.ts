import { validateCallerName } from "../../base/access-name.ts";
import { nanosPerMs } from "../../base/clock.ts";
import { type Context, command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { type Flag, present, text, type Values } from "../flag.ts";
import { caFor, grantContext, grantFolder, pipeContext } from "./grant-certificate.ts";
import { grantToken } from "./grant-token.ts";
import { parseRemoteHost, remoteHosts } from "./remote-host.ts";
import type { GrantRequest } from "./request.ts";
import { rightsFlags, rightsOf } from "./rights-flags.ts";
import { rightsText } from "./rights-text.ts";

const host: Flag<string | undefined> = {
  help: "Manager address that the client connects to, tcp://HOST:PORT (default: a manager's remote API address)",
  placeholder: "string",
  initial: undefined,
  read: parseRemoteHost,
};

const flags = {
  ...rightsFlags,
  output: text("Output directory for ca.pem, cert.pem and key.pem (default ./NAME)", "o"),
  context: text("Write an archive for 'docker context import' to this file instead (\"-\" for stdout)"),
  token: present("Print a bearer token instead, for clients that do not support client certificates"),
  host,
  ca: text("CA certificate file, if the managers' TLS certificates are not signed by the swarm's CA"),
};

export const grant = command({
  usage: "access grant [OPTIONS] NAME",
  summary: "Grant a user remote access to the swarm",
  about:
    "Create a client certificate or token that gives docker, skein and other Docker API clients remote access to this " +
    "swarm. The private key is generated locally, and managers store only a hash. Granting access to the same name again " +
    "replaces the previous grant.\n" +
    "The view role can read everything except secrets, config contents and environment variable values. The deploy role " +
    "can also change services, networks, secrets and configs. The admin role is equivalent to root on a manager.",
  examples: [
    [
      "skein access grant alice --role deploy --stack shop --expires 90d",
      "Write a certificate directory for DOCKER_CERT_PATH",
    ],
    [
      "ssh root@m1 skein access grant alice --role view --context - | docker context import skein -",
      "Grant access and import the Docker context in one step, from alice's computer",
    ],
  ],
  next: "run 'skein access ls' to list grants, or 'skein access revoke NAME' to revoke access",
  flags,
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    checkFlags(context, values, name);
    const request = await requestOf(context, values, name);
    if (values.token === true) await grantToken(context, request);
    else {
      const ca = await caFor(context, values.ca);
      if (values.context === "-") await pipeContext(context, request, ca);
      else if (values.context !== undefined) await grantContext(context, request, ca, values.context);
      else await grantFolder(context, request, ca, values.output);
    }
    return 0;
  },
});

function checkFlags({ terminal }: Context, values: Values<typeof flags>, name: string): void {
  const problem = validateCallerName(name);
  if (problem !== undefined) throw new CliFailure(problem, 125);
  const { token, context, output, ca } = values;
  const given = { "--token": token || undefined, "--context": context, "--output": output };
  const [first, second] = Object.entries(given).flatMap(([flag, value]) => (value === undefined ? [] : [flag]));
  if (second !== undefined)
    throw new CliFailure(`conflicting options: cannot specify both ${first} and ${second}`, 125);
  if (token === true && ca !== undefined)
    throw new CliFailure("conflicting options: cannot specify both --ca and --token", 125);
  if (context === "-" && terminal.isInteractive)
    throw new CliFailure("cannot write the context archive to a terminal: pipe it to 'docker context import'", 125);
}

async function requestOf({ api, now }: Context, values: Values<typeof flags>, name: string): Promise<GrantRequest> {
  const rights = rightsOf(name, values);
  const hosts = values.host === undefined ? await remoteHosts(api) : ([values.host] as const);
  const expiresAt = values.expires === undefined ? undefined : now() + values.expires / nanosPerMs;
  const until = expiresAt !== undefined && { ExpiresAt: new Date(expiresAt).toISOString() };
  return { name, rights, hosts, expiresAt, sentence: `${name} ${rightsText({ ...rights, ...until })}.` };
}
