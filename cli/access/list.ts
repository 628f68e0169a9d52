import { formatApproximateDuration } from "../../client/text/duration.ts";
import { compareNatural } from "../../client/text/strings.ts";
import type { Grant } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { formatFlag, type Listing, printList } from "../template/list.ts";

export const list = command({
  usage: "access ls [OPTIONS]",
  summary: "List access grants",
  about: "List access grants. Expired grants remain listed for at least a month.",
  examples: [
    ["skein access ls", "List all grants"],
    ["skein access ls --format '{{.Name}} {{.Role}}'", "Show the role of each user"],
  ],
  next: "skein access revoke NAME",
  flags: {
    format: formatFlag("{{.Name}}"),
    quiet: boolFlag("Only display IDs", "q"),
    sessions: boolFlag("List the sessions of people and pipelines that have signed in"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, now }, values) => {
    const grants = await api.get("/skein/v1/access", { sessions: values.sessions ? "1" : undefined });
    printList(terminal, buildGrantListing(grants, now()), values);
    return 0;
  },
});

function buildGrantListing(grants: readonly Grant[], now: number): Listing {
  return {
    titles: {
      ID: "ID",
      Name: "NAME",
      Role: "ROLE",
      Stacks: "STACKS",
      Credential: "CREDENTIAL",
      CreatedAt: "CREATED",
      ExpiresAt: "EXPIRES",
    },
    table: "{{.Name}}\t{{.Role}}\t{{.Stacks}}\t{{.Credential}}\t{{.CreatedAt}}\t{{.ExpiresAt}}",
    rows: grants
      .toSorted((left, right) => compareNatural(left.Name, right.Name))
      .map((grant) => ({
        CreatedAt: `${formatApproximateDuration(now - Date.parse(grant.CreatedAt))} ago`,
        Credential: [grant.Credential, ...Object.entries(grant.Claims ?? {}).map((claim) => claim.join("="))].join(" "),
        ExpiresAt: formatExpiry(grant, now),
        ID: grant.ID,
        Name: grant.Name,
        Role: grant.Privileged ? `${grant.Role}, privileged` : grant.Role,
        Stacks: grant.Stacks?.join(",") ?? "all",
      })),
  };
}

function formatExpiry({ ExpiresAt, Expired }: Grant, now: number): string {
  if (ExpiresAt === undefined) return "never";
  const timeToExpiry = formatApproximateDuration(Math.abs(Date.parse(ExpiresAt) - now)).toLowerCase();
  return Expired ? `expired ${timeToExpiry} ago` : `in ${timeToExpiry}`;
}
