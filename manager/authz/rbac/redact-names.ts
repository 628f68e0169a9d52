import type { Permissions } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getPools } from "../../../model/network/addressing.ts";
import { listStacks } from "./stack-owner.ts";
import { isVisible, VisibleView } from "./visible-view.ts";

/**
 * Returns a reusable function that redacts text for a caller with these permissions. The function removes the names,
 * IDs and subnets of the objects that the caller may not see.
 */
export function createNameRedactor(permissions: Permissions, all: View): (text: string) => string {
  if (permissions.stacks === undefined) return (text) => text;
  const hiddenNames = new Set<string>();
  for (const row of all.services())
    if (!isVisible(permissions, "service", row)) hiddenNames.add(row.id).add(row.spec.Name);
  for (const row of all.secrets())
    if (!isVisible(permissions, "secret", row)) hiddenNames.add(row.id).add(row.spec.Name);
  for (const row of all.configs())
    if (!isVisible(permissions, "config", row)) hiddenNames.add(row.id).add(row.spec.Name);
  for (const row of all.tasks()) if (!isVisible(permissions, "task", row)) hiddenNames.add(row.id);
  for (const row of all.networks()) {
    if (!isVisible(permissions, "network", row))
      for (const name of [row.id, row.spec.Name, ...getPools(row).map(({ subnet }) => subnet)]) hiddenNames.add(name);
  }
  hiddenNames.delete("");
  // Also matches a hidden name that is followed by a separator, as in "web.1", "web." or "10.0.0.0/24".
  const redactToken = (token: string): string => {
    if (hiddenNames.has(token)) return replacement;
    const end = Math.max(token.lastIndexOf("."), token.lastIndexOf("/"), token.lastIndexOf("-"));
    return end <= 0 ? token : redactToken(token.slice(0, end)) + token.slice(end);
  };
  const redactSubnet = (subnet: string): string => (hiddenNames.has(subnet) ? replacement : subnet);
  const isOtherStackName = createOtherStackTest(permissions, all);
  const redactName = (token: string): string => {
    const [suffix = ""] = /(?:\.\d{1,10})?\.?$/.exec(token) ?? [];
    return isOtherStackName(token.slice(0, token.length - suffix.length)) ? replacement + suffix : redactToken(token);
  };
  const { stacks } = permissions;
  const redactWord = (token: string, offset: number, text: string): string => {
    const before = text.slice(Math.max(0, offset - 32), offset);
    const isOwnStack = /\bstack $/.test(before) && stacks.includes(token);
    return isOwnStack || inputPrefix.test(before) ? token : redactName(token);
  };
  return (text) => text.replace(ipv6Subnet, redactSubnet).replace(/\w[\w./-]*/g, redactWord);
}

/**
 * Recognizes the names of other stacks' objects by their prefix, whether or not the object exists. An error can repeat
 * the caller's input, so a lookup alone would let the caller test names.
 */
function createOtherStackTest(permissions: Permissions, all: View): (name: string) => boolean {
  const { stacks = [] } = permissions;
  const otherStacks = [...listStacks(all)].filter((stack) => !stacks.includes(stack));
  const visible = new VisibleView(permissions, all);
  const visibleNames = new Set(
    [...visible.networks(), ...visible.secrets(), ...visible.configs()].map(({ spec }) => spec.Name),
  );
  const hasPrefix = (name: string, names: readonly string[]): boolean =>
    names.some((stack) => name.startsWith(`${stack}_`));
  return (name) => hasPrefix(name, otherStacks) && !hasPrefix(name, stacks) && !visibleNames.has(name);
}

const replacement = "(of another stack)";
/**
 * Precedes a host name, a path or a label from the caller's own spec. Such a value is not the name of an object, even if
 * an object has the same name. Redacting the value would garble the message, and reveal that the object exists.
 */
const inputPrefix = /\b(?:(?:host|not valid for) (?:\*\.)?|with path \/|[Ll]abel )$/;
const ipv6Subnet = /\b[\da-f]{1,4}:[\da-f:]{1,36}\/\d{1,3}/g;
