// Compatibility: stored data up to 0.1, in the kernel.

/** Older versions of Skein put their accept rules in DOCKER-USER. Returns those of the `iptables -S` rules. */
export function findLegacyRules(rules: readonly string[], acceptRules: readonly string[]): readonly string[] {
  return rules.filter((rule) => acceptRules.some((accept) => rule === `-A DOCKER-USER ${accept}`));
}
