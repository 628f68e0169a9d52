import { expect, onTestFinished, test } from "vitest";
import { getBufferBytes, PartStore } from "./parts.ts";

const mebibyte = 1024 * 1024;
const body = new Uint8Array(mebibyte);
const [shop, blog] = [
  { stack: "shop", user: "ci" },
  { stack: "blog", user: "ci" },
];
const count = async (bodies: readonly Uint8Array[]): Promise<number> => bodies.length;

function createFullStore(owner = shop): readonly [PartStore, readonly string[]] {
  const controller = new AbortController();
  onTestFinished(() => controller.abort());
  const store = new PartStore(() => 4 * mebibyte, controller.signal);
  return [store, [1, 2, 3, 4].map(() => store.add(owner, body))];
}

test.each([
  { total: 1_024, available: 600, expected: 300 },
  { total: 1_024, available: 50, expected: 64 },
  { total: 2_048, available: 1_500, expected: 512 },
  { total: 256, available: 0, expected: 32 },
])("takes $expected MiB if $available of $total MiB are available", ({ total, available, expected }) => {
  expect(getBufferBytes({ totalBytes: total * mebibyte, availableBytes: available * mebibyte })).toBe(
    expected * mebibyte,
  );
});

test("gives a stack its share when another stack has filled the buffer", async () => {
  const [store, ids] = createFullStore();
  expect(() => store.add(shop, body)).toThrow("stack shop is full (4 MiB");
  const own = [store.add(blog, body), store.add(blog, body)];
  for (const owner of [shop, blog]) expect(() => store.add(owner, body)).toThrow("is full (2 MiB");
  expect(await store.use(blog, own, count)).toBe(2);
  await expect(store.use(shop, ids, count)).rejects.toThrow("send the parts again");
  // The client's next attempt has the whole buffer.
  expect(
    await store.use(
      shop,
      ids.map(() => store.add(shop, body)),
      count,
    ),
  ).toBe(4);
});

test("gives a stack no further share for its previews", () => {
  const [store] = createFullStore();
  expect(() => store.add({ ...shop, stack: "shop--pr1" }, body)).toThrow("is full (4 MiB");
});

test.each([
  ["a cancelled upload of the same user", shop, { ...shop, uploadId: "retry" }],
  ["another user's older upload", shop, { ...shop, user: "other" }],
  ["a preview's upload", { ...shop, stack: "shop--pr1" }, shop],
  ["another preview's older upload", { ...shop, stack: "shop--pr1" }, { ...shop, stack: "shop--pr2" }],
])("makes room by dropping %s", async (_, older, newer) => {
  const [store] = createFullStore(older);
  const ids = [1, 2, 3].map(() => store.add(newer, body));
  expect(() => store.add(older, body)).toThrow("is full (4 MiB");
  ids.push(store.add(newer, body));
  expect(() => store.add(newer, body)).toThrow("is full (4 MiB");
  expect(await store.use(newer, ids, count)).toBe(4);
});

test("counts the parts of a deploy until the deploy has ended", async () => {
  const [store, ids] = createFullStore();
  await store.use(shop, ids, async () =>
    expect(() => store.add({ ...shop, uploadId: "next" }, body)).toThrow("is full"),
  );
  expect(await store.use(shop, [store.add(shop, body)], count)).toBe(1);
});

test("keeps a part from other stacks and users", async () => {
  const [store, ids] = createFullStore();
  for (const other of [blog, { ...shop, user: "other" }])
    await expect(store.use(other, ids, count)).rejects.toThrow("does not have part");
  expect(await store.use(shop, ids, count)).toBe(4);
});
