import { expect, test, vi } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { sampleTask } from "../../test/sample.ts";
import { TaskRecord } from "./task-record.ts";

test("ignores a late inspection result for a replaced container", async () => {
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const { spec } = sampleTask("t1");
  const make = () => engine.create({ ...plan, spec });
  const record = new TaskRecord(asId("t1"), engine, () => undefined);
  const first = await make();
  record.containerId = first;
  vi.spyOn(engine, "inspect").mockImplementationOnce(async () => {
    await engine.remove(first);
    record.containerId = await make();
    return undefined;
  });
  await record.refresh();
  await record.refresh();
  expect(record.context.container?.id).toBe([...engine.containers.values()][0]?.id);
});

const plan = { name: "web.1.t1", labels: {}, networking: { attachments: [], dns: [] }, files: [] };
