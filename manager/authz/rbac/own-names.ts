import type { Caller } from "../../../model/cluster/access.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { expandServiceName } from "../../../model/service/volume-name.ts";
import { isPreviewScope } from "../../../model/shared/preview.ts";
import { permissionError } from "./errors.ts";
import { findStackByPrefix, hasStackPrefix, isNamedAfter } from "./stack-owner.ts";

/* Keeps the names and labels of a stack-scoped caller's objects inside the caller's stacks. */

interface NamedObject {
  readonly Name: string;
  readonly Labels: Labels;
}

/**
 * Throws unless the new object belongs to one of the caller's stacks and has that stack's name as a prefix. Without the
 * prefix rule, a name conflict could reveal an object of another stack to the caller.
 */
export function requireOwnStack(caller: Caller, kind: string, object: NamedObject, all: View): void {
  if (caller.stacks === undefined) return;
  const stacks = listWritableStacks(caller);
  const stack =
    getStack(kind, object.Labels) || (findStackByPrefix(caller, object.Name) ?? listGrantedStacks(caller)[0] ?? "");
  if (!stacks.includes(stack) || mayUseName(stack, object.Name, all)) {
    requireOwnLabels(caller, kind, object);
    return;
  }
  const fix = hasStackPrefix(object.Name, stack)
    ? "this name is reserved, so choose another name"
    : `name it ${stack}_${object.Name}${kind === "service" ? "" : `, and set "name: ${stack}_${object.Name}" in the compose file`}`;
  throw permissionError(
    caller,
    `permission to create ${kind} ${object.Name} (names must begin with "${stack}_"): ${fix}`,
  );
}

/** Names that differ only in case conflict, so a nested stack reserves every spelling of its prefix. */
function mayUseName(stack: string, name: string, all: View): boolean {
  const nestedStacks = new Set([...all.nestedStacks(stack)].map((other) => other.toLowerCase()));
  return hasStackPrefix(name, stack) && isNamedAfter(stack.toLowerCase(), name.toLowerCase(), nestedStacks);
}

export function requireOwnLabels(caller: Caller, kind: string, { Name, Labels }: NamedObject): void {
  if (caller.stacks === undefined) return;
  const stack = getStack(kind, Labels);
  if (listWritableStacks(caller).includes(stack)) return;
  if (isPreviewScope(stack))
    throw permissionError(caller, `permission to change ${kind} ${Name}, which all previews share: ask an admin`);
  const prefixStack = findStackByPrefix(caller, Name);
  const stacks = [...new Set([...listGrantedStacks(caller), ...(prefixStack === undefined ? [] : [prefixStack])])];
  if (stacks.length === 0)
    throw permissionError(
      caller,
      `permission to put ${kind} ${Name} outside a preview: deploy it with "skein stack deploy --preview NAME"`,
    );
  const own = `${stacks.length === 1 ? "stack" : "stacks"} ${stacks.join(", ")}`;
  const label = `${stackLabel}=${prefixStack ?? stacks[0]}`;
  throw permissionError(
    caller,
    `permission to put ${kind} ${Name} outside ${own}: deploy it with the stack, or create it with --label ${label}`,
  );
}

/** `STACK--*` lets the caller use the objects that previews share, but is not a stack whose objects the caller may change. */
function listWritableStacks({ stacks = [] }: Caller): readonly string[] {
  return stacks.filter((stack) => !isPreviewScope(stack));
}

/** Advice names only these stacks, because an existing preview probably belongs to another pull request. */
function listGrantedStacks({ stacks = [], grantedStacks = stacks }: Caller): readonly string[] {
  return grantedStacks.filter((stack) => !isPreviewScope(stack));
}

function getStack(kind: string, labels: Labels): string {
  return kind === "secret" || kind === "config" ? getOwner(labels) : (labels[stackLabel] ?? "");
}

/**
 * Whether the volume name belongs to the stack. A template can expand to anything, so only the text before the first
 * template is used to identify the stack. The exception is a leading `{{.Service.Name}}`, whose value is known.
 */
export function isOwnVolume(stack: string, source: string, stacks: ReadonlySet<string>, serviceName: string): boolean {
  const [before = "", ...templates] = expandServiceName(source, serviceName).split("{{");
  // Ignore trailing whitespace, because a template that starts with "{{- " removes the whitespace before it.
  const literalPrefix = before.trimEnd();
  if (!isNamedAfter(stack, literalPrefix, stacks)) return false;
  return (
    templates.length === 0 || (literalPrefix !== stack && ![...stacks].some((other) => other.startsWith(literalPrefix)))
  );
}
