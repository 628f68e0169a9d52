import { nanosPerMs } from "../../base/clock.ts";
import { CliError } from "../../client/error.ts";
import type { OidcSettings } from "../../model/api/login.ts";
import { command } from "../command.ts";
import { boolFlag, durationFlag, stringFlag, stringListFlag } from "../flag.ts";
import { formatColumns } from "../help.ts";
import { readPassword } from "../read-password.ts";
import { printTemplate } from "../template/list.ts";

const path = "/skein/v1/oidc";

export const oidc = command({
  usage: "access oidc [OPTIONS]",
  summary: "Set or show the OpenID Connect provider",
  about:
    "Let people sign in to the CLI and the dashboard at an OpenID Connect provider. Settings that you omit keep their " +
    "values, but a new issuer starts from the defaults, and a new client ID removes the client secret. Without options, show the settings, and the audience for the ID tokens of pipelines.",
  examples: [
    ["skein access oidc --issuer https://id.example.com --client-id skein", "Set the provider"],
    ["skein access oidc --format '{{.Audience}}'", "Show the audience for a pipeline"],
  ],
  next: "skein access grant NAME --role ROLE --claim groups=GROUP",
  flags: {
    issuer: stringFlag("Issuer URL of the provider"),
    "client-id": stringFlag("Client ID that the provider has issued"),
    "client-secret-stdin": boolFlag("Read the client secret from stdin, if the provider has issued one"),
    scope: stringListFlag("Scope to request (default: email, profile and groups, if the provider has them)"),
    "session-lifetime": durationFlag("Time until a person must sign in again (default 8h, maximum 24h)"),
    disable: boolFlag("Remove the provider, and end the sessions of people"),
    format: stringFlag("Format output: 'json' or a Go template such as '{{.Audience}}'", "f"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, signal }, values) => {
    const { issuer, "client-id": clientId, scope, "session-lifetime": lifetime, disable, format } = values;
    const hasSecret = values["client-secret-stdin"] === true;
    const hasSettings = hasSecret || [issuer, clientId, scope[0], lifetime].some((value) => value !== undefined);
    if (hasSettings && disable) throw new CliError("conflicting options: --disable takes no other settings", 125);
    if (issuer === "" || clientId === "") throw new CliError("--issuer and --client-id must not be empty", 125);
    if (hasSettings && !(issuer && clientId)) {
      const current = (await api.get(path)).Issuer;
      if (current === undefined || current !== (issuer ?? current))
        throw new CliError("specify both --issuer and --client-id for a new provider", 125);
    }
    if (lifetime === 0) throw new CliError("invalid --session-lifetime: must be between 1m and 24h", 125);
    if (hasSettings || disable) {
      const secret = hasSecret ? await readPassword("Client secret: ", terminal, signal) : undefined;
      if (secret === "") throw new CliError("--client-secret-stdin: the input is empty");
      const body = {
        Issuer: issuer,
        ClientID: clientId,
        ClientSecret: secret,
        Scopes: scope,
        SessionLifetime: lifetime,
      };
      const { Warnings } = await (disable ? api.delete(path) : api.post(path, { body }));
      for (const warning of Warnings) terminal.warn(`${warning}\n`);
    }
    const settings = await api.get(path);
    if (format === undefined) terminal.print(`${formatSettings(settings)}\n`);
    else printTemplate(terminal, format === "json" ? "{{json .}}" : format, settings);
    return 0;
  },
});

function formatSettings(settings: OidcSettings): string {
  const { Issuer, ClientID = "", HasClientSecret, Scopes = [], SessionLifetime = 0, Audience } = settings;
  const minutes = Math.round(SessionLifetime / nanosPerMs / 60_000);
  const client = [
    ["Client ID:", ClientID],
    ["Client secret:", HasClientSecret ? "set" : "none"],
    ["Scopes:", Scopes.join(" ")],
    ["Session lifetime:", minutes % 60 === 0 ? `${minutes / 60}h` : `${minutes}m`],
  ] as const;
  const rows = [
    ["Issuer:", Issuer ?? "none"],
    ...(Issuer === undefined ? [] : client),
    ["Pipeline audience:", Audience],
  ] as const;
  return formatColumns(rows).join("\n");
}
