import type { IpFamily } from "../base/ip/address.ts";
import { gatewayGroup, linkNames } from "./link-name.ts";

/*
 * iptables' FORWARD chain. Docker sets its policy to DROP, and a drop in any table is final, so that Skein's packets must be accepted in that
 * same chain. DOCKER-USER, which Docker jumps to first, belongs to the administrator: Skein's chain comes right after it.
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
 * What the engine's own bridge needs of Docker's rules, for as long as somebody has flushed those: tasks without a network are there. Docker
 * puts its rules back only when it starts, or when firewalld reloads. Its other bridges stay apart from this one.
 */
const bridgeAccepts: readonly string[] = [
  "-o docker0 -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT",
  "-i docker0 ! -o br-+ -j ACCEPT",
];
const [jump, userJump] = [`-A FORWARD -j ${chain}`, `-A FORWARD -j ${userChain}`];

/**
 * The input of `iptables-restore --noflush` that makes the filter table forward Skein's packets; undefined if it does. `rules` is what
 * `iptables -S` prints.
 */
export function forwardingChange(rules: readonly string[], family: IpFamily = 4): string | undefined {
  const forward = rules.filter((rule) => rule.startsWith("-A FORWARD "));
  const others = forward.filter((rule) => rule !== jump);
  const isOpen = rules.includes("-P FORWARD ACCEPT") && others.length === 0;
  const hasUserChain = rules.includes(`-N ${userChain}`);
  // A firewall that was flushed has lost the jump, but perhaps not what the administrator drops there.
  const isUserSkipped = hasUserChain && !others.includes(userJump);
  const wanted = isUserSkipped ? [userJump, ...others] : others;
  // Without Docker's chains, all rules are the administrator's, and only the policy is overruled.
  const at = hasUserChain ? wanted.lastIndexOf(userJump) + 1 : wanted.length;
  const isPlaced = isOpen || (!isUserSkipped && forward.length === others.length + 1 && forward[at] === jump);
  const isDockerFlushed = family === 4 && hasUserChain && !others.some((rule) => /docker0|DOCKER-FORWARD/.test(rule));
  const content = [...accepts, ...(isDockerFlushed ? bridgeAccepts : [])].map((rule) => `-A ${chain} ${rule}`);
  const own = rules.filter((rule) => rule.startsWith(`-A ${chain} `));
  const isFilled = isOpen || own.join("\n") === content.join("\n");
  const former = formerRules(rules);
  if (isPlaced && isFilled && former.length === 0) return undefined;
  return restore([
    `:${chain} - [0:0]`, // Creates or empties it.
    ...content,
    ...forward.filter((rule) => rule === jump).map(deletion),
    ...(isUserSkipped ? [`-I FORWARD 1 -j ${userChain}`] : []),
    `-I FORWARD ${at + 1} -j ${chain}`,
    ...former.map(deletion),
  ]);
}

/** As above, for a table that is to contain nothing of Skein's. */
export function forwardingRemoval(rules: readonly string[]): string | undefined {
  const gone = [...rules.filter((rule) => rule === jump), ...formerRules(rules)].map(deletion);
  const chains = rules.includes(`-N ${chain}`) ? [`-F ${chain}`, `-X ${chain}`] : [];
  return gone.length + chains.length === 0 ? undefined : restore([...gone, ...chains]);
}

/** Former versions of Skein accepted their packets in the administrator's chain. */
function formerRules(rules: readonly string[]): readonly string[] {
  return rules.filter((rule) => accepts.some((accept) => rule === `-A ${userChain} ${accept}`));
}

function deletion(rule: string): string {
  return rule.replace(/^-A/, "-D");
}

function restore(lines: readonly string[]): string {
  return ["*filter", ...lines, "COMMIT", ""].join("\n");
}
