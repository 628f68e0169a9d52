import { listSecretEnvNames } from "../model/service/secret-env.ts";
import { invalid, SkeinError } from "../model/shared/error.ts";
import type { Assignments, SecretOrConfigItem, TaskItem } from "../model/task/assignment.ts";
import { createTemplateContext, type TemplateNode } from "../model/template/context.ts";
import { expandTemplates, expandText } from "../model/template/expand.ts";
import { requireString } from "../model/template/functions.ts";
import type { Struct, Value } from "../model/template/value.ts";

/** The content of a secret or config for one specific task. */
export interface FileContent {
  readonly bytes: Uint8Array;
  /**
   * True for a secret, and for a config whose template includes a secret. Such content must never be written to disk.
   */
  readonly isSecret: boolean;
}

/**
 * Returns the content of a secret or config. A template is expanded for the given task. Templates can use the standard
 * fields and the functions `secret`, `config` and `env`. These functions can read only the task's own data. Throws
 * INVALID if the template is invalid. Throws NOT_FOUND if the template uses a secret or config that the node has not
 * received yet.
 */
export function renderContent(
  item: SecretOrConfigItem,
  task: TaskItem,
  node: TemplateNode,
  assignments: Assignments,
): FileContent {
  const data = atob(item.data);
  if (item.template !== true) return { bytes: fromByteString(data), isSecret: item.kind === "secret" };
  // Expand the template as a byte string, with one character per byte. This preserves binary data. It also matches Go,
  // whose strings are byte sequences.
  let isSecret = item.kind === "secret";
  const { Env = [] } = expandTemplates(task, node).ContainerSpec;
  const variables = parseEnvironment(Env);
  const secretNames = listSecretEnvNames(task.spec.ContainerSpec).map(toByteString);
  const functions = {
    secret: (target: Value) => {
      isSecret = true;
      return readFileAtTarget("secret", requireString("secret", target), task, assignments);
    },
    config: (target: Value) => readFileAtTarget("config", requireString("config", target), task, assignments),
    env: (operand: Value) => {
      const name = requireString("env", operand);
      if (!secretNames.includes(name)) return variables.get(name) ?? "";
      throw invalid(
        `template: environment variable ${name} includes a secret; read the secret with the "secret" function`,
      );
    },
  };
  const context = toByteStringStruct(createTemplateContext(task, node));
  const text = expandText(`${item.kind} ${item.name}`, data, context, functions);
  return { bytes: fromByteString(text), isSecret };
}

/**
 * Returns the data of the secret or config that the task mounts at the given target. Nested templates are not expanded.
 */
function readFileAtTarget(
  kind: SecretOrConfigItem["kind"],
  target: string,
  task: TaskItem,
  assignments: Assignments,
): string {
  const { Secrets = [], Configs = [] } = task.spec.ContainerSpec;
  const id =
    kind === "secret"
      ? Secrets.find(({ File }) => toByteString(File.Name) === target)?.SecretID
      : Configs.find(({ File }) => File !== undefined && toByteString(File.Name) === target)?.ConfigID;
  if (id === undefined) throw invalid(`template: ${kind} target ${target} not found`);
  const item = assignments.get(`${kind}/${id}`);
  if (item?.kind !== "secret" && item?.kind !== "config") throw new SkeinError("NOT_FOUND", { kind, name: target });
  return atob(item.data);
}

/** If an environment variable is set twice, the first value wins. */
function parseEnvironment(entries: readonly string[]): ReadonlyMap<string, string> {
  const pairs = entries
    .filter((entry) => entry.includes("="))
    .map((entry) => {
      const separatorIndex = entry.indexOf("=");
      return [toByteString(entry.slice(0, separatorIndex)), toByteString(entry.slice(separatorIndex + 1))] as const;
    });
  return new Map(pairs.toReversed());
}

function toByteStringStruct(context: Struct): Struct {
  return Object.fromEntries(Object.entries(context).map(([name, value]) => [name, toByteStrings(value)]));
}

function toByteStrings(value: Value): Value {
  if (typeof value === "string") return toByteString(value);
  if (value instanceof Map) {
    return new Map(
      [...(value as ReadonlyMap<string, Value>)].map(([key, one]) => [toByteString(key), toByteStrings(one)]),
    );
  }
  return typeof value === "object" ? toByteStringStruct(value as Struct) : value; // The cast is safe because every object that is not a map is a struct.
}

/** Encodes the string as UTF-8, and returns a string with one character for each byte. */
function toByteString(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

/**
 * Converts a string with one character per byte back to bytes. Uint8Array.from is not used, because it is so slow that
 * large configs would block the worker's heartbeats for seconds.
 */
function fromByteString(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at += 1) bytes[at] = text.charCodeAt(at);
  return bytes;
}
