import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { PassThrough, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { DockerEngine } from "./client.ts";

/**
 * Starts a fake engine that runs exec commands on this host. The engine discards all output after the first
 * `outputLimit` bytes.
 */
async function startEngine(outputLimit = Number.POSITIVE_INFINITY) {
  const directory = mkdtempSync(`${tmpdir()}/skein-engine-`);
  const socket = `${directory}/engine.sock`;
  const state = { isPaused: false, pid: 0, command: [] as string[], exitCode: null as number | null };
  const server = createServer(async (request, response) => {
    const body = await text(request);
    const action = request.url?.split("/").at(-1);
    response.setHeader("Api-Version", "1.41");
    if (action === "exec") state.command = JSON.parse(body).Cmd;
    if (action !== "pause" && action !== "unpause")
      return void response.end(
        JSON.stringify({ Id: "e1", Running: state.exitCode === null, ExitCode: state.exitCode, Pid: state.pid }),
      );
    if (state.isPaused === (action === "pause"))
      return void response
        .writeHead(state.isPaused ? 409 : 500)
        .end(`{"message":"Container c1 is ${state.isPaused ? "already" : "not"} paused"}`);
    state.isPaused = action === "pause";
    response.writeHead(204).end();
    server.emit(action);
  });
  server.on("upgrade", (_, stream) => {
    stream.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    const [program = "", ...args] = state.command;
    const child = spawn(program, args);
    stream.pipe(child.stdin.on("error", () => undefined));
    let sent = 0;
    // Send one byte per frame, to test that the end marker is detected no matter where it is split.
    child.stdout.on("data", (chunk: Buffer) => {
      for (const byte of chunk) if (sent++ < outputLimit) stream.write(Buffer.from([1, 0, 0, 0, 0, 0, 0, 1, byte]));
      if (sent > outputLimit) child.stdin.end();
    });
    child.stderr.on("data", (chunk: Buffer) => {
      for (const byte of chunk) stream.write(Buffer.from([2, 0, 0, 0, 0, 0, 0, 1, byte]));
    });
    child.on("close", (code) => {
      state.exitCode = code;
      stream.end();
    });
  });
  await once(server.listen(socket), "listening");
  const engine = new DockerEngine(socket);
  onTestFinished(() => {
    engine.close();
    server.close();
    rmSync(directory, { recursive: true });
  });
  return { engine, server, socket, state };
}

async function dump(engine: DockerEngine, command: string): Promise<readonly [number, string]> {
  const chunks: Uint8Array[] = [];
  const onOutput = async (chunk: Uint8Array): Promise<void> => void chunks.push(chunk);
  const { exitCode } = await engine.exec("c1", { command, onOutput, signal: new AbortController().signal });
  return [exitCode, Buffer.concat(chunks).toString()];
}

test("exec returns exactly the command's output and exit code", async () => {
  const { engine } = await startEngine();
  expect(await dump(engine, `cat; printf '%s' "it's"; exit 4 # comment`)).toEqual([4, "it's"]);
});

test("exec fails when the command succeeds but the engine drops the end of its output", async () => {
  const { engine } = await startEngine(50);
  await expect(dump(engine, "seq 100")).rejects.toThrow("truncated");
});

test.each([
  ["cat", { exitCode: 0, messages: "one\ntwo\n\0\0" }],
  ["read -r line; echo $line", { exitCode: 0, messages: "one", unreadBytes: 4 }],
  ["read -r _; read -r _ # leaves the padding", { exitCode: 0, messages: "" }],
  ["exit 3", { exitCode: 3, messages: "" }],
])("exec reports the input that %j leaves unread", async (command, result) => {
  const { engine } = await startEngine();
  const input = Readable.from([Buffer.from("one\ntwo\n\0\0")]);
  expect(await engine.exec("c1", { command, input, signal: new AbortController().signal })).toEqual(result);
});

test("exec reports the first error that a successful command has printed", async () => {
  const { engine } = await startEngine();
  const command = "echo error in the data; printf 'NOTICE: a\\nERROR: b\\nERROR: c\\n' >&2";
  expect(await engine.exec("c1", { command, signal: new AbortController().signal })).toMatchObject({
    exitCode: 0,
    errorLine: "ERROR: b",
  });
});

test.each([
  ["5 document(s) restored successfully. 0 document(s) failed to restore.", false],
  ["finished restoring jobs.failed (5 documents, 0 failures)", false],
  ["loaded: 5, failed: 0", false],
  ["5 document(s) restored successfully. 10 document(s) failed to restore.", true],
  ["Failed: no server. 0 document(s) failed to restore.", true],
  ["error restoring jobs.done", true],
  ["worker 0 failed", true],
  ["write failed: 0 bytes written", true],
])("exec decides whether %j is an error", async (line, isError) => {
  const { engine } = await startEngine();
  const { errorLine } = await engine.exec("c1", {
    command: `echo '${line}' >&2`,
    signal: new AbortController().signal,
  });
  expect(errorLine).toBe(isError ? line : undefined);
});

test("exec reports the start once the process exists, although it has printed nothing", async () => {
  const { engine, server, state } = await startEngine();
  let inspections = 0;
  server.on("request", ({ url }) => {
    if (url?.endsWith("/json") && ++inspections === 3) state.pid = 1;
  });
  const input = new PassThrough();
  const onStart = (): void => void input.end(`pid ${state.pid}`);
  const { messages } = await engine.exec("c1", {
    command: "cat",
    input,
    onStart,
    signal: new AbortController().signal,
  });
  expect(messages).toBe("pid 1");
});

test("a container is unpaused when its time limit expires", async () => {
  const { engine, state } = await startEngine();
  const pause = await engine.pause("c1", 1);
  if (!pause.ended.aborted) await once(pause.ended, "abort");
  expect(state.isPaused).toBe(false);
  expect(await pause.unpause()).toBe(false);
});

test("a second pause request fails and leaves the container paused", async () => {
  const { engine } = await startEngine();
  const pause = await engine.pause("c1", 600_000);
  await expect(engine.pause("c1", 1)).rejects.toMatchObject({
    kind: "conflict",
    message: "Container c1 is already paused",
  });
  expect(await pause.unpause()).toBe(true);
});

test("a container is unpaused when the process that paused it is killed", async () => {
  const { server, socket } = await startEngine();
  const script = `
    import { DockerEngine } from ${JSON.stringify(`${import.meta.dirname}/client.ts`)};
    await new DockerEngine(${JSON.stringify(socket)}).pause("c1", 600_000);
    process.kill(process.pid, "SIGKILL");`;
  const unpaused = once(server, "unpause");
  const parent = spawn(process.execPath, ["--input-type=module", "-e", script], { stdio: "inherit" });
  expect(await once(parent, "exit")).toEqual([null, "SIGKILL"]);
  await unpaused;
});
