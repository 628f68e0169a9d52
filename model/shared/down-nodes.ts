/** Returns a clause such as "node w1 is down". */
export function describeDownNodes(names: readonly string[]): string {
  if (names.length === 0) return "the node of a task has not reported since it was down";
  const others = names.length > 3 ? ` and ${names.length - 3} more` : "";
  return names.length === 1 ? `node ${names[0]} is down` : `nodes ${names.slice(0, 3).join(", ")}${others} are down`;
}
