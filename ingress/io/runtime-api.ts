import { createConnection } from "node:net";
import { text } from "node:stream/consumers";

const timeoutMs = 10_000;
/** The maximum length of one line of commands, which must fit into one of HAProxy's buffers. */
const maxLineLength = 8_000;

/** Sends one line to a socket of HAProxy's runtime API, and returns the complete response. */
export async function sendCommand(socketPath: string, command: string): Promise<string> {
  const socket = createConnection(socketPath);
  socket.setTimeout(timeoutMs, () =>
    socket.destroy(new Error(`HAProxy did not respond within ${timeoutMs / 1_000} seconds`)),
  );
  // Use end(), because the HAProxy master keeps the connection open until the client has closed its side.
  socket.end(`${command}\n`);
  return await text(socket);
}

/**
 * Runs commands that change servers or maps. Throws if any of them fails, or if the deadline passes: no later change is
 * applied in the meantime, and a reload applies any number of changes at once.
 */
export async function runCommands(
  socketPath: string,
  commands: readonly string[],
  deadline: AbortSignal = AbortSignal.timeout(timeoutMs),
): Promise<void> {
  for (let start = 0; start < commands.length; ) {
    if (deadline.aborted) throw new Error(`HAProxy has run only ${start} of ${commands.length} commands in time`);
    let line = commands[start++] ?? "";
    while (start < commands.length && line.length < maxLineLength) line += `;${commands[start++]}`;
    const output = await sendCommand(socketPath, line);
    const failure = output
      .split("\n")
      .find((message) => !/^(IP changed|no need to change|port changed|$)/.test(message));
    if (failure !== undefined) throw new Error(`HAProxy rejected a runtime command: ${failure}`);
  }
}

/** Runs a command that prints a message on success. Throws if the response does not match the `success` pattern. */
export async function runCommand(socketPath: string, command: string, success: RegExp): Promise<void> {
  const output = await sendCommand(socketPath, command);
  if (!success.test(output)) throw new Error(`HAProxy rejected a runtime command: ${output.trim()}`);
}
