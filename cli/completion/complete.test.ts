import { afterAll, beforeAll, expect, test } from "vitest";
import { listCommands } from "../commands.ts";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start();
  for (const line of ["nodes w1 $(reboot)", "create web label=com.docker.stack.namespace:shop", "create worker"])
    cluster.play(line);
});
afterAll(() => cluster.stop());

/** Returns the mode, followed by the candidates. */
async function complete(line: string, host = cluster.host): Promise<string> {
  const { exitCode, stdout, stderr } = await skein(["__complete", ...line.split(" ")], { host });
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  return stdout.replaceAll(/\t.*/g, "").trim().replaceAll("\n", " ");
}

test.each([
  ["se", "words service secret"],
  ["backup target l", "words ls"],
  ["--tlsv", "words --tlsverify"],
  ["stack up --dry", "words --dry-run"],
  ["stack deploy -dc ", "files"],
  ["stack deploy -c compose.yml ", "words shop"],
  ["stack deploy --resolve-image ", "words always changed never"],
  ["stack deploy --resolve-image=n", "words --resolve-image=never"],
  ["stack stop shop ", "words"],
  ["service logs -f w", "words web worker"],
  ["stack logs shop ", "words web"],
  ["service rm web ", "words worker"],
  ["service scale we", "prefixes web="],
  ["service move web --to ", "words m1 w1"],
  ["service create nginx --", "words"],
  ["node inspect ", "words self m1 w1"],
  ["secret create ", "words"],
  ["secret create token ", "files"],
  ["swarm join-token ", "words worker manager"],
  ["constructor ", "words"],
])("completes `skein %s`", async (line, expected) => {
  expect(await complete(line)).toBe(expected);
});

test("offers every command, and the options of every command", async () => {
  for (const { words, isGroup } of listCommands()) {
    expect((await complete(words.join(" "))).split(" ")).toContain(words.at(-1));
    if (!isGroup) expect(await complete(`${words.join(" ")} --`)).toContain("--help");
  }
}, 60_000);

test("reads names from the daemon on the command line, and offers none if the daemon is unreachable", async () => {
  const missing = "unix:///nowhere/skein.sock";
  expect(await complete("stack ps ", missing)).toBe("words");
  expect(await complete(`-H ${cluster.host} stack ps `, missing)).toBe("words shop");
});
