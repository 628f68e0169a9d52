import type { IpFamily } from "../base/ip/address.ts";
import { gatewayGroup, linkNames } from "./link-name.ts";

/*
 * Rules for the iptables FORWARD chain. Docker sets its policy to DROP, and a drop in any table is final, so Skein's
 * packets must be accepted in that same chain. Skein's chain comes right after DOCKER-USER, which belongs to the
 * administrator.
 */

const chain = "SKEIN-FORWARD";
const userChain = "DOCKER-USER";
const group = `0x${gatewayGroup.toString(16)}`;
const accepts: readonly string[] = [
  `-i ${linkNames.mesh} -j ACCEPT`,
  `-o ${linkNames.mesh} -j ACCEPT`,
  `-m devgroup --src-group ${group} -j ACCEPT`,
  `-m devgroup --dst-group ${group} -j ACCEPT`,
];
/**
 * Replacements for Docker's default bridge rules, used while those rules are flushed. Tasks without a network use that
 * bridge, and Docker restores its rules only on startup or when firewalld reloads. Docker's other bridges remain
 * isolated from the default bridge.
 */
const bridgeAccepts: readonly string[] = [
  "-o docker0 -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT",
  "-i docker0 ! -o br-+ -j ACCEPT",
];
const [jump, userJump] = [`-A FORWARD -j ${chain}`, `-A FORWARD -j ${userChain}`];

/**
 * Returns the `iptables-restore --noflush` input that makes the filter table forward Skein's packets, or undefined if
 * it already does. `rules` is the output of `iptables -S`.
 */
export function forwardingChange(rules: readonly string[], family: IpFamily = 4): string | undefined {
  const forward = rules.filter((rule) => rule.startsWith("-A FORWARD "));
  const others = forward.filter((rule) => rule !== jump);
  const isOpen = rules.includes("-P FORWARD ACCEPT") && others.length === 0;
  const hasUserChain = rules.includes(`-N ${userChain}`);
  // A flush removes the jump to DOCKER-USER, but that chain may still contain the administrator's drop rules.
  const isUserSkipped = hasUserChain && !others.includes(userJump);
  const wanted = isUserSkipped ? [userJump, ...others] : others;
  // Without Docker's chains, all rules belong to the administrator, so only the policy is overridden.
  const at = hasUserChain ? wanted.lastIndexOf(userJump) + 1 : wanted.length;
  const isPlaced = isOpen || (!isUserSkipped && forward.length === others.length + 1 && forward[at] === jump);
  const isDockerFlushed = family === 4 && hasUserChain && !others.some((rule) => /docker0|DOCKER-FORWARD/.test(rule));
  const content = [...accepts, ...(isDockerFlushed ? bridgeAccepts : [])].map((rule) => `-A ${chain} ${rule}`);
  const own = rules.filter((rule) => rule.startsWith(`-A ${chain} `));
  const isFilled = isOpen || own.join("\n") === content.join("\n");
  const former = formerRules(rules);
  if (isPlaced && isFilled && former.length === 0) return undefined;
  return restore([
    `:${chain} - [0:0]`, // Creates or flushes the chain.
    ...content,
    ...forward.filter((rule) => rule === jump).map(deletion),
    ...(isUserSkipped ? [`-I FORWARD 1 -j ${userChain}`] : []),
    `-I FORWARD ${at + 1} -j ${chain}`,
    ...former.map(deletion),
  ]);
}

/** Returns the `iptables-restore --noflush` input that removes all of Skein's rules, or undefined if there are none. */
export function forwardingRemoval(rules: readonly string[]): string | undefined {
  const gone = [...rules.filter((rule) => rule === jump), ...formerRules(rules)].map(deletion);
  const chains = rules.includes(`-N ${chain}`) ? [`-F ${chain}`, `-X ${chain}`] : [];
  return gone.length + chains.length === 0 ? undefined : restore([...gone, ...chains]);
}

/** Older versions of Skein put their accept rules in DOCKER-USER. */
function formerRules(rules: readonly string[]): readonly string[] {
  return rules.filter((rule) => accepts.some((accept) => rule === `-A ${userChain} ${accept}`));
}

function deletion(rule: string): string {
  return rule.replace(/^-A/, "-D");
}

function restore(lines: readonly string[]): string {
  return ["*filter", ...lines, "COMMIT", ""].join("\n");
}
