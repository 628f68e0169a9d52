import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { moveOperationChannel } from "../../../model/volume/move-protocol.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import type { IncomingChannel } from "../../io/session/channels.ts";
import { VolumeInstaller } from "../../io/volumes/installer/installer.ts";
import { VolumeMoveHandler } from "./handler.ts";

test("rejects a move of a volume whose restored data is still being installed", async () => {
  const { channelHandlers } = new VolumeMoveHandler({
    engine: new MemoryEngine(),
    channels: { open: async () => new PassThrough() },
    installer: new VolumeInstaller(new MemoryEngine(), "/nonexistent", new AbortController().signal),
    pullImage: async () => undefined,
    isRestoringVolume: (name) => name === "data",
  });
  const stream = new PassThrough();
  stream.write(`${JSON.stringify({ kind: "inspect", moveId: "move", serviceId: "db", names: ["logs", "data"] })}\n`);
  const request = { isFromManager: true } as IncomingChannel; // The handler reads no other field.
  await expect(channelHandlers[moveOperationChannel]?.(request, stream, new AbortController().signal)).rejects.toThrow(
    "volume data is still being restored",
  );
});
