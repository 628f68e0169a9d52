import { omit } from "../../base/collections.ts";
import type { TaskSpec } from "./spec.ts";

/** Deep equality for spec values. Key order is ignored, and an empty list or object equals an absent value. */
export function isSame(left: unknown, right: unknown): boolean {
  if (left === right) return true;
  if (typeof left !== "object" || typeof right !== "object" || left === null || right === null) {
    return isEmpty(left) && isEmpty(right);
  }
  if (Array.isArray(left) || Array.isArray(right)) return isSameList(left, right);
  return isSameObject(left as Fields, right as Fields); // The checks above ensure that both values are objects.
}

type Fields = Readonly<Record<string, unknown>>;

function isSameList(left: object, right: object): boolean {
  if (!Array.isArray(left) || !Array.isArray(right)) return isEmpty(left) && isEmpty(right);
  return left.length === right.length && left.every((item, at) => isSame(item, right[at]));
}

function isSameObject(left: Fields, right: Fields): boolean {
  for (const key of Object.keys(left)) if (!isSame(left[key], right[key])) return false;
  for (const key of Object.keys(right)) if (!Object.hasOwn(left, key) && !isEmpty(right[key])) return false;
  return true;
}

function isEmpty(value: unknown): boolean {
  if (value === undefined) return true;
  return typeof value === "object" && value !== null && Object.values(value).every(isEmpty);
}

/** Whether an update to `desired` may leave the task running, in which case the new labels apply to the task. */
export function canStay(spec: TaskSpec, desired: TaskSpec): boolean {
  const ignored = ["Placement", "ForceUpdate", "LogDriver", "Networks"] as const;
  return spec.ForceUpdate >= desired.ForceUpdate && isSame(omit(spec, ignored), omit(desired, ignored));
}
