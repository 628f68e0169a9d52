import { type ClientRequest, get } from "node:http";
import { createInterface } from "node:readline";
import type { Lab } from "../../deploy/lab/lab.ts";

/** Counts container start events on a lab's engines. */
export class EngineStarts {
  #count = 0;
  readonly #requests: ClientRequest[] = [];

  get count(): number {
    return this.#count;
  }

  async watch(lab: Lab): Promise<void> {
    await Promise.all(lab.nodes.map(({ engineSocket }) => this.#subscribe(engineSocket)));
  }

  close(): void {
    for (const request of this.#requests) request.destroy();
  }

  #subscribe(socketPath: string): Promise<void> {
    const filters = encodeURIComponent(JSON.stringify({ type: ["container"], event: ["start"] }));
    return new Promise((resolve, reject) => {
      const request = get({ socketPath, path: `/events?filters=${filters}`, agent: false }, (response) => {
        const lines = createInterface({ input: response }).on("error", reject);
        lines.on("line", () => {
          this.#count += 1;
        });
        resolve();
      });
      this.#requests.push(request.on("error", reject));
    });
  }
}
