import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";

/**
 * Tests use ports below the ephemeral range, because the kernel may assign an ephemeral port to an outgoing connection
 * or to `listen(0)` at any time.
 */
const ports = { first: 20_000, end: 30_000 };
const attemptsMax = 100;

/**
 * Returns a free TCP port on loopback and reserves it until this process exits. A test can therefore restart a server
 * on that port while other tests run in parallel. To reserve the port, this function binds a UDP socket to the same
 * port number.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const port = randomInt(ports.first, ports.end);
    if (await reserve(port)) return port;
  }
  throw new Error(`failed to reserve a port from ${ports.first}: ${attemptsMax} random ports were in use`);
}

async function reserve(port: number): Promise<boolean> {
  const reservation = createSocket("udp4").unref();
  try {
    await once(reservation.bind(port, "127.0.0.1"), "listening");
    const server = createServer().listen(port, "127.0.0.1");
    await once(server, "listening");
    await once(server.close(), "close");
    return true;
  } catch (error) {
    reservation.close();
    if (error instanceof Error && "code" in error && error.code === "EADDRINUSE") return false;
    throw error;
  }
}
