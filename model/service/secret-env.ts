import { lex } from "../../base/template/lex.ts";
import { TemplateError } from "../../base/template/problem.ts";
import { limits } from "../shared/limit.ts";
import type { ContainerSpec } from "./spec.ts";

/*
 * An environment variable can include a secret: `PASSWORD={{secret "db_password"}}`. The spec stores only the template,
 * and the worker expands it when it creates the container.
 */

/**
 * Container label that lists the environment variables that contain a secret. The worker sets it to a JSON array of
 * names.
 */
export const secretEnvLabel = "skein.secret-env";

/** Returns the names of the environment variables that include a secret. */
export function listSecretEnvNames({ Env = [] }: Pick<ContainerSpec, "Env">): readonly string[] {
  return Env.flatMap((entry) => {
    const equalsIndex = entry.indexOf("=");
    return equalsIndex >= 0 && callsSecretFunction(entry.slice(equalsIndex + 1)) ? [entry.slice(0, equalsIndex)] : [];
  });
}

/** Whether the template calls the function `secret`. False for a template that cannot be parsed. */
export function callsSecretFunction(template: string): boolean {
  if (!template.includes("{{") || !template.includes("secret")) return false;
  try {
    return lex(template, { words: limits.templateTokensMax }).some(
      (segment) =>
        segment.kind === "action" && segment.words.some(({ kind, text }) => kind === "name" && text === "secret"),
    );
  } catch (error) {
    if (error instanceof TemplateError) return false;
    throw error;
  }
}
