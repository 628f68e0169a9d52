import { Agent, type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";

/**
 * Calls a plugin in the same way as the Docker Engine, and reuses an idle connection if possible. The client discards
 * the body after writing it. If the connection breaks, the client therefore retries the call without a body.
 */
export class EngineClient {
  readonly #socketPath: string;
  readonly #agent = new Agent({ keepAlive: true });

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /** Awaits `retry` before each retry, and returns the response status and body. */
  async call(path: string, args?: unknown, retry: () => Promise<unknown> = failOnRetry) {
    let body = args === undefined ? "" : `${JSON.stringify(args)}\n`;
    for (;;) {
      try {
        const response = await this.#post(path, body);
        return { status: response.statusCode, body: await json(response) };
      } catch (error) {
        if (!["ENOENT", "ECONNREFUSED"].includes((error as NodeJS.ErrnoException).code ?? "")) body = "";
        await retry();
      }
    }
  }

  #post(path: string, body: string): Promise<IncomingMessage> {
    const headers = { "content-length": Buffer.byteLength(body) };
    const options = { socketPath: this.#socketPath, agent: this.#agent, method: "POST", path, headers };
    return new Promise((resolve, reject) => {
      request(options, resolve).on("error", reject).end(body);
    });
  }
}

function failOnRetry(): Promise<never> {
  return Promise.reject(new Error("unexpected retry of a plugin call"));
}
