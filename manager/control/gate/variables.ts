import { omit } from "../../../base/collections.ts";
import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { recordedLabels } from "../../../model/labels/stack.ts";
import { envFilePrefix, parseVariables } from "../../../model/labels/variables.ts";
import { imageLabel } from "../../../model/service/compose-origin.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { ServiceTransition } from "./transition.ts";

/** Lists the variables that are newly unset or empty, as after a deploy without the `.env` file. */
export function listLostVariables({ name, before, after }: ServiceTransition): readonly Loss[] {
  if (before === undefined || after === undefined) return [];
  const toLoss = (variable: string, Message: string): Loss => ({
    Kind: "variable",
    Name: toLossName("variable", variable),
    Service: name,
    Message,
  });
  const missing = listMissingVariables(before.spec, after.spec);
  // The record names the cause. The spec shows only the effects, but it is all that other clients send.
  if (missing.length > 0)
    return missing.map((variable) =>
      toLoss(
        variable,
        variable.startsWith(envFilePrefix)
          ? `service ${name} reads the env_file ${variable.slice(envFilePrefix.length)}, which is newly missing or empty: restore the file, or remove it from env_file`
          : `service ${name} uses the variable ${variable}, which is newly unset or empty: set the variable, or check that the .env file exists`,
      ),
    );
  return listEmptiedValues(before.spec, after.spec).map(([key, subject]) =>
    toLoss(
      key,
      `service ${name} gets an empty value for ${subject}: check the variable that sets it, or remove the entry`,
    ),
  );
}

function listMissingVariables(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const known = parseVariables(before.Labels);
  return [...parseVariables(after.Labels)].flatMap(([variable, state]) => {
    const previous = known.get(variable);
    if (state === "set" || (previous ?? "set") !== "set") return [];
    if (previous === "set") return isSame(withoutRecords(before), withoutRecords(after)) ? [] : variable;
    // Without a record, the variable may have been blank all along. A new image or count does not show otherwise.
    return state === "blank" && !isSame(withoutRelease(before), withoutRelease(after)) ? variable : [];
  });
}

function withoutRecords(spec: ServiceSpec): ServiceSpec {
  return { ...spec, Labels: omit({ ...spec.Labels }, recordedLabels) };
}

function withoutRelease({ Labels, EndpointSpec, TaskTemplate }: ServiceSpec): object {
  const labels = omit({ ...Labels }, [...recordedLabels, imageLabel]);
  return { labels, EndpointSpec, container: omit(TaskTemplate.ContainerSpec, ["Image"]) };
}

/** Returns the name and the description of each environment variable or argument that loses its value. */
function listEmptiedValues(before: ServiceSpec, after: ServiceSpec): readonly (readonly [string, string])[] {
  const [old, next] = [before.TaskTemplate.ContainerSpec, after.TaskTemplate.ContainerSpec];
  const [oldValues, values] = [toValues(old.Env), toValues(next.Env)];
  const emptied = [...values].flatMap(([key, value]): readonly (readonly [string, string])[] => {
    const previous = oldValues.get(key) ?? "";
    if (losesPassword(previous, value)) return [[key, `the password in the environment variable ${key}`] as const];
    return value === "" && previous !== "" ? [[key, `the environment variable ${key}`] as const] : [];
  });
  const [oldWords = [], words = []] = [old, next].map(({ Command = [], Args = [] }) => [...Command, ...Args]);
  const isEmptied = (word: string, index: number): boolean => {
    const previous = oldWords[index] ?? "";
    const isBlank = word === "" || (word.endsWith("=") && previous.startsWith(word)) || losesPassword(previous, word);
    return isBlank && previous.length > word.length && oldWords[index - 1] === words[index - 1];
  };
  return [
    ...emptied,
    ...(words.some(isEmptied) ? [[`${after.Name}.command`, "an argument of its command"] as const] : []),
  ];
}

/** Matches `postgres://user:PASSWORD@db`, and `Password=PASSWORD;` in a connection string or a query. */
const embeddedPassword = /:\/\/[^\s:/@]*:([^\s@/]*)@|[;&?]\s?password=([^;&]*)/i;

function losesPassword(previous: string, value: string): boolean {
  const [old, next] = [previous, value]
    .map((text) => embeddedPassword.exec(text))
    .map((match) => match?.[1] ?? match?.[2]);
  return next === "" && (old ?? "") !== "";
}

function toValues(environment: readonly string[] = []): ReadonlyMap<string, string> {
  return new Map(environment.map((entry) => [entry.split("=", 1).join(), entry.replace(/^[^=]*=?/, "")]));
}
