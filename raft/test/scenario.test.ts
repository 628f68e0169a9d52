import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { etcdScenarios } from "./scenario/etcd-scenarios.ts";
import { rewriteScenario } from "./scenario/parse.ts";
import { runScenario } from "./scenario/runner.ts";

const ownScenarios = join(import.meta.dirname, "../scenario");
const ofEtcd = etcdScenarios === undefined ? [] : listScenarios(etcdScenarios);

describe.runIf(etcdScenarios !== undefined)("etcd/raft scenarios", () => {
  test("finds scenario files in the ETCD_RAFT_SCENARIOS directory", () => {
    expect(ofEtcd).not.toEqual([]);
  });

  test.each(ofEtcd)("%s", (_, file) => {
    expect(runScenario(readFileSync(file, "utf8"))).toMatchObject({ differences: [], error: undefined });
  });
});

describe("raft-ts scenarios", () => {
  test("finds at least one scenario file", () => {
    expect(listScenarios(ownScenarios).length).toBeGreaterThanOrEqual(20);
  });

  test.each(listScenarios(ownScenarios))("%s", (_, file) => {
    const text = readFileSync(file, "utf8");
    const { commands, outputs, differences, error } = runScenario(text);
    const rewrite = process.env["REWRITE"] === "1" && error === undefined;
    if (rewrite) writeFileSync(file, rewriteScenario(text, commands, outputs));
    expect({ differences, error }).toEqual({ differences: [], error: undefined });
  });

  test.each(listScenarios(ownScenarios))(
    "has a description and complete expected output in every scenario (%s)",
    (_, file) => {
      const text = readFileSync(file, "utf8");
      const { commands, outputs } = runScenario(text);
      expect(text).toMatch(/^# \S/);
      expect(rewriteScenario(text, commands, outputs)).toBe(text);
    },
  );
});

describe("output comparison", () => {
  const text = `
add-nodes 3 voters=(1,2,3) index=10
----
INFO other implementations may log what they like

campaign 1
----
ok

stabilize 1 2
----
> 1 handling Ready
  Ready MustSync=true:
  Lead:0 State:StateCandidate
  HardState Term:1 Vote:1 Commit:10
  Messages:
  1->2 MsgVote Term:1 Log:1/10
  1->3 MsgVote Term:1 Log:1/10
> 2 receiving messages
  1->2 MsgVote Term:1 Log:1/10
  INFO 2 became follower at term 1
> 2 handling Ready
  Ready MustSync=true:
  HardState Term:1 Vote:1 Commit:10
  Messages:
  2->1 MsgVoteResp Term:1 Log:0/0
> 1 receiving messages
  2->1 MsgVoteResp Term:1 Log:0/0
> 1 handling Ready
  Ready MustSync=true:
  Lead:1 State:StateLeader
  Entries:
  1/11 EntryNormal ""
  Messages:
  1->2 MsgApp Term:1 Log:1/10 Commit:10 Entries:[1/11 EntryNormal ""]
  1->3 MsgApp Term:1 Log:1/10 Commit:10 Entries:[1/11 EntryNormal ""]
> 2 receiving messages
  1->2 MsgApp Term:1 Log:1/10 Commit:10 Entries:[1/11 EntryNormal ""]
> 2 handling Ready
  Ready MustSync=true:
  Lead:1 State:StateFollower
  Entries:
  1/11 EntryNormal ""
  Messages:
  2->1 MsgAppResp Term:1 Log:0/11
> 1 receiving messages
  2->1 MsgAppResp Term:1 Log:0/11
> 1 handling Ready
  Ready MustSync=false:
  HardState Term:1 Vote:1 Commit:11
  CommittedEntries:
  1/11 EntryNormal ""
  Messages:
  1->2 MsgApp Term:1 Log:1/11 Commit:11
> 2 receiving messages
  1->2 MsgApp Term:1 Log:1/11 Commit:11
> 2 handling Ready
  Ready MustSync=false:
  HardState Term:1 Vote:1 Commit:11
  CommittedEntries:
  1/11 EntryNormal ""
  Messages:
  2->1 MsgAppResp Term:1 Log:0/11
> 1 receiving messages
  2->1 MsgAppResp Term:1 Log:0/11

deliver-msgs drop=3 type=MsgVote
----
dropped: 1->3 MsgVote Term:1 Log:1/10

raft-log 2
----
1/11 EntryNormal ""

raft-state
----
1: StateLeader (Voter) Term:1 Lead:1
2: StateFollower (Voter) Term:1 Lead:1
3: StateFollower (Voter) Term:0 Lead:0

status 1
----
1: StateReplicate match=11 next=12
2: StateReplicate match=11 next=12
3: StateProbe match=0 next=11 paused inactive

propose 3 nobody-leads-here
----
raft proposal dropped
`;

  test("passes on an unmodified scenario", () => {
    expect(runScenario(text)).toMatchObject({ differences: [], error: undefined });
  });

  const lines = text.split("\n");
  // The line numbers of the output lines that are compared. Blank lines, commands and log messages are excluded.
  const counting = lines.flatMap((line, at) => (/^(>|dropped|\d|raft p| +(?! |INFO))/.test(line) ? [at] : []));

  test("fails when any expected line is changed", () => {
    const unnoticed = counting.filter((changed) => {
      const other = lines.map((line, at) => (at === changed ? `${line}0` : line)).join("\n");
      return runScenario(other).differences.length !== 1;
    });
    expect(counting.length).toBe(62);
    expect(unnoticed.map((at) => lines[at])).toEqual([]);
  });

  test("fails when any expected line is missing", () => {
    const unnoticed = counting.filter((missing) => {
      const other = lines.filter((_, at) => at !== missing).join("\n");
      return runScenario(other).differences.length === 0;
    });
    expect(unnoticed.map((at) => lines[at])).toEqual([]);
  });
});

describe("scenario errors with line numbers", () => {
  const setUp = "add-nodes 2 voters=(1,2) index=10\n----\nok\n\ncampaign 1\n----\nok\n\n";

  test.each([
    ["a command that does not exist", `${setUp}frobnicate 1\n----\nok\n`, '9: unknown command "frobnicate"'],
    ["a member that does not exist", `${setUp}campaign 3\n----\nok\n`, "9: member 3 does not exist yet"],
    ["an option that does not exist", "add-nodes 1 voter=(1) index=2\n----\nok\n", "1: .*unknown option voter="],
    ["a message type that does not exist", `${setUp}deliver-msgs 1 type=MsgX\n----\nok\n`, "9: .*MsgX"],
    ["a non-numeric argument", `${setUp}tick-election one\n----\nok\n`, '9: "one" is not a number'],
    [
      "messages that are both delivered and dropped",
      `${setUp}deliver-msgs 1 drop=1\n----\nok\n`,
      "9: .*both delivered and dropped",
    ],
    ["a missing argument", `${setUp}transfer-leadership to=2\n----\nok\n`, "9: .*is missing from="],
    ["missing output", "campaign 1\n", '1: no "----"'],
  ])("%s", (_, text, error) => {
    expect(runScenario(text).error).toMatch(new RegExp(`^${error}`));
  });

  test("reports a violated core invariant", () => {
    const options = "voters=(1) index=2 disable-conf-change-validation=true";
    const text = `add-nodes 1 ${options}\n----\n\ncampaign 1\n----\n\nstabilize log-level=none\n----\n\n`;
    const { error } = runScenario(`${text}propose-conf-change 1\n----\n\nstabilize\n----\n`);
    expect(error).toMatch(/^13: raft invariant violated: a committed change must be valid/);
  });
});

describe("command errors as output", () => {
  const setUp =
    "log-level none\n----\n\nadd-nodes 2 voters=(1,2) index=10\n----\n\ncampaign 1\n----\n\nstabilize\n----\n\n";

  test.each([
    ["add-nodes 1 voters=(1)\n----\nindex must be specified as > 1 due to bootstrap\n"],
    ['add-nodes 1 voters=(1) index=2 read-only=maybe\n----\ninvalid read-only option "maybe"\n'],
    ["log-level loud\n----\nlog levels must be either of [DEBUG INFO WARN ERROR FATAL NONE]\n"],
    ["propose-conf-change 1 v1=true\nv2 v3\n----\nv1 conf change can only have one operation and no transition\n"],
    ["propose-conf-change 1 transition=slow\nv3\n----\nunknown transition slow\n"],
    ["propose-conf-change 1\nx3\n----\nunknown input: x3\n"],
    ["report-unreachable 1\n----\nmust specify exactly two node indexes: node on which to report, and reported node\n"],
    ["log-level info\n----\n\nprocess-append-thread 1\n----\nno append work to perform\n"],
    ["log-level info\n----\n\nprocess-apply-thread 1\n----\nno apply work to perform\n"],
    ["log-level info\n----\n\ndeliver-msgs 1 2\n----\nno messages\n"],
    ["compact 1 11\n----\n\ncompact 1 11\n----\nrequested index is unavailable due to compaction\n"],
  ])("%j", (commands) => {
    expect(runScenario(`${setUp}${commands}`)).toMatchObject({ differences: [], error: undefined });
    expect(runScenario(`${setUp}${commands.replace(/\n[^\n]*\n$/, "\nok\n")}`).differences).toHaveLength(1);
  });
});

function listScenarios(directory: string): [name: string, file: string][] {
  return readdirSync(directory)
    .filter((name) => name.endsWith(".txt"))
    .map((name) => [name, join(directory, name)]);
}
