import type { IpFamily } from "../../base/ip/address.ts";
import { gatewayInterfaceGroup, linkNames } from "../links/names.ts";

/*
 * Rules for the iptables FORWARD chain. Docker sets this chain's policy to DROP. An accept rule in another table cannot
 * override a drop, so Skein's packets must be accepted in the FORWARD chain itself. The jump to Skein's chain comes
 * right after DOCKER-USER, so that the administrator's rules in DOCKER-USER take precedence.
 */

const chain = "SKEIN-FORWARD";
const userChain = "DOCKER-USER";
const group = `0x${gatewayInterfaceGroup.toString(16)}`;
const acceptRules: readonly string[] = [
  `-i ${linkNames.mesh} -j ACCEPT`,
  `-o ${linkNames.mesh} -j ACCEPT`,
  `-m devgroup --src-group ${group} -j ACCEPT`,
  `-m devgroup --dst-group ${group} -j ACCEPT`,
];
/**
 * Replacements for the rules that Docker adds for its default bridge. Skein adds the replacements if another process
 * has flushed Docker's rules. Tasks without a network depend on the default bridge, and Docker restores its rules only
 * when it starts or when firewalld reloads. The replacements keep Docker's other bridges isolated from the default
 * bridge.
 */
const bridgeAcceptRules: readonly string[] = [
  "-o docker0 -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT",
  "-i docker0 ! -o br-+ -j ACCEPT",
];
const [jump, userJump] = [`-A FORWARD -j ${chain}`, `-A FORWARD -j ${userChain}`];

/**
 * Returns the input for `iptables-restore --noflush` that makes the filter table forward Skein's packets. Returns
 * undefined if no change is needed. `rules` is the output of `iptables -S`.
 */
export function planForwardRules(rules: readonly string[], family: IpFamily = 4): string | undefined {
  const forwardRules = rules.filter((rule) => rule.startsWith("-A FORWARD "));
  const otherRules = forwardRules.filter((rule) => rule !== jump);
  const acceptsEverything = rules.includes("-P FORWARD ACCEPT") && otherRules.length === 0;
  const hasUserChain = rules.includes(`-N ${userChain}`);
  // Check whether the jump to DOCKER-USER is missing. Flushing the FORWARD chain removes the jump, but DOCKER-USER may
  // still contain the administrator's drop rules.
  const isUserJumpMissing = hasUserChain && !otherRules.includes(userJump);
  const target = isUserJumpMissing ? [userJump, ...otherRules] : otherRules;
  // If Docker's chains do not exist, all existing rules belong to the administrator. In that case, put Skein's chain
  // last, so that it overrides only the default policy.
  const at = hasUserChain ? target.lastIndexOf(userJump) + 1 : target.length;
  const isJumpInPlace =
    acceptsEverything ||
    (!isUserJumpMissing && forwardRules.length === otherRules.length + 1 && forwardRules[at] === jump);
  const wereDockerRulesFlushed =
    family === 4 && hasUserChain && !otherRules.some((rule) => /docker0|DOCKER-FORWARD/.test(rule));
  const content = [...acceptRules, ...(wereDockerRulesFlushed ? bridgeAcceptRules : [])].map(
    (rule) => `-A ${chain} ${rule}`,
  );
  const current = rules.filter((rule) => rule.startsWith(`-A ${chain} `));
  const hasExpectedRules = acceptsEverything || current.join("\n") === content.join("\n");
  if (isJumpInPlace && hasExpectedRules) return undefined;
  return toRestoreInput([
    `:${chain} - [0:0]`, // Creates or flushes the chain.
    ...content,
    ...forwardRules.filter((rule) => rule === jump).map(toDeleteRule),
    ...(isUserJumpMissing ? [`-I FORWARD 1 -j ${userChain}`] : []),
    `-I FORWARD ${at + 1} -j ${chain}`,
  ]);
}

/** Returns the `iptables-restore --noflush` input that removes all of Skein's rules, or undefined if there are none. */
export function planForwardRulesRemoval(rules: readonly string[]): string | undefined {
  const deletions = rules.filter((rule) => rule === jump).map(toDeleteRule);
  const chains = rules.includes(`-N ${chain}`) ? [`-F ${chain}`, `-X ${chain}`] : [];
  return deletions.length + chains.length === 0 ? undefined : toRestoreInput([...deletions, ...chains]);
}

function toDeleteRule(rule: string): string {
  return rule.replace(/^-A/, "-D");
}

function toRestoreInput(lines: readonly string[]): string {
  return ["*filter", ...lines, "COMMIT", ""].join("\n");
}
