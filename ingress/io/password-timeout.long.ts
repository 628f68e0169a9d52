import { once } from "node:events";
import { chmodSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { getCheckerLinkFile, getPasswordDirectory } from "../password-check.ts";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

test("applies one timeout to all attempts to check a password", async () => {
  const { apply, get, options } = createProxy();
  await apply([createRoute("a.test", [await startTask("web")], { users: [] })]);
  // This checker dies during the first attempt, and would accept the password in the second attempt. Each attempt is
  // shorter than the timeout of ten seconds, but both together are longer.
  let attempts = 0;
  const checker = createServer((_request, response) => {
    const isFirst = ++attempts === 1;
    setTimeout(() => (isFirst ? response.destroy() : response.writeHead(204).end()), 8_000).unref();
  });
  const socket = `${options.directory}/run/slow.sock`;
  await once(checker.listen(socket), "listening");
  onTestFinished(() => void checker.close().closeAllConnections());
  chmodSync(socket, 0o666);
  writeFileSync(`${getPasswordDirectory(`${options.directory}/config`)}/${getCheckerLinkFile("a.test")}`, socket);

  const response = await get("http://a.test/", { headers: { authorization: `Basic ${btoa("a:b")}` } });
  expect(response).toMatchObject({ status: 503, body: "the password could not be checked; try again\n" });
});
