import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { finish, start } from "./commands.ts";

/* The Swarm passes every check, and a command ends as soon as it would change something. */

const { state, change } = vi.hoisted(() => ({
  state: { phase: "" },
  change: () => Promise.reject(new Error("changed")),
}));

vi.mock("../machine/checks.ts", () => ({ throwIfProblems: vi.fn() }));
vi.mock("../machine/facts.ts", () => ({ inspectHosts: () => ({ machines: [], problems: [] }) }));
vi.mock("../machine/host.ts", () => ({ createHostFactory: () => () => ({}), passwordStdinFlag: {} }));
vi.mock("../machine/lock.ts", () => ({ withLock: (...args) => args.at(-1)() }));
vi.mock("../machine/package-source.ts", () => ({
  packageFlag: {},
  selectPackageSource: vi.fn(),
  resolvePackages: vi.fn(),
}));
vi.mock("./nodes.ts", () => ({ describeFailure: (_, error) => error.message }));
vi.mock("./plan.ts", () => ({ createPlan: () => ({ problems: [] }), ports: {} }));
vi.mock("./preflight.ts", () => ({ checkFinish: vi.fn() }));
vi.mock("./report.ts", () => ({ formatPlan: vi.fn() }));
vi.mock("./state.ts", () => ({ readState: async () => state, writeState: change }));
vi.mock("./steps.ts", () => ({
  readSwarmSnapshot: () => ({ networks: [], nodes: [] }),
  moveToSkein: (_, prepare) => prepare().then(change),
}));
vi.mock("./switch.ts", () => ({ findContainer: vi.fn() }));
vi.mock("./takeover.ts", () => ({ identifyMember: () => ({}), connectMembers: () => [{ hostname: "m1", host: {} }] }));

const discard = { "discard-anonymous-volumes": true };

test.each([
  ["finish", {}, "n\n", "Canceled"],
  ["finish", {}, "y\n", "changed"],
  ["finish", {}, undefined, "changed"],
  ["finish", { yes: true }, "n\n", "changed"],
  ["finish", { "dry-run": true }, "y\n", "0"],
  ["start", discard, "n\n", "Canceled"],
  ["start", discard, undefined, "changed"],
  ["start", { ...discard, yes: true }, "n\n", "changed"],
  ["start", {}, "n\n", "changed"],
])("takeover %s with %j and the terminal input %j ends with %s", async (name, flags, reply, expected) => {
  state.phase = name === "start" ? "swarm" : "skein";
  const stdin = Object.assign(Readable.from([reply ?? ""]), { isTTY: reply !== undefined });
  vi.spyOn(process, "stdin", "get").mockReturnValue(stdin);
  onTestFinished(() => void vi.restoreAllMocks());
  const terminal = { print: vi.fn(), printLine: vi.fn(), warn: vi.fn() };
  const context = { terminal, environment: {}, signal: new AbortController().signal };
  const result = await (name === "start" ? start : finish).run(context, flags, ["m1"]).catch(({ message }) => message);
  expect(`${result}`).toMatch(new RegExp(`^${expected}`));
});
