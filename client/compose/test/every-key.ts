import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { getErrorMessage } from "../../../base/error.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import { getRequestedFiles, toServiceSpec } from "../convert/service-spec.ts";
import type { StackPlan } from "../convert/stack-plan.ts";
import { checkStack } from "../convert/validate-stack.ts";
import { loadCompose } from "../load/loader.ts";
import { getStartOrder } from "../schema/depends-on.ts";
import { getValueAt, withValueAt } from "../tree.ts";

/*
 * Builds compose files that add one Compose Specification key to a minimal base file. keys.yml lists the keys and their
 * sample values.
 */

type Samples = Readonly<Record<string, readonly unknown[]>>;
type Objects = Readonly<Record<string, object>>;
const text = readFileSync(new URL("keys.yml", import.meta.url), "utf8");
const { within, beside, ...sections } = parse(text) as Readonly<Record<string, Samples>> & {
  readonly within: Objects;
  readonly beside: Objects;
}; // The cast describes the structure of keys.yml.

/** Tuples of section, key and sample values. */
export const everyKey = Object.entries(sections).flatMap(([section, samples]) =>
  Object.entries(samples).map(([key, values]) => [section, key, values] as const),
);

/** The files that the sample values refer to. */
export const referencedFiles: Readonly<Record<string, string>> = {
  "/stack/a.txt": "a",
  "/stack/b.txt": "b",
  "/stack/some.env": "TAG=1",
  "/stack/quoted.env": 'TAG="1"',
  "/stack/empty.yml": "services: {}",
  "/stack/more.yml": `services: { more: { image: "m:\${TAG:-0}", volumes: ["./m:/m"] } }`,
  "/stack/base.yml": "services: { other: { image: b, hostname: base } }",
  "/stack/third.yml": "services: { fourth: { image: d } }",
};

const base = {
  services: { web: { image: "a" }, other: { image: "b", hostname: "o" }, third: { image: "c", hostname: "t" } },
  networks: { back: {} },
  volumes: { data: {} },
  secrets: { key: { file: "a.txt" }, key2: { file: "a.txt" } },
  configs: { app: { file: "a.txt" }, app2: { file: "a.txt" } },
};

interface DeployRequests {
  readonly problems: string;
  readonly warnings: readonly string[];
  readonly notes?: readonly string[];
  /** The requests sent to managers, in this order. */
  readonly plan?: StackPlan;
  readonly services: readonly ServiceSpec[];
  /** The build sections, which determine the images that are pushed. */
  readonly builds?: readonly unknown[];
  readonly order: readonly (readonly string[])[];
}

/** Returns all requests that the file would send to managers, or the errors that prevent the deploy. */
export function getDeployRequests(document: object): DeployRequests {
  try {
    const loaded = loadCompose({
      files: [{ name: "compose.yml", text: JSON.stringify(document) }],
      directory: "/stack",
      variables: { SET: "set", e: "of the caller", c: "of the caller" },
      readText: (path) => referencedFiles[path],
    });
    const { compose, warnings } = loaded;
    const name = compose.name ?? "x";
    const plan = checkStack(loaded, name, (path) => Buffer.from(path).toString("base64"));
    const services = Object.entries(compose.services ?? {}).map(([key, service]) => {
      const requested = getRequestedFiles(name, service, compose);
      const secrets = requested.secrets.map((use) => ({ ...use.reference, SecretID: "id", SecretName: use.source }));
      const configs = requested.configs.map((use) => ({ ...use.reference, ConfigID: "id", ConfigName: use.source }));
      return toServiceSpec(name, key, compose, { secrets, configs });
    });
    const builds = Object.values(compose.services ?? {}).map(({ build }) => build);
    return {
      problems: "",
      warnings,
      notes: loaded.notes,
      plan,
      services,
      builds,
      order: getStartOrder(compose.services ?? {}),
    };
  } catch (error) {
    return { problems: getErrorMessage(error), warnings: [], services: [], order: [] };
  }
}

/**
 * Returns a copy of the document with `value` at the path. A key that ends in "[]" becomes a list with one item.
 * Without a value, only the enclosing objects are added.
 */
function withKey(document: object, [first = "", ...rest]: readonly string[], value: unknown, ancestors = ""): object {
  const name = `${ancestors}${first}`;
  const key = first.replace("[]", "");
  const withSiblings = { ...document, ...beside[name] };
  if (rest.length === 0) return value === undefined ? withSiblings : { ...withSiblings, [key]: value };
  const inner = withKey({ ...within[name] }, rest, value, `${name}.`);
  return { ...withSiblings, [key]: first.endsWith("[]") ? [inner] : inner };
}

/** Returns the base file with one extra key in a section such as "networks.back". */
export function buildDocumentWithKey(section: string, key: string, value: unknown): object {
  const path = { top: [], services: ["services", "web"] }[section] ?? section.split(".");
  const used: object | undefined = {
    "networks.back": { networks: ["back"] },
    "volumes.data": { volumes: ["data:/d"] },
    "secrets.key": { secrets: ["key"] },
    "configs.app": { configs: ["app"] },
    top: key === "volumes" ? { volumes: ["data:/d"] } : undefined,
  }[section];
  const document = used === undefined ? base : withValueAt(base, ["services", "web"], { image: "a", ...used });
  // If the key under test sets the content of a secret or config, start from an empty definition, because only one
  // content source is allowed.
  const local =
    /^(?:external|environment|content|file)/.test(key) && /^(?:secrets|configs)/.test(section)
      ? {}
      : getValueAt(document, path);
  // The cast is safe, because every section is a mapping.
  const changed = withKey(local as object, key.split("."), value);
  return path.length === 0 ? changed : withValueAt(document, path, changed);
}
