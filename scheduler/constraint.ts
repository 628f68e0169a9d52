import { SkeinError } from "../base/error.ts";
import { type IpRange, isInRange, parseIpRange } from "../base/ip/range.ts";
import type { Labels } from "../model/cluster/meta.ts";
import type { Node } from "../model/node/node.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import { whyAside } from "./stand-in.ts";

/** One `key == value` or `key != value`. */
export interface Constraint {
  readonly key: string;
  readonly equal: boolean;
  readonly value: string;
  readonly lowerValue: string;
  /** What the key means, found out once: a reader of nodes, an address, or nothing. */
  readonly read: Reader | "address" | undefined;
  /** The addresses that the value names, where the key means an address. */
  readonly range: IpRange | undefined;
}

/**
 * Reads a spec's constraints. Throws UNKNOWN with swarmkit's words: clients know these texts without a prefix, as 500.
 */
export function parseConstraints(texts: readonly string[]): readonly Constraint[] {
  return texts.map(parseConstraint);
}

/** A task spec's constraints. Specs never change: their texts are read once. */
export function constraintsOf({ Placement }: TaskSpec): readonly Constraint[] {
  const texts = Placement?.Constraints;
  if (texts === undefined || texts.length === 0) return none;
  const known = parsed.get(texts) ?? parseConstraints(texts);
  parsed.set(texts, known);
  return known;
}

const none: readonly Constraint[] = [];
const parsed = new WeakMap<readonly string[], readonly Constraint[]>();

/**
 * Whether a node meets all of them. A key that nobody knows is never met. Of a node that is set aside nobody can say it: it
 * gets nothing anyway, and what it has stays.
 */
export function meets(constraints: readonly Constraint[], node: Node): boolean {
  return whyAside(node) !== undefined || constraints.every((constraint) => meetsOne(constraint, node));
}

const keyPattern = /^[a-z_][a-z0-9\-_.]+$/i;
const valuePattern = /^[a-z0-9:\-_\s.*()?+[\]\\^$|/]+$/i;

function parseConstraint(text: string): Constraint {
  const operator = ["==", "!="].find((candidate) => text.includes(candidate));
  if (operator === undefined) throw refused("constraint expected one operator from ==, !=");
  const at = text.indexOf(operator);
  const key = text.slice(0, at).trim();
  const value = text.slice(at + operator.length).trim();
  if (!keyPattern.test(key)) throw refused(`key '${key}' is invalid`);
  if (!valuePattern.test(value)) throw refused(`value '${value}' is invalid`);
  const read = key.toLowerCase() === "node.ip" ? "address" : readerOf(key);
  const range = read === "address" ? parseIpRange(value) : undefined;
  return { key, equal: operator === "==", value, lowerValue: value.toLowerCase(), read, range };
}

function refused(reason: string): SkeinError {
  return new SkeinError("UNKNOWN", { reason });
}

function meetsOne(constraint: Constraint, node: Node): boolean {
  const { read, lowerValue, equal } = constraint;
  if (read === "address") return meetsAddress(constraint, node.status.address);
  if (read === undefined) return false;
  return (read(node).toLowerCase() === lowerValue) === equal;
}

/** What a node says for a key; "" where it says nothing. */
type Reader = (node: Node) => string;

/** Undefined where the key means nothing. */
export function readerOf(key: string): Reader | undefined {
  const lower = key.toLowerCase();
  const simple = readers.get(lower);
  if (simple !== undefined) return simple;
  if (lower === nodeLabel || lower === engineLabel) return undefined;
  if (lower.startsWith(nodeLabel)) {
    const label = key.slice(nodeLabel.length);
    return (node) => labelOf(node.spec.Labels, label);
  }
  if (lower.startsWith(engineLabel)) {
    const label = key.slice(engineLabel.length);
    return (node) => labelOf(node.description?.engineLabels ?? {}, label);
  }
  return undefined;
}

/** Only what somebody wrote there: any object has a "constructor". */
function labelOf(labels: Labels, label: string): string {
  return Object.hasOwn(labels, label) ? (labels[label] ?? "") : "";
}

const nodeLabel = "node.labels.";
const engineLabel = "engine.labels.";
const readers: ReadonlyMap<string, Reader> = new Map<string, Reader>([
  ["node.id", (node) => node.id],
  ["node.hostname", (node) => node.description?.hostname ?? ""],
  ["node.role", (node) => node.role],
  ["node.platform.os", (node) => node.description?.os ?? ""],
  ["node.platform.arch", (node) => node.description?.architecture ?? ""],
]);

/** What can be read neither as an address nor as a block is never met. */
function meetsAddress({ equal, range }: Constraint, address: string): boolean {
  return range !== undefined && isInRange(address, range) === equal;
}
