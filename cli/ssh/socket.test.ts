import { spawn } from "node:child_process";
import { once } from "node:events";
import { Agent, get } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import type { SshSession } from "./session.ts";
import { SshSocket } from "./socket.ts";

/** Answers one request, and keeps the connection open until its input ends. */
function startSession(): SshSession {
  const script = String.raw`read -r line; printf 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'; cat >/dev/null`;
  const child = spawn("sh", ["-c", script]);
  return { process: child, exitCode: once(child, "close").then(() => 0), readStderr: () => "" };
}

test("a request opens a new session if the daemon has closed the idle one", async () => {
  const sessions: SshSession[] = [];
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  agent.createConnection = () => {
    const session = startSession();
    sessions.push(session);
    return new SshSocket(async () => session);
  };
  const send = async (): Promise<SshSocket> => {
    get({ agent }, (response) => response.resume());
    return (await once(agent, "free"))[0];
  };
  const socket = await send();
  sessions[0]?.process.stdin.end();
  await once(socket, "end");
  await send();
  expect(sessions).toHaveLength(2);
});
