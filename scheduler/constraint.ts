import { type IpRange, isInRange, parseIpRange } from "../base/ip/range.ts";
import type { Labels } from "../model/cluster/meta.ts";
import type { Node } from "../model/node/node.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import { SkeinError } from "../model/shared/error.ts";
import { getNodeQuarantineReason } from "./placeholder-node.ts";

/** A placement constraint: `key == value` or `key != value`. */
export interface Constraint {
  readonly key: string;
  readonly equal: boolean;
  readonly value: string;
  readonly lowerValue: string;
  /**
   * The resolved key. This is a function that reads the node attribute, or "address" for `node.ip`. It is undefined for
   * an unknown key.
   */
  readonly read: AttributeReader | "address" | undefined;
  /** The parsed address range, if the key is `node.ip`. */
  readonly range: IpRange | undefined;
}

/**
 * Parses placement constraints. Throws UNKNOWN with swarmkit's exact message if a constraint is invalid. Clients expect
 * these messages with HTTP status 500 and without a prefix.
 */
export function parseConstraints(expressions: readonly string[]): readonly Constraint[] {
  return expressions.map(parseConstraint);
}

/** Returns a task spec's parsed constraints. Specs are immutable, so the result is cached. */
export function getConstraints({ Placement }: TaskSpec): readonly Constraint[] {
  const expressions = Placement?.Constraints;
  if (expressions === undefined || expressions.length === 0) return noConstraints;
  const known = constraintCache.get(expressions) ?? parseConstraints(expressions);
  constraintCache.set(expressions, known);
  return known;
}

const noConstraints: readonly Constraint[] = [];
const constraintCache = new WeakMap<readonly string[], readonly Constraint[]>();

/**
 * Whether a node satisfies all constraints. An unknown key never matches. A quarantined node always matches, so that it
 * keeps its current tasks. Such a node gets no new tasks anyway.
 */
export function satisfiesConstraints(constraints: readonly Constraint[], node: Node): boolean {
  return getNodeQuarantineReason(node) !== undefined || matchesConstraints(constraints, node);
}

/** The fields of a node that constraints can refer to. */
export interface NodeAttributes {
  readonly id: string;
  readonly role: string;
  readonly spec: { readonly Labels: Labels };
  readonly status: { readonly address: string };
  readonly description?: Pick<NonNullable<Node["description"]>, "hostname" | "os" | "architecture" | "engineLabels">;
}

/** Like `satisfiesConstraints`, for clients that have only the API's description of a node. */
export function matchesConstraints(constraints: readonly Constraint[], node: NodeAttributes): boolean {
  return constraints.every((constraint) => satisfiesConstraint(constraint, node));
}

const keyPattern = /^[a-z_][a-z0-9\-_.]+$/i;
const valuePattern = /^[a-z0-9:\-_\s.*()?+[\]\\^$|/]+$/i;

function parseConstraint(text: string): Constraint {
  const operator = ["==", "!="].find((candidate) => text.includes(candidate));
  if (operator === undefined) throw constraintError("constraint expected one operator from ==, !=");
  const at = text.indexOf(operator);
  const key = text.slice(0, at).trim();
  const value = text.slice(at + operator.length).trim();
  if (!keyPattern.test(key)) throw constraintError(`key '${key}' is invalid`);
  if (!valuePattern.test(value)) throw constraintError(`value '${value}' is invalid`);
  const read = key.toLowerCase() === "node.ip" ? "address" : getAttributeReader(key);
  const range = read === "address" ? parseIpRange(value) : undefined;
  return { key, equal: operator === "==", value, lowerValue: value.toLowerCase(), read, range };
}

function constraintError(reason: string): SkeinError {
  return new SkeinError("UNKNOWN", { reason });
}

function satisfiesConstraint(constraint: Constraint, node: NodeAttributes): boolean {
  const { read, lowerValue, equal } = constraint;
  if (read === "address") return satisfiesAddressConstraint(constraint, node.status.address);
  if (read === undefined) return false;
  return (read(node).toLowerCase() === lowerValue) === equal;
}

/** Reads a node attribute. Returns "" if the node does not have it. */
type AttributeReader = (node: NodeAttributes) => string;

/** Returns undefined for an unknown key. */
export function getAttributeReader(key: string): AttributeReader | undefined {
  const lowercaseKey = key.toLowerCase();
  const builtinReader = readers.get(lowercaseKey);
  if (builtinReader !== undefined) return builtinReader;
  if (lowercaseKey === nodeLabel || lowercaseKey === engineLabel) return undefined;
  if (lowercaseKey.startsWith(nodeLabel)) {
    const label = key.slice(nodeLabel.length);
    return (node) => getLabel(node.spec.Labels, label);
  }
  if (lowercaseKey.startsWith(engineLabel)) {
    const label = key.slice(engineLabel.length);
    return (node) => getLabel(node.description?.engineLabels ?? {}, label);
  }
  return undefined;
}

/** Reads only own properties, because every object inherits keys such as "constructor". */
function getLabel(labels: Labels, label: string): string {
  return Object.hasOwn(labels, label) ? (labels[label] ?? "") : "";
}

const nodeLabel = "node.labels.";
const engineLabel = "engine.labels.";
const readers: ReadonlyMap<string, AttributeReader> = new Map<string, AttributeReader>([
  ["node.id", (node) => node.id],
  ["node.hostname", (node) => node.description?.hostname ?? ""],
  ["node.role", (node) => node.role],
  ["node.platform.os", (node) => node.description?.os ?? ""],
  ["node.platform.arch", (node) => node.description?.architecture ?? ""],
]);

/** A value that is neither an IP address nor a CIDR block never matches. */
function satisfiesAddressConstraint({ equal, range }: Constraint, address: string): boolean {
  return range !== undefined && isInRange(address, range) === equal;
}
