import { parseCpus } from "../text/size.ts";
import { fail } from "./place.ts";
import { count, type Shape, size, textOrNumber } from "./shape.ts";

/** Parses a CPU count such as "0.5". An empty string means no limit. */
export const cpus: Shape<string | undefined> = (value, place) => {
  const given = textOrNumber(value, place);
  if (given === "") return undefined;
  const nanos = parseCpus(given);
  if (nanos !== 0 && nanos < 1e6) fail(place, `must be at least 0.001, not ${given}`);
  return nanos < 2 ** 63 ? given : fail(place, `CPU count ${given} is too large`);
};

const memoryMin = 4 * 1024 * 1024;

/** Parses a memory size in bytes. 0 means no limit. */
export const memory: Shape<number> = (value, place) => {
  const bytes = size(value, place);
  return bytes === 0 || bytes >= memoryMin ? bytes : fail(place, `must be at least 4m, not ${bytes} bytes`);
};

/** Both -1 and 0 mean no limit. */
export const pids: Shape<number> = (value, place) => (Number(value) === -1 ? 0 : count(value, place));
