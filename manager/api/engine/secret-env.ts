import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { secretEnvLabel } from "../../../model/service/secret-env.ts";
import { splitUrl } from "../http/api-version.ts";

/** Removes the values of secret environment variables from a container's inspect response. Applies to every role. */
export function withoutSecretEnv(container: unknown): unknown {
  const names = readSecretEnvNames(container);
  if (names.length === 0) return container;
  const config = asObject(getField(container, "Config"));
  const Env = asArray(config["Env"]).map((entry) => {
    const [name = ""] = asString(entry).split("=", 1);
    return names.includes(name) ? `${name}=` : entry;
  });
  return { ...asObject(container), Config: { ...config, Env } };
}

/**
 * Removes the `details` parameter from a log request if the container has secret environment variables. With the log
 * options `env` and `env-regex`, the engine copies environment variables into the details of every log line.
 */
export function withoutLogDetails(url: string, container: unknown): string {
  const { path, query } = splitUrl(url);
  if (query === "" || readSecretEnvNames(container).length === 0) return url;
  const parameters = new URLSearchParams(query);
  parameters.delete("details");
  return `${path}?${parameters}`;
}

function readSecretEnvNames(container: unknown): readonly unknown[] {
  const names = asString(getField(getField(getField(container, "Config"), "Labels"), secretEnvLabel));
  try {
    return names === "" ? [] : asArray(JSON.parse(names));
  } catch {
    return []; // The label is not valid JSON, so it was set by a user or an image rather than by Skein.
  }
}
