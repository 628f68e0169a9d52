import { invalid, SkeinError } from "../base/error.ts";
import type { Assignments, SecretOrConfigItem, TaskItem } from "../model/task/assignment.ts";
import { type TemplateNode, templateContext } from "../model/template/context.ts";
import { expandTemplates, expandText } from "../model/template/expand.ts";
import { stringOf } from "../model/template/functions.ts";
import type { Struct, Value } from "../model/template/value.ts";

/** The content of a secret or config, as one task reads it. */
export interface PayloadData {
  readonly bytes: Uint8Array;
  /** Whether the content must never be on a disk: it is a secret, or a config that includes one. */
  readonly isSecret: boolean;
}

/**
 * The payload's bytes. A template is expanded for this task. It can use the fields of every template, and the functions
 * `secret`, `config` and `env`, which read only what the task itself has. Throws INVALID on a bad template, NOT_FOUND
 * while a payload that it uses has not been assigned.
 */
export function payloadData(
  item: SecretOrConfigItem,
  task: TaskItem,
  node: TemplateNode,
  assignments: Assignments,
): PayloadData {
  const data = atob(item.data);
  if (item.template !== true) return { bytes: bytesOf(data), isSecret: item.kind === "secret" };
  // Go's strings are bytes, and binary data must come through unchanged. So each character here stands for one byte.
  let isSecret = item.kind === "secret";
  const { Env = [] } = expandTemplates(task, node).ContainerSpec;
  const variables = variablesOf(Env);
  const functions = {
    secret: (target: Value) => {
      isSecret = true;
      return payloadAt("secret", stringOf("secret", target), task, assignments);
    },
    config: (target: Value) => payloadAt("config", stringOf("config", target), task, assignments),
    env: (name: Value) => variables.get(stringOf("env", name)) ?? "",
  };
  const context = byteStrings(templateContext(task, node));
  const text = expandText(`${item.kind} ${item.name}`, data, context, functions);
  return { bytes: bytesOf(text), isSecret };
}

/** The data of the task's own secret or config with that target. If it is a template itself, it is not expanded. */
function payloadAt(kind: SecretOrConfigItem["kind"], target: string, task: TaskItem, assignments: Assignments): string {
  const { Secrets = [], Configs = [] } = task.spec.ContainerSpec;
  const id =
    kind === "secret"
      ? Secrets.find(({ File }) => byteString(File.Name) === target)?.SecretID
      : Configs.find(({ File }) => File !== undefined && byteString(File.Name) === target)?.ConfigID;
  if (id === undefined) throw invalid(`template: ${kind} target ${target} not found`);
  const item = assignments.get(`${kind}/${id}`);
  if (item?.kind !== "secret" && item?.kind !== "config") throw new SkeinError("NOT_FOUND", { kind, name: target });
  return atob(item.data);
}

/** If a variable is set twice, the first value counts. */
function variablesOf(entries: readonly string[]): ReadonlyMap<string, string> {
  const pairs = entries
    .filter((entry) => entry.includes("="))
    .map((entry) => {
      const equals = entry.indexOf("=");
      return [byteString(entry.slice(0, equals)), byteString(entry.slice(equals + 1))] as const;
    });
  return new Map(pairs.toReversed());
}

function byteStrings(context: Struct): Struct {
  return Object.fromEntries(Object.entries(context).map(([name, value]) => [name, inBytes(value)]));
}

function inBytes(value: Value): Value {
  if (typeof value === "string") return byteString(value);
  if (value instanceof Map) {
    return new Map([...(value as ReadonlyMap<string, Value>)].map(([key, one]) => [byteString(key), inBytes(one)]));
  }
  return typeof value === "object" ? byteStrings(value as Struct) : value; // Not a Map: a struct.
}

/** Encodes the text as UTF-8, with one character for each byte. */
function byteString(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

/** Not Uint8Array.from, which is so slow that large configs would block the worker's heartbeats for seconds. */
function bytesOf(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at += 1) bytes[at] = text.charCodeAt(at);
  return bytes;
}
