import { afterAll, beforeAll, expect, test } from "vitest";
import {
  type Container,
  docker,
  engine,
  eventually,
  fetchFromClient,
  lab,
  removeAllServices,
  skein,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(() => waitUntilHealthy());
afterAll(() => removeAllServices());

/** Waits until `service ps` shows these lines. */
async function untilTasks(...expected: readonly string[]): Promise<void> {
  const list = async (): Promise<readonly string[]> =>
    splitLines(await skein("m1", "service", "ps", "--no-trunc", "--format", "{{.Name}} {{.Checks}} {{.Error}}", "set"));
  await expect.poll(async () => (await list()).map((line) => line.trim()), { timeout: 60_000 }).toEqual(expected);
}

test("probes real containers over HTTP, TCP and with a command, and sends traffic only to the primary", async () => {
  const script = "mkdir /www; hostname >/www/name; exec httpd -f -h /www";
  const labels = ["primary.http=:80/primary", "ready.command=! cat /broken", "ready.interval=500ms"];
  await docker(
    "m1",
    ...["service", "create", "-d", "--no-resolve-image", "--name", "set", "--replicas", "2", "--init", "-p", "8471:80"],
    ...["--hostname", "set-{{.Task.Slot}}", ...labels.flatMap((label) => ["--label", `skein.${label}`])],
    ...["busybox", "sh", "-c", script],
  );
  const containers = (await waitForContainers("set", 2)).toSorted((left, right) => left.name.localeCompare(right.name));
  const [first, second] = containers as [Container, Container];
  const sh = ({ host, id }: Container, line: string): Promise<string> => engine(host, "exec", id, "sh", "-c", line);
  const url = `http://${lab.host("m1").address}:8471/name`;
  const untilServedBy = (name: string): Promise<unknown> =>
    eventually(`five responses from ${name}`, async () => {
      const responses = await Promise.all([1, 2, 3, 4, 5].map(() => fetchFromClient(url)));
      return responses.every((response) => response === `${name}\n`);
    });

  await untilTasks("set.1 ready", "set.2 ready");
  await sh(first, "touch /www/primary");
  await sh(second, "echo catching up >/broken");
  await untilTasks("set.1 ready, primary", 'set.2 not ready "ready check fails: exit code 1: catching up"');
  await untilServedBy("set-1");

  await docker(
    "m1",
    ...["service", "update", "-d", "--no-resolve-image", "--label-rm", "skein.ready.command"],
    ...["--label-add", "skein.ready.tcp=80", "set"],
  );
  await sh(first, "rm /www/primary");
  await sh(second, "touch /www/primary");
  await untilTasks("set.1 ready", "set.2 ready, primary");
  await untilServedBy("set-2");

  // The node's own published port must not satisfy a check, because a probe stays in the task's network namespace.
  await docker("m1", "service", "update", "-d", "--no-resolve-image", "--label-add", "skein.ready.tcp=8471", "set");
  const error = '"ready check fails: port 8471 refuses connections"';
  await untilTasks(`set.1 not ready ${error}`, `set.2 not ready, primary ${error}`);
  expect((await waitForContainers("set", 2)).map(({ id }) => id).sort()).toEqual([first.id, second.id].sort());
});
