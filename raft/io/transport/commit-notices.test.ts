import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Append, Entry, Heartbeat } from "../../core/types.ts";
import { CommitNoticeBuffer } from "./commit-notices.ts";

const sent: Append[] = [];
const onReleased = vi.fn();
let notices: CommitNoticeBuffer;

beforeEach(() => {
  vi.useFakeTimers();
  sent.length = 0;
  onReleased.mockClear();
  notices = new CommitNoticeBuffer({ send: (notice) => sent.push(notice), onReleased });
});

afterEach(() => {
  vi.useRealTimers();
});

test("delays an empty append, and sends it if no other append follows", () => {
  expect(notices.tryDelay(append(2, 7))).toBe(true);
  expect(sent).toEqual([]);
  vi.runAllTimers();
  expect(sent).toEqual([append(2, 7)]);
  expect(onReleased).toHaveBeenCalledTimes(1);
});

test("replaces a delayed empty append with a later empty append to the same member", () => {
  notices.tryDelay(append(2, 7));
  notices.tryDelay(append(3, 7));
  notices.tryDelay(append(2, 8));
  vi.runAllTimers();
  expect(sent).toEqual([append(2, 8), append(3, 7)]);
  expect(onReleased).toHaveBeenCalledTimes(1);
});

test("replaces a delayed empty append with an append that has entries", () => {
  notices.tryDelay(append(2, 7));
  notices.tryDelay(append(3, 7));
  expect(notices.tryDelay(append(2, 8, [{ kind: "normal", index: 9, term: 1, data: new Uint8Array(1) }]))).toBe(false);
  vi.runAllTimers();
  expect(sent).toEqual([append(3, 7)]);
});

test("restarts the delay for an empty append that follows an append with entries", () => {
  notices.tryDelay(append(2, 7));
  vi.advanceTimersByTime(4);
  notices.tryDelay(append(2, 8, [{ kind: "normal", index: 9, term: 1, data: new Uint8Array(1) }]));
  notices.tryDelay(append(2, 9));
  vi.advanceTimersByTime(4);
  expect(sent).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(sent).toEqual([append(2, 9)]);
});

test("does not delay other message kinds", () => {
  const heartbeat: Heartbeat = { kind: "heartbeat", from: 1, to: 2, term: 1, commit: 0, read: 0 };
  expect(notices.tryDelay(heartbeat)).toBe(false);
});

test("does not resend an empty append that `release` has already sent", () => {
  notices.tryDelay(append(2, 7));
  notices.release();
  expect(sent).toEqual([append(2, 7)]);
  vi.runAllTimers();
  expect(sent).toEqual([append(2, 7)]);
  expect(onReleased).not.toHaveBeenCalled();
});

function append(to: number, commit: number, entries: readonly Entry[] = []): Append {
  return { kind: "append", from: 1, to, term: 1, previousIndex: 8, previousTerm: 1, commit, entries };
}
