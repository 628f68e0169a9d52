import { expect, test } from "vitest";
import { planForwardRules, planForwardRulesRemoval } from "./forward-rules.ts";

const accepts = [
  "-A SKEIN-FORWARD -i mesh0 -j ACCEPT",
  "-A SKEIN-FORWARD -o mesh0 -j ACCEPT",
  "-A SKEIN-FORWARD -m devgroup --src-group 0x4d -j ACCEPT",
  "-A SKEIN-FORWARD -m devgroup --dst-group 0x4d -j ACCEPT",
];
const docker = ["-P FORWARD DROP", "-N DOCKER-USER", "-A FORWARD -j DOCKER-USER"];
const skeinJump = "-A FORWARD -j SKEIN-FORWARD";
const dockerJump = "-A FORWARD -j DOCKER-FORWARD";
const skeinChain = ["-N SKEIN-FORWARD", ...accepts];

/** Applies the change as iptables-restore does, and returns the FORWARD chain. */
function forwardAfter(rules: readonly string[]): readonly string[] {
  const forward = rules.filter((rule) => rule.startsWith("-A FORWARD ")).map((rule) => rule.slice(11));
  for (const line of (planForwardRules(rules) ?? "").split("\n")) {
    const [, verb, at, rule = ""] = /^-([DI]) FORWARD (?:(\d+) )?(.*)$/.exec(line) ?? [];
    if (verb === "D") forward.splice(forward.indexOf(rule), 1);
    if (verb === "I") forward.splice(Number(at) - 1, 0, rule);
  }
  return forward;
}

test("puts Skein's accept rules directly after the administrator's rules", () => {
  const rules = [...docker, dockerJump, "-A FORWARD -j REJECT"];
  expect(forwardAfter(rules)).toEqual(["-j DOCKER-USER", "-j SKEIN-FORWARD", "-j DOCKER-FORWARD", "-j REJECT"]);
  expect(planForwardRules(rules)).toContain([":SKEIN-FORWARD - [0:0]", ...accepts].join("\n"));
});

test("changes nothing when the rules are already correct", () => {
  expect(planForwardRules([...docker, skeinJump, dockerJump, ...skeinChain])).toBeUndefined();
});

test("restores the position of Skein's jump rule after Docker inserts rules", () => {
  const [policy = "", chain = "", jump = ""] = docker;
  expect(forwardAfter([policy, chain, skeinJump, jump, ...skeinChain])).toEqual(["-j DOCKER-USER", "-j SKEIN-FORWARD"]);
  const far = [policy, chain, jump, "-A FORWARD -j REJECT", skeinJump, skeinJump, ...skeinChain];
  expect(forwardAfter(far)).toEqual(["-j DOCKER-USER", "-j SKEIN-FORWARD", "-j REJECT"]);
});

test("restores the jump to DOCKER-USER after a flush", () => {
  const flushed = ["-P FORWARD DROP", "-N DOCKER-USER", "-N SKEIN-FORWARD"];
  expect(forwardAfter(flushed)).toEqual(["-j DOCKER-USER", "-j SKEIN-FORWARD"]);
  expect(forwardAfter([...flushed, skeinJump, ...accepts])[0]).toBe("-j DOCKER-USER");
});

test("adds accept rules for the default bridge only while Docker's own rules are missing", () => {
  const bridge = "-A SKEIN-FORWARD -i docker0 ! -o br-+ -j ACCEPT";
  expect(planForwardRules([...docker, skeinJump, ...skeinChain])).toContain(bridge);
  const filled = (planForwardRules([...docker, skeinJump, ...skeinChain]) ?? "").split("\n");
  const served = filled.filter((line) => line.startsWith("-A SKEIN-FORWARD "));
  expect(planForwardRules([...docker, skeinJump, ...served])).toBeUndefined();
  expect(planForwardRules([...docker, skeinJump, dockerJump, ...served])).not.toContain("docker0");
});

test("appends Skein's chain after all existing rules when Docker's chains do not exist", () => {
  expect(forwardAfter(["-P FORWARD DROP", "-A FORWARD -s 192.0.2.1/32 -j DROP"])).toEqual([
    "-s 192.0.2.1/32 -j DROP",
    "-j SKEIN-FORWARD",
  ]);
  expect(planForwardRules(["-P INPUT DROP", "-P FORWARD ACCEPT"])).toBeUndefined();
});

test("keeps the rules of other programs when Skein's rules are removed", () => {
  const lines = ["*filter", "-D FORWARD -j SKEIN-FORWARD", "-F SKEIN-FORWARD", "-X SKEIN-FORWARD", "COMMIT", ""];
  expect(planForwardRulesRemoval([...docker, skeinJump, ...skeinChain])).toBe(lines.join("\n"));
  expect(planForwardRulesRemoval(docker)).toBeUndefined();
});
