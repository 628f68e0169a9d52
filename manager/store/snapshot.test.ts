import fc from "fast-check";
import { expect, test } from "vitest";
import { newMeta } from "../../model/cluster/meta.ts";
import type { Change } from "../../model/cluster/view.ts";
import { asId } from "../../model/shared/id.ts";
import { sampleSpec, sampleTask } from "../../scheduler/test/sample.ts";
import { captureSnapshot, restoreSnapshot } from "./snapshot.ts";
import { apply, createState, type State } from "./state.ts";

/** Large enough for several chunks of tasks, each with its own numbering of shared specs. */
function largeState(services = 300): State {
  const changes: Change[] = [];
  for (let service = 0; service < services; service += 1) {
    const base = sampleSpec();
    const spec = { ...base, ContainerSpec: { ...base.ContainerSpec, Image: `größe-${service}` } };
    for (let slot = 0; slot < 40; slot += 1) {
      const id = `t${service}-${slot}`;
      changes.push({ table: "task", id, row: { ...sampleTask(id), spec } });
    }
  }
  for (const id of ["a", "b", "c"]) {
    const spec = { Name: id, Labels: {}, Data: id.repeat(services * 4_000) };
    changes.push({ table: "config", id, row: { id: asId(id), meta: newMeta(1), spec } });
  }
  const state = createState();
  apply(state, { index: 1, nowMs: 1, changes });
  return state;
}

const state = largeState();
const bytes = Buffer.concat([...captureSnapshot(state)]);

/**
 * Restores a snapshot from pieces of the given sizes. All pieces use the same buffer, so each piece overwrites the
 * previous piece.
 */
function restored(whole: Buffer, sizes: readonly number[]): State {
  const restoring = restoreSnapshot();
  const reused = Buffer.alloc(Math.max(...sizes));
  for (let at = 0, count = 0; at < whole.length; count += 1) {
    const length = whole.copy(reused, 0, at, Math.min(whole.length, at + (sizes[count % sizes.length] ?? 1)));
    restoring.push(reused.subarray(0, length));
    at += length;
  }
  return restoring.finish(1);
}

function getImages(of: State): readonly string[] {
  return [...of.all("task")].map(({ id, spec }) => `${id} ${spec.ContainerSpec.Image}`);
}

test("restores all tasks from a snapshot split at arbitrary points", () => {
  expect([...captureSnapshot(state)].length).toBeGreaterThan(5);
  const sizes = fc.array(fc.integer({ min: 1, max: 400_000 }), { maxLength: 8 }).map((more) => [50_021, ...more]);
  const property = fc.property(sizes, (cuts) => {
    const copy = restored(bytes, cuts);
    expect(getImages(copy)).toEqual(getImages(state));
    expect([...copy.configs()]).toEqual([...state.configs()]);
  });
  fc.assert(property, { numRuns: 4, examples: [[[256 * 1024]], [[bytes.length]]] });
});

test("restores a snapshot that arrives byte by byte", () => {
  const small = largeState(2);
  const copy = restored(Buffer.concat([...captureSnapshot(small)]), [1]);
  expect([...copy.all("task")]).toEqual([...small.all("task")]);
});

test("rejects a truncated snapshot", () => {
  expect(() => restored(bytes.subarray(0, -1), [bytes.length])).toThrow("ends in the middle of an object");
  const beforeSpecs = bytes.lastIndexOf(0x1a, bytes.indexOf('{"spec":{"ContainerSpec"') - 2);
  expect(() => restored(bytes.subarray(0, beforeSpecs), [bytes.length])).toThrow("the shared data");
});

function verify(written: Uint8Array): void {
  const verifier = captureSnapshot(state).verifier();
  verifier.push(written);
  verifier.finish();
}

test("detects wrong specs and missing objects when verifying a snapshot", () => {
  expect(() => verify(bytes)).not.toThrow();
  const wrongSpec = Buffer.from(bytes);
  wrongSpec.write("größe-251", bytes.indexOf("größe-250"));
  expect(() => verify(wrongSpec)).toThrow("task t250-0 differs from the cluster state");
  const withoutLastChunk = Buffer.concat([...captureSnapshot(state)].slice(0, -1));
  expect(() => verify(withoutLastChunk)).toThrow("of 12003 objects");
});
