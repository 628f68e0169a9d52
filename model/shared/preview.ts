/* The names and limits of previews, which both the CLI and the managers check. */

const dayMs = 24 * 3_600_000;
export const previewLifetimeMs = { min: 1_000, default: 3 * dayMs, max: 365 * dayMs } as const;
export const previewFileName = "compose.preview.yml";
/** A preview's name is part of its host names. */
export const previewNameRule = "use lowercase letters, digits and single dashes";

export function isPreviewName(name: string): boolean {
  return /^[a-z0-9]+(-[a-z0-9]+)*$/.test(name);
}

export function getPreviewStack(parent: string, name: string): string {
  return `${parent}--${name}`;
}

/** Returns undefined if no preview can have this stack name. */
export function splitPreviewStack(stack: string): { readonly parent: string; readonly name: string } | undefined {
  const at = stack.lastIndexOf("--");
  const name = stack.slice(at + 2);
  return at > 0 && isPreviewName(name) ? { parent: stack.slice(0, at), name } : undefined;
}

/** Stands for all previews of a stack, in a grant and in the label `skein.stack`. */
export function getPreviewScope(parent: string): string {
  return getPreviewStack(parent, "*");
}

export function isPreviewScope(scope: string): boolean {
  return scope.endsWith(getPreviewScope(""));
}
