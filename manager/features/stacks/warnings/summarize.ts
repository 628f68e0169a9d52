/** Returns at most `max` lines. If there are more, the last line counts the omitted lines, which are at least two. */
export function summarize(
  lines: readonly string[],
  max: number,
  describeRest: (count: number) => string,
): readonly string[] {
  return lines.length <= max ? lines : [...lines.slice(0, max - 1), describeRest(lines.length - max + 1)];
}
