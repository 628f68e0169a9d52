import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { skein } from "./session.ts";
import { type Stub, startStub } from "./stub.ts";
import type { Row } from "./stub-state.ts";

/*
 * Text from nodes, containers and other users is untrusted. These tests append malicious control characters to every
 * string in the responses. If the CLI printed these characters unescaped, they would set the terminal title, move the
 * cursor, reverse the text direction and start a new line.
 */

const hostile = `\u001b]0;owned\u0007\u001b[2J\u009b1A\u007f\u202e\u2066\r\nfalse\tline`;
const controlCharacters = /[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/u;
const directory = fileURLToPath(new URL("./compose-files", import.meta.url));

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
  const options = { host: stub.host, directory };
  await skein(["stack", "deploy", "-d", "-c", "counter.yml", "counter"], options);
  await skein(["service", "create", "-d", "--no-resolve-image", "--name", "web", "nginx"], options);
  stub.state.tasks = (services) => services.map(failedTask);
  stub.state.updateStatus = { State: "paused", Message: "because", StartedAt: "2026-01-01T00:00:00Z" };
});
afterEach(() => stub.stop());

describe("escapes control characters and newlines from responses in every command", () => {
  test.each([
    "node ls",
    "node ps self",
    "node inspect --pretty self",
    "node inspect self",
    "node outage m1",
    "service ls",
    "service ps servicewebaaaaaaaaaaaaaaa",
    "service ps --no-trunc servicewebaaaaaaaaaaaaaaa",
    "service inspect --pretty web",
    "service inspect web",
    "service history web",
    "service explain web",
    "service rebalance --dry-run --all",
    "service rebalance web",
    "service ls --format json",
    "service inspect --format json web",
    "service ls --format {{json.}}",
    "service ps --format table{{.Name}}{{.Error}} servicewebaaaaaaaaaaaaaaa",
    "service scale --timeout 1s web=2",
    "service update --timeout 1s --force web",
    "service logs web",
    "service logs --details web",
    "service rollback --timeout 1s web",
    "service stop web",
    "network ls",
    "network inspect front",
    "secret ls",
    "secret inspect --pretty key",
    "config inspect --pretty key",
    "stack ls",
    "stack services counter",
    "stack ps counter",
    "stack rm counter",
    "stack deploy -d --prune -c counter.yml counter",
    "stack deploy --timeout 1s -c counter.yml counter",
    "audit",
    "top",
    "info",
    "version",
    "swarm join-token worker",
    "swarm init",
  ])("%s", async (line) => {
    const args = line.replace("{{json.}}", "{{json .}}").split(/ (?!\.)/);
    const options = { host: stub.host, directory };
    stub.transformString = (text) => text + hostile;
    const { stdout, stderr } = await skein(args, options);
    expect(stdout + stderr).not.toMatch(controlCharacters);
    expect(stdout + stderr).not.toMatch(/^false/m);
  });
});

test("escapes control characters from API responses in progress output", async () => {
  stub.transformString = (text) => text + hostile;
  const args = ["service", "scale", "--timeout", "1s", "web=2"];
  const { stdout } = await skein(args, { host: stub.host, isInteractive: true });
  expect(stdout).toContain("\u001b[2K");
  expect(stdout.replaceAll(/\p{Cc}\[(2K|\d+A|J)/gu, "")).not.toMatch(controlCharacters);
  expect(stdout).not.toMatch(/^false/m);
});

describe("user-supplied template", () => {
  const args = (format: string): readonly string[] => ["service", "ls", "--format", format];

  test("escapes control characters in the data only if the output is a terminal", async () => {
    stub.transformString = (text) => text + hostile;
    const piped = await skein(args("{{.Name}}"), { host: stub.host });
    expect(piped.stdout).toContain(`web${hostile}\n`);
    const seen = await skein(args("{{.Name}}"), { host: stub.host, isInteractive: true });
    expect(seen.stdout).not.toMatch(controlCharacters);
    expect(seen.stdout).not.toMatch(/^false/m);
  });

  test("does not escape colors, newlines and tabs that are part of the template", async () => {
    const red = "\u001b[31m";
    const options = { host: stub.host, isInteractive: true };
    expect((await skein(args(`${red}{{println .Name}}`), options)).stdout).toContain(`${red}web\n\n`);
    expect((await skein(args(`table ${red}{{.Name}}\\t{{.Mode}}`), options)).stdout).toMatch(/web +replicated/);
  });

  test.each(["{{json .}}", "{{json .Spec.Name}}", "json"])(
    "prints equivalent JSON to terminals and pipes with the format %s",
    async (format) => {
      stub.transformString = (text) => text + hostile;
      const inspect = ["service", "inspect", "--format", format, "web"];
      const piped = await skein(inspect, { host: stub.host });
      const seen = await skein(inspect, { host: stub.host, isInteractive: true });
      expect(seen.stdout).toBe(piped.stdout);
      expect(seen.stdout).not.toMatch(controlCharacters);
      expect(JSON.stringify(JSON.parse(seen.stdout))).toContain(JSON.stringify(`web${hostile}`));
    },
  );
});

describe("service logs", () => {
  const line = "\u001b[1;31mred\u001b[0m \u001b]52;c;b3duZWQ=\u0007\rweb.9@m9 | x";

  beforeEach(() => {
    stub.state.logLine = line;
  });

  test("have all escape sequences except colors escaped on a terminal", async () => {
    const { stdout } = await skein(["service", "logs", "web"], { host: stub.host, isInteractive: true });
    expect(stdout).toContain("| \u001b[1;31mred\u001b[0m \\u001b]52;c;b3duZWQ=\\u0007\\rweb.9@m9 | x\n");
  });

  test.each([
    { args: ["--raw"], isInteractive: true },
    { args: [], isInteractive: false },
  ])(
    "are printed unchanged in raw or non-interactive mode (args: $args, interactive: $isInteractive)",
    async ({ args, isInteractive }) => {
      const { stdout } = await skein(["service", "logs", ...args, "web"], { host: stub.host, isInteractive });
      expect(stdout).toContain(`${line}\n`);
    },
  );
});

function failedTask(service: Row): Row {
  return {
    ID: `task${String(service["ID"])}`,
    CreatedAt: "2026-01-01T00:00:00Z",
    // The cast is safe, because a stored service always has a spec.
    Spec: (service["Spec"] as Row)["TaskTemplate"] ?? {},
    ServiceID: service["ID"] ?? "",
    Slot: 1,
    NodeID: "node1aaaaaaaaaaaaaaaaaaaa",
    DesiredState: "running",
    Status: { State: "failed", Timestamp: "2026-01-01T00:00:00Z", Err: "task: non-zero exit (1)" },
  };
}
