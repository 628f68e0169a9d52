import { listRouteOptions } from "../../client/service/route-options.ts";
import { escapeLine } from "../../client/text/escape.ts";
import { compareNatural } from "../../client/text/strings.ts";
import type { RouteCertificate, RouteInspection } from "../../model/api/route-responses.ts";
import { command } from "../command.ts";
import { stringFlag } from "../flag.ts";
import { printTemplate } from "../template/list.ts";

const servedResults: readonly RouteInspection["Result"][] = ["forward", "redirect", "maintenance", "built-in"];

export const inspect = command({
  usage: "route inspect [OPTIONS] URL",
  summary: "Show how the proxy handles a URL",
  about:
    "Show the route, options, certificate and tasks for a URL, or why the URL is not served. The scheme defaults to https. " +
    "The command sends no request to the URL. It exits with status 1 if the URL is not served.",
  examples: [
    ["skein route inspect https://shop.example.com/cart", "Find out which service receives a URL"],
    ["skein route inspect --format '{{.Result}}' http://shop.example.com", "Print only the result, such as redirect"],
  ],
  next: "run 'skein route logs SERVICE' to view a service's requests",
  flags: { format: stringFlag("Format output: 'json' or a Go template such as '{{.Result}}'", "f") },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, { format }, [url = ""]) => {
    const inspection = await api.get("/skein/v1/routes/inspect", { url });
    if (format === "json") terminal.printLine(JSON.stringify(inspection));
    else if (format !== undefined) printTemplate(terminal, format, inspection);
    else for (const line of formatInspection(inspection)) terminal.printLine(escapeLine(line));
    return servedResults.includes(inspection.Result) ? 0 : 1;
  },
});

function formatInspection({ URL, Message, Route, Certificate, Tasks }: RouteInspection): readonly string[] {
  const tasks = Tasks.map(({ Name, Node, Address }) => `${Name} on ${Node} (${Address})`).sort(compareNatural);
  const fields: Readonly<Record<string, readonly string[]>> = {
    URL: [URL],
    Result: [Message],
    ...(Route !== undefined && {
      Route: Route.URLs,
      Service: [`${Route.ServiceName}, port ${Route.Port}${Route.Name === "" ? "" : `, route ${Route.Name}`}`],
      Status: [Route.Status],
    }),
    Certificate: Certificate === undefined ? [] : [formatCertificate(Certificate)],
    Options: Route === undefined ? [] : listRouteOptions(Route),
    Tasks: tasks,
    Problems: Route?.Problems ?? [],
  };
  return Object.entries(fields).flatMap(([title, lines]) =>
    lines.map((line, index) => `${(index === 0 ? `${title}:` : "").padEnd("Certificate: ".length)}${line}`),
  );
}

function formatCertificate({ Name, Issuer, NotAfter }: RouteCertificate): string {
  const details = [Issuer && `issued by ${Issuer}`, NotAfter && `valid until ${NotAfter.slice(0, 10)}`];
  return [Name, ...details].filter(Boolean).join(", ");
}
