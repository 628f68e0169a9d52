import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import "@xterm/xterm/css/xterm.css";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { callApi } from "../../data/api.ts";
import { getWebSocketProtocols } from "../../data/session.ts";
import { CommandLine } from "../common.tsx";

const shell = ["/bin/sh", "-c", "command -v bash >/dev/null && exec bash || exec sh"];

/** Opens a shell in a container on any node. The session ends when the user leaves the page. */
export function Shell({ container }: { readonly container: string }): ReactNode {
  const [round, setRound] = useState(0);
  return <Session key={round} container={container} onReconnect={() => setRound(round + 1)} />;
}

function Session({
  container,
  onReconnect,
}: {
  readonly container: string;
  readonly onReconnect: () => void;
}): ReactNode {
  const [hasEnded, setEnded] = useState(false);
  const containerRef = useRef<HTMLDivElement>(null);
  const [error, setError] = useState("");
  useEffect(() => {
    const terminal = new Terminal({ fontSize: 13, cursorBlink: true, screenReaderMode: true });
    const fit = new FitAddon();
    terminal.loadAddon(fit);
    if (containerRef.current !== null) terminal.open(containerRef.current);
    fit.fit();
    const refit = (): void => fit.fit();
    addEventListener("resize", refit);
    let socket: WebSocket | undefined;
    let isOpen = true;
    const startSession = async (): Promise<void> => {
      const body = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true, Cmd: shell };
      const { Id } = await callApi<{ readonly Id: string }>(`/containers/${container}/exec`, { method: "POST", body });
      if (!isOpen) return;
      socket = new WebSocket(`${location.origin.replace("http", "ws")}/terminal/${Id}`, getWebSocketProtocols());
      socket.binaryType = "arraybuffer";
      const resize = (): void => {
        // A failed resize means that the session has ended, so ignore it.
        callApi(`/exec/${Id}/resize?h=${terminal.rows}&w=${terminal.cols}`, { method: "POST" }).catch(() => undefined);
      };
      socket.addEventListener("open", () => {
        resize();
        terminal.onResize(resize);
        terminal.onData((text) => socket?.send(text));
        terminal.focus();
      });
      socket.addEventListener("message", ({ data }) => terminal.write(new Uint8Array(data as ArrayBuffer)));
      socket.addEventListener("close", ({ reason }) => {
        terminal.write(`\r\n[session ended${reason && `: ${reason}`}]\r\n`);
        setEnded(true);
      });
    };
    startSession().catch((reason: unknown) => setError(reason instanceof Error ? reason.message : String(reason)));
    return () => {
      isOpen = false;
      removeEventListener("resize", refit);
      socket?.close();
      terminal.dispose();
    };
  }, [container]);
  return (
    <>
      <div className="tools">
        <CommandLine text={`docker exec -it ${container.slice(0, 12)} sh`} />
        <span className="soft">Press Shift-Tab to leave the terminal.</span>
        {(hasEnded || error !== "") && (
          <button type="button" onClick={onReconnect}>
            Reconnect
          </button>
        )}
      </div>
      {error !== "" && (
        <p className="error" role="alert">
          {error}
        </p>
      )}
      <div className="shell" ref={containerRef} />
    </>
  );
}
