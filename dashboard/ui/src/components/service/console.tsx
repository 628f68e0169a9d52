import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import "@xterm/xterm/css/xterm.css";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { getErrorMessage } from "../../../../../base/error.ts";
import { parseShellWords } from "../../../../../base/text/shell-words.ts";
import { escapeLine } from "../../../../../client/text/escape.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { RunRequest } from "../../../../../model/run/run.ts";
import {
  createFrameDecoder,
  decodeEvent,
  encodeFrame,
  encodeMessage,
} from "../../../../../model/shared/run-protocol.ts";
import { callApi } from "../../data/api.ts";
import { getWebSocketProtocols } from "../../data/session.ts";
import { CommandLine } from "../common.tsx";
import { quoteShellArgument } from "../format.ts";

/** Runs a command in a new container of the service. The container is removed when the user leaves the page. */
export function Console({ service: { id, name } }: { readonly service: LiveService }): ReactNode {
  const [command, setCommand] = useState("sh");
  const [request, setRequest] = useState<RunRequest>();
  const [isRunning, setRunning] = useState(false);
  const screenRef = useRef<HTMLDivElement>(null);
  const args = parseShellWords(command) ?? [];
  useEffect(() => {
    if (request === undefined || screenRef.current === null) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    const terminal = openTerminal(screenRef.current, signal);
    setRunning(true);
    void runCommand(terminal, id, request, signal)
      .catch(getErrorMessage)
      .then((result) => {
        if (signal.aborted) return;
        printStatus(terminal, result);
        setRunning(false);
      });
    return () => controller.abort();
  }, [id, request]);
  return (
    <>
      <form
        className="tools"
        onSubmit={(event) => {
          event.preventDefault();
          setRequest({ Args: args, TTY: true, OpenStdin: true });
        }}
      >
        <input
          aria-label="Command"
          spellCheck={false}
          value={command}
          onChange={({ target }) => setCommand(target.value)}
        />
        <button type="submit" disabled={isRunning || args.length === 0}>
          Run
        </button>
        <CommandLine text={["skein", "service", "run", "-it", name, ...args].map(quoteShellArgument).join(" ")} />
      </form>
      <p className="soft">
        The command runs in a new container with the service's image, settings, named volumes and host paths, and stops
        when you leave this page. Anonymous volumes start empty there, so to reach their files, open the Terminal of a
        running task. Press Shift-Tab to leave the terminal.
      </p>
      {request !== undefined && <div className="shell" ref={screenRef} />}
    </>
  );
}

function openTerminal(element: HTMLElement, signal: AbortSignal): Terminal {
  const terminal = new Terminal({ fontSize: 13, cursorBlink: true, screenReaderMode: true });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(element);
  fit.fit();
  addEventListener("resize", () => fit.fit(), { signal });
  signal.addEventListener("abort", () => terminal.dispose());
  return terminal;
}

function printStatus(terminal: Terminal, text: string): void {
  terminal.write(`\r\n[${escapeLine(text)}]\r\n`);
}

/** Returns the text that describes the result. */
async function runCommand(
  terminal: Terminal,
  serviceId: string,
  body: RunRequest,
  signal: AbortSignal,
): Promise<string> {
  const { ID } = await callApi(`/skein/v1/services/${serviceId}/run`, { method: "POST", body, signal });
  const socket = new WebSocket(`${location.origin.replace("http", "ws")}/terminal/run/${ID}`, getWebSocketProtocols());
  socket.binaryType = "arraybuffer";
  signal.addEventListener("abort", () => socket.close());
  const { promise, resolve } = Promise.withResolvers<string>();
  const decoder = createFrameDecoder();
  let lastReason: string | undefined;
  const handleEvent = (payload: Uint8Array): void => {
    const { ExitCode, Error: failure, IsAttached, Waiting = lastReason } = decodeEvent(payload);
    if (ExitCode !== undefined || failure !== undefined) resolve(failure ?? `exited with code ${ExitCode}`);
    if (IsAttached === true) connectInput(terminal, socket);
    if (Waiting !== lastReason) printStatus(terminal, `waiting: ${Waiting}`);
    lastReason = Waiting;
  };
  socket.addEventListener("message", ({ data }) => {
    // The cast is safe because of `binaryType`.
    for (const { stream, payload } of decoder.push(new Uint8Array(data as ArrayBuffer))) {
      if (stream === "system") handleEvent(payload);
      else terminal.write(payload);
    }
  });
  socket.addEventListener("close", ({ reason }) => resolve(`connection lost${reason && `: ${reason}`}`));
  return await promise.finally(() => socket.close());
}

function connectInput(terminal: Terminal, socket: WebSocket): void {
  // The terminal stays on the page after the command has exited.
  const send = (frame: Uint8Array<ArrayBuffer>): void => {
    if (socket.readyState === WebSocket.OPEN) socket.send(frame);
  };
  const resize = (): void => send(encodeMessage({ Height: terminal.rows, Width: terminal.cols }));
  resize();
  terminal.onResize(resize);
  terminal.onData((text) => send(encodeFrame("stdin", new TextEncoder().encode(text))));
  terminal.focus();
}
