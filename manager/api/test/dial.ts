import { connect, type Socket } from "node:net";

/** A raw client connection for tests, which records the text that it receives. */
export interface RawConnection extends Socket {
  text(): string;
  /** Resolves when the text has been received. Only the test's timeout limits the wait. */
  until(text: string): Promise<void>;
  readonly ended: Promise<void>;
}

/** Connects and sends `first`. The client side stays open until the server or the test closes the connection. */
export async function dial(path: string, first: string): Promise<RawConnection> {
  const socket = connect({ path, allowHalfOpen: true });
  let received = "";
  let check: () => void = () => undefined;
  socket.setEncoding("utf8").on("data", (part: string) => {
    received += part;
    check();
  });
  const ended = new Promise<void>((resolve) => {
    socket.once("end", () => {
      socket.end();
      resolve();
    });
  });
  await new Promise<void>((resolve, reject) => socket.once("connect", resolve).once("error", reject));
  socket.write(first);
  const until = (text: string): Promise<void> =>
    new Promise((resolve) => {
      check = () => {
        if (received.includes(text)) resolve();
      };
      check();
    });
  return Object.assign(socket, { text: () => received, until, ended });
}
