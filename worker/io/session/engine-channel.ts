import { once } from "node:events";
import { connect } from "node:net";
import { finished } from "node:stream/promises";
import { hasLostOutput } from "../../../base/io/engine-close.ts";
import { forward } from "../../../base/io/forward.ts";
import { engineChannel } from "../../../model/node/channel.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { ChannelHandlers } from "./channels.ts";

/** Connects managers to this node's Docker Engine. */
export function createEngineHandlers(engineSocket: string): ChannelHandlers {
  return {
    [engineChannel]: async ({ isFromManager }, stream) => {
      if (!isFromManager)
        throw new SkeinError("FORBIDDEN", { reason: "only a manager may connect to a node's Docker Engine" });
      const engine = connect(engineSocket);
      try {
        await once(engine, "connect");
        stream.write(Buffer.of(1));
        engine.pipe(stream);
        engine.on("error", (error) => {
          if (!engine.readableEnded && hasLostOutput(engine, error)) stream.destroy(error);
          else if (!stream.writableEnded) stream.end();
        });
        // A command may exit while its input is still open. The remaining input is then discarded.
        engine.once("close", () => stream.resume());
        stream.once("end", () => engine.end());
        forward(stream, engine);
        // Keep the channel open until the manager has closed it, because a slow client may still be reading the output.
        await finished(stream);
      } finally {
        engine.destroy();
      }
    },
  };
}
