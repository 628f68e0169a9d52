import { optionalField } from "../../text/strings.ts";
import { parseRouteReference } from "../convert/route-references.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import { type Diagnostics, findLocation, noteHarmless } from "../source-location.ts";

type Kind = "secret" | "config";

/**
 * Drops the secrets and configs that no service uses and whose source is missing. For example, production has no password
 * file for a route whose `auth` is `off`, or for a service in an inactive profile.
 */
export function omitUnavailableFiles(compose: Compose, { files }: Diagnostics): Compose {
  const select = (kind: Kind): Compose["secrets"] => {
    const objects = compose[`${kind}s`];
    const used = new Set(Object.values(compose.services ?? {}).flatMap((service) => listUsedKeys(service, kind)));
    const kept = Object.entries(objects ?? {}).filter(([key, { file, environment, value }]) => {
      if (used.has(key)) return true;
      const location = findLocation(files, [`${kind}s`, key]);
      const isMissing =
        file === undefined ? environment !== undefined && !value : location.source.readText(file) === undefined;
      if (isMissing) noteHarmless(location, `the unused ${kind} ${key}`);
      return !isMissing;
    });
    return objects && Object.fromEntries(kept);
  };
  return { ...compose, ...optionalField("secrets", select("secret")), ...optionalField("configs", select("config")) };
}

function listUsedKeys(service: Service, kind: Kind): readonly string[] {
  const mounted = [...(service[`${kind}s`] ?? []), ...(kind === "secret" ? (service.build?.secrets ?? []) : [])];
  const routed = Object.entries(service["x-skein"] ?? {}).flatMap(
    ([key, value]) => parseRouteReference(key, value) ?? [],
  );
  return [
    ...mounted.map(({ source = "" }) => source),
    ...routed.filter((use) => use.kind === kind).map(({ name }) => name),
  ];
}
