import { CliError } from "../../client/error.ts";
import type { Context } from "../command.ts";
import { type FlagValues, parsedListFlag, stringFlag } from "../flag.ts";
import { type GrantRequest, submitGrant } from "./request.ts";

export const claimFlags = {
  claim: parsedListFlag(
    parseClaim,
    "Grant access to everyone who signs in with this claim (if repeated, all must match)",
    {
      placeholder: "key=value",
    },
  ),
  issuer: stringFlag('Match --claim against the ID tokens of a CI system ("github", "gitlab" or an issuer URL)'),
};

export async function grantClaims(
  context: Context,
  request: GrantRequest,
  { claim, issuer }: FlagValues<typeof claimFlags>,
): Promise<void> {
  const repeated = claim.find(([name], index) => claim.findIndex(([other]) => other === name) < index);
  if (repeated !== undefined)
    throw new CliError(`--claim ${repeated[0]} is repeated: create a separate grant for each value`, 125);
  await submitGrant(context, request, { Kind: "oidc", Claims: Object.fromEntries(claim), Issuer: issuer });
  context.terminal.print(
    `${request.summary}\nMatching ${issuer === undefined ? "users" : "pipelines"} sign in with the output of 'skein swarm ca' in ca.pem:\n\n` +
      `  skein login --ca ca.pem ${request.hosts[0]}\n`,
  );
}

function parseClaim(text: string): readonly [name: string, value: string] {
  const [, name, value] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  if (name === undefined || value === undefined) throw new CliError("expected a claim such as groups=developers");
  return [name, value];
}
