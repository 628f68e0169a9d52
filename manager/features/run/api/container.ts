import type { Duplex } from "node:stream";
import { asString, getField } from "../../../../base/json.ts";
import { times } from "../../../../model/shared/limit.ts";
import type { TerminalSize } from "../../../../model/shared/run-protocol.ts";
import { readBody } from "../../../api/call.ts";
import type { Engine } from "../../../api/engine/engine.ts";

/** After a container exits, the engine copies its remaining output for this long, and silently discards the rest. */
const engineFlushMs = 2_000;
/** The engine buffers this much output for each attached client, so shorter output never has to wait. */
const engineBufferBytes = 1_000_000;

/** The container of a one-off task, on any node. */
export class RunContainer {
  readonly #engine: Engine;
  readonly #id: string;
  readonly #signal: AbortSignal;

  constructor(engine: Engine, id: string, signal: AbortSignal) {
    this.#engine = engine;
    this.#id = encodeURIComponent(id);
    this.#signal = signal;
  }

  /** The caller must destroy the connection. */
  attach(hasStdin: boolean): Promise<Duplex> {
    const path = `/containers/${this.#id}/attach?stream=1&stdout=1&stderr=1&stdin=${Number(hasStdin)}`;
    const headers = { host: "docker", connection: "Upgrade", upgrade: "tcp", "content-length": 0 };
    return new Promise((resolve, reject) => {
      this.#engine
        .request({ method: "POST", path, headers, signal: this.#signal })
        .on("error", reject)
        .once("response", (response) => {
          reject(new Error(`Docker Engine rejected the attach request with status ${response.statusCode}`));
          response.destroy();
        })
        .once("upgrade", (_response, socket, head) => {
          if (head.length > 0) socket.unshift(head);
          resolve(socket.on("error", () => undefined)); // The reader of the output reports errors.
        })
        .end();
    });
  }

  async resize({ Height, Width }: TerminalSize): Promise<void> {
    await this.#send("POST", `/containers/${this.#id}/resize?h=${Height}&w=${Width}`);
  }

  /** `startError` is empty unless the engine has failed to start the command. */
  async inspect(): Promise<{ isRunning: boolean; startError: string; finishedAt: number }> {
    const state = getField(JSON.parse(await this.#send("GET", `/containers/${this.#id}/json`)), "State");
    return {
      isRunning: getField(state, "Running") === true,
      startError: asString(getField(state, "Error")),
      finishedAt: Date.parse(asString(getField(state, "FinishedAt"))),
    };
  }

  /**
   * Whether the engine has certainly sent all output. The engine reports no truncation, so this checks that the stream
   * ended, or that the `die` event followed the exit, before the engine's time limit. Both checks use the node's clock.
   */
  async hasFlushed(output: { readonly bytes: number; readonly endedAt: number }, finishedAt: number): Promise<boolean> {
    if (output.bytes < engineBufferBytes) return true;
    const deadline = finishedAt + engineFlushMs;
    const sinceEndMs = performance.now() - output.endedAt;
    const nodeTime = Date.parse(asString(getField(JSON.parse(await this.#send("GET", "/info")), "SystemTime")));
    if (nodeTime - sinceEndMs < deadline) return true;
    const filters = encodeURIComponent(JSON.stringify({ container: [this.#id], event: ["die"] }));
    const [since, until] = [finishedAt, deadline].map((time) => (time / 1_000).toFixed(3));
    return (await this.#send("GET", `/events?since=${since}&until=${until}&filters=${filters}`)).trim() !== "";
  }

  async #send(method: string, url: string): Promise<string> {
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(times.requestMs)]);
    const response = await this.#engine.relay({ method, url, headers: {}, body: new Uint8Array(), signal });
    const text = (await readBody(response)).toString("utf8");
    if (response.status >= 300) throw new Error(`Docker Engine responded with status ${response.status}`);
    return text;
  }
}
