/*
 * Replacements for Math.min and Math.max, because a large service can have more tasks than a call can have arguments.
 */

export function minOf(numbers: readonly number[]): number {
  return numbers.reduce((result, value) => Math.min(result, value), Number.POSITIVE_INFINITY);
}

export function maxOf(numbers: readonly number[]): number {
  return numbers.reduce((result, value) => Math.max(result, value), Number.NEGATIVE_INFINITY);
}
