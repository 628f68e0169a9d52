import type { View } from "../cluster/view.ts";
import { asId } from "../shared/id.ts";
import type { Task } from "./task.ts";

/** Shorter values, such as "true" or "5432", also occur in ordinary text. */
const minValueLength = 6;
const maxValues = 1_000;
const passwordArgument = /(?:pass(?:word)?|secret|token|key|auth)[= ](\S+)/gi;
/** CIFS escapes a comma in a password by doubling it. */
const passwordOption = /((?:pass(?:word)?2?|secret|token|key)=)(?:[^,]|,,)*/gi;
/** The end of the text counts as a delimiter, because a long error is truncated. */
const commandLine =
  /(exec: "[^\s"=]*[ =])(?:[^"\\]|\\(?:.|$))*(?:"|$)(?:: stat .*?(?=: (?:no such file|file name too long|not a directory)|$))?/gs;
const mountOptions = /(?<=, data: )(?:.*(?=: )|.*)/;
export const mask = "***";

/**
 * Masks the values of a task's secrets, environment variables and password arguments in its output, and passwords in
 * URLs. A value that the application has encoded or obtained elsewhere cannot be recognized.
 */
export function redactOutput(view: View, task: Task, output: string): string {
  return createOutputRedactor(view, task)(output);
}

/** Like `redactOutput`, for many lines of one task. */
export function createOutputRedactor(view: View, { spec: { ContainerSpec } }: Task): (output: string) => string {
  const secrets = (ContainerSpec.Secrets ?? []).map(({ SecretID }) =>
    decodeBase64(view.secret(asId(SecretID))?.spec.Data),
  );
  const variables = (ContainerSpec.Env ?? []).map((variable) => variable.slice(variable.indexOf("=") + 1));
  const commandLine = [...(ContainerSpec.Command ?? []), ...(ContainerSpec.Args ?? [])].join(" ");
  const passwords = [...commandLine.matchAll(passwordArgument)].map(([, value = ""]) => value);
  const values = [...secrets, ...variables, ...passwords]
    .flatMap((value) => value.split("\n", maxValues))
    // A secret is often a file of settings, of which the application prints only a value.
    .flatMap((line) => [line, line.slice(line.search(/[=:]/) + 1)])
    .map((value) => value.trim().replace(/^["']|["'],?$/g, ""))
    .filter((value) => value.length >= minValueLength || (value !== "" && secrets.includes(value)));
  const longestFirst = [...new Set(values)].sort((left, right) => right.length - left.length);
  return (output) =>
    longestFirst.reduce(
      (text, value) => text.replaceAll(value, mask),
      redactEngineError(output).replace(/(:\/\/[^\s:/@]{0,256}:)[^\s@]{1,256}@/g, `$1${mask}@`),
    );
}

/**
 * Masks the parts of a spec that the engine quotes when a process or a mount fails: a command line that was given as
 * one argument or that starts with a variable assignment, and the passwords in mount options. Other values stay,
 * because the error must remain understandable.
 */
export function redactEngineError(error: string): string {
  return error
    .replace(commandLine, `$1${mask}"`)
    .replace(mountOptions, (options) => options.replace(passwordOption, `$1${mask}`));
}

function decodeBase64(data = ""): string {
  return new TextDecoder().decode(Uint8Array.from(atob(data), (character) => character.charCodeAt(0))).trim();
}
