import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { createCredentials } from "../test/single-manager.ts";

/*
 * Node.js 24.21 never frees the CA certificates that a TLS client sends. That memory is outside the JavaScript heap, so
 * the test sends a long chain, and measures the resident memory of a separate process.
 */
const program = `
  import { once } from "node:events";
  import tls from "node:tls";
  import { Server } from "@grpc/grpc-js";
  import { channelProtocol } from "./channel-socket.ts";
  import { ManagerListener } from "./listener.ts";
  import { Trust } from "./trust.ts";

  const { certificate, key, root } = JSON.parse(process.argv[1]);
  let authorized = 0;
  const onChannel = (socket) => (authorized += socket.end().resume().authorized);
  const trust = new Trust({ certificate, key, root });
  const listener = await ManagerListener.open("127.0.0.1:0", trust, () => new Server(), { onChannel });
  const secureContext = tls.createSecureContext({ ca: root, key, cert: certificate + root.repeat(50) });
  const { port } = listener.server.address();
  const options = { host: "127.0.0.1", port, servername: "skein", secureContext, ALPNProtocols: [channelProtocol] };
  async function connect(count) {
    for (let index = 0; index < count; index += 1) {
      await once(tls.connect(options).resume(), "close");
      if (index % 5 === 0) gc();
    }
    return process.memoryUsage.rss() / 2 ** 20;
  }
  const before = await connect(30);
  console.log(JSON.stringify({ growthMb: (await connect(120)) - before, authorized }));
  listener.close();`;

test("frees the certificates of closed connections", async () => {
  const flags = ["--expose-gc", "--max-semi-space-size=1", "--input-type=module"];
  const args = [...flags, "-e", program, JSON.stringify(createCredentials("m1", "manager"))];
  const env = { ...process.env, MALLOC_ARENA_MAX: "1" };
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname, env });
  const { growthMb, authorized } = JSON.parse(stdout);
  expect(authorized).toBe(150);
  expect(growthMb).toBeLessThan(10);
});
