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
  help: "Address of the managers for others, tcp://HOST:PORT (default: one at which a manager listens)",
  placeholder: "string",
  initial: undefined,
  read: parseRemoteHost,
};

const flags = {
  ...rightsFlags,
  output: text("Folder for ca.pem, cert.pem and key.pem (default ./NAME)", "o"),
  context: text("Instead write an archive for docker context import; - is standard output"),
  token: present("Instead print a token, for programs that know no client certificates"),
  host,
  ca: text("File with the CA of the managers' certificates, if these do not come from the swarm's own"),
};

export const grant = command({
  usage: "access grant [OPTIONS] NAME",
  summary: "Let somebody use the swarm from another machine",
  about:
    "Makes a certificate or a token with which docker, skein, and other clients of Docker's API can use this swarm over " +
    "the network. The private key is made here, and managers keep only a hash. Granting a name again replaces what it " +
    "was granted before.\n" +
    "The role view sees all but secrets, configs' content and the values of variables; deploy also changes services, " +
    "networks, secrets and configs; admin may do what root may on a manager.",
  examples: [
    ["skein access grant alice --role deploy --stack shop --expires 90d", "a folder for DOCKER_CERT_PATH"],
    [
      "ssh root@m1 skein access grant alice --role view --context - | docker context import skein -",
      "on alice's own machine, in one line",
    ],
  ],
  next: "skein access ls shows who has access; skein access revoke NAME ends it at once",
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
  if (second !== undefined) throw new CliFailure(`${first} and ${second} exclude each other`, 125);
  if (token === true && ca !== undefined) throw new CliFailure("--ca is for files, and --token writes none", 125);
  if (context === "-" && terminal.isInteractive)
    throw new CliFailure(
      "--context -: a terminal can do nothing with the archive: pipe it to docker context import",
      125,
    );
}

async function requestOf({ api, now }: Context, values: Values<typeof flags>, name: string): Promise<GrantRequest> {
  const rights = rightsOf(name, values);
  const hosts = values.host === undefined ? await remoteHosts(api) : ([values.host] as const);
  const expiresAt = values.expires === undefined ? undefined : now() + values.expires / nanosPerMs;
  const until = expiresAt !== undefined && { ExpiresAt: new Date(expiresAt).toISOString() };
  return { name, rights, hosts, expiresAt, sentence: `${name} ${rightsText({ ...rights, ...until })}.` };
}
