import { once } from "node:events";
import http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createRoot } from "../../manager/ca/io/certificate.ts";
import { detectClockSkew } from "./clock-skew.ts";

/** The current time on the fake manager's clock. */
let time = 0;
const root = createRoot(realClock.now(), realRandom);
const manager = http2.createSecureServer({ key: root.key, cert: root.certificate });
let address: string;
beforeAll(async () => {
  manager.on("stream", (stream) => {
    stream.respond(
      { "content-type": "application/grpc", date: new Date(time).toUTCString() },
      { waitForTrailers: true },
    );
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.end(Buffer.alloc(5));
  });
  manager.listen(0, "127.0.0.1");
  await once(manager, "listening");
  // The cast is safe because the server listens on a TCP port, not on a Unix socket.
  address = `127.0.0.1:${(manager.address() as AddressInfo).port}`;
});
afterAll(() => manager.close());

const checkSkew = () => detectClockSkew([address], AbortSignal.timeout(5_000));

test("reports the current time of both hosts when their clocks differ by years", async () => {
  time = Date.parse("2019-04-02T10:20:30Z");
  expect(await checkSkew()).toMatch(
    /^the clock on this host reads 20\d\d-.*Z, but the manager's clock reads 2019-04-02T10:20Z: correct whichever clock is wrong$/,
  );
});

test("reports no skew when the clocks agree or no manager responds", async () => {
  time = realClock.now();
  expect(await checkSkew()).toBeUndefined();
  expect(await detectClockSkew([], AbortSignal.timeout(5_000))).toBeUndefined();
});
