import { listSecretEnvNames } from "../model/service/secret-env.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import { invalid, SkeinError } from "../model/shared/error.ts";
import type { Assignments, TaskItem } from "../model/task/assignment.ts";
import type { TemplateNode } from "../model/template/context.ts";
import { expandTemplates } from "../model/template/expand.ts";
import { renderContent } from "./file-content.ts";

/** Linux limits each `NAME=value` string to 128 KiB, including its terminating NUL byte. */
const maxEnvBytes = 128 * 1024 - 1;

/**
 * Expands the templates in a task's spec, including references to secrets in its environment variables. The result may
 * contain secrets, so send it only to the engine.
 *
 * Throws NOT_FOUND if the node has not received a secret yet. Throws INVALID if a secret is not a valid value for an
 * environment variable. Without this check, the container runtime would reject the value and print the secret in its
 * error message.
 */
export function expandTaskSpec(task: TaskItem, node: TemplateNode, assignments: Assignments): TaskSpec {
  const spec = expandTemplates(task, node, ({ SecretID, SecretName }, field) => {
    const item = assignments.get(`secret/${SecretID}`);
    if (item?.kind !== "secret") throw new SkeinError("NOT_FOUND", { kind: "secret", name: SecretName });
    const text = decodeText(renderContent(item, task, node, assignments).bytes);
    if (text === undefined)
      throw invalid(`expanding ${field} failed: secret ${SecretName} is not UTF-8 text; read it from its file instead`);
    // Strip the final newline that `echo` and editors add, because it is not part of the password.
    return text.replace(/\r?\n$/, "");
  });
  for (const name of listSecretEnvNames(task.spec.ContainerSpec)) {
    const entries = spec.ContainerSpec.Env?.filter((entry) => entry.startsWith(`${name}=`)) ?? [];
    const problem = entries.map(findEnvEntryError).find((found) => found !== undefined);
    if (problem !== undefined)
      throw invalid(`expanding Env ${name} failed: the value ${problem}; read the secret from its file instead`);
  }
  return spec;
}

function findEnvEntryError(entry: string): string | undefined {
  if (entry.includes("\0")) return "contains a NUL byte";
  return new TextEncoder().encode(entry).length > maxEnvBytes ? "is larger than 128 KiB" : undefined;
}

function decodeText(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
