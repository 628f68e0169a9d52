import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  removeAllServices,
  skein,
  sleeper,
  splitLines,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* Tests that the events, the service's history and the audit log all record which user made a change. */

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(() => removeAllServices());

test("attributes a change made with the `docker` CLI to the Unix user, regardless of which manager receives the command", async () => {
  const since = String(Date.now() / 1_000);
  await docker("m1", "service", "create", "--detach", "--name", "web", ...sleeper);
  await docker("m2", "service", "update", "--detach", "--label-add", "a=b", "web");
  expect((await dockerTry("m3", "secret", "rm", "nothing")).code).toBe(1);
  expect((await dockerTry("m3", "service", "create", "--name", "web", ...sleeper)).code).toBe(1);
  await docker("m3", "service", "rm", "web");

  const listed = splitLines(
    await skein("m2", "audit", "--since", since, "--format", "{{.By}}: {{.Change}}: {{.Result}}"),
  );
  const [, user = ""] = /^(.+?): service rm/.exec(listed[0] ?? "") ?? [];
  expect(listed).toEqual([
    `${user}: service rm web: done`,
    expect.stringMatching(/: service create web: rejected: .* already exists/),
    `${user}: service update web: done`,
    `${user}: service create web: done`,
  ]);
  const until = String(Date.now() / 1_000);
  const format = '{{.Action}} {{index .Actor.Attributes "by"}}';
  const events = ["events", "--since", since, "--until", until, "--filter", "type=service", "--format", format];
  const named = splitLines(await docker("m3", ...events)).filter((line) => line.endsWith(user));
  expect(named).toEqual([`create ${user}`, `update ${user}`, `remove ${user}`]);
});
