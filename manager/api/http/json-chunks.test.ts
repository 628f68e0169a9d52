import { expect, test } from "vitest";
import { complete } from "../../../base/pausable.ts";
import { parseJsonInChunks } from "./json-chunks.ts";

const document = String.raw` {"a":[1,[2,3,{"b":"],\"\\"}],[],4], "__proto__":{"c":1,"2":[5,6]},"d":0,"1":[[7,8]],"d":[9,0] } `;

function attempt(parse: () => unknown): string {
  try {
    return JSON.stringify(parse());
  } catch (error) {
    return error instanceof SyntaxError ? "invalid" : `${error}`;
  }
}

test.each([1, 4, 20])("agrees with JSON.parse on every edit of one character, with chunks of %i", (chunkLength) => {
  const texts = [...document].flatMap((_, at) =>
    ["", ...',[]{}":1 \\'].flatMap((edit) =>
      [at, at + 1].map((end) => document.slice(0, at) + edit + document.slice(end)),
    ),
  );
  const differences = texts.filter(
    (text) => attempt(() => complete(parseJsonInChunks(text, chunkLength, 10))) !== attempt(() => JSON.parse(text)),
  );
  expect(differences).toEqual([]);
});

test("can be paused after each chunk, and limits the depth", () => {
  expect([...parseJsonInChunks(`[${"1,".repeat(499)}1]`, 100, 1)]).toHaveLength(11);
  expect(() => complete(parseJsonInChunks("[[1]]", 100, 1))).toThrow(RangeError);
});
