import { expect } from "vitest";
import { type Container, docker, dockerTry, engine } from "./world.ts";

/* Commands as users type them. */

type Place = Pick<Container, "host" | "id">;

/** Runs docker with the words of `line`, and then `more`, which may contain spaces. */
export function dockerLine(host: string, line: string, ...more: readonly string[]): Promise<string> {
  return docker(host, ...line.split(" "), ...more);
}

/** The error of a docker command that has to fail. */
export async function refusal(host: string, line: string): Promise<string> {
  const { code, stderr } = await dockerTry(host, ...line.split(" "));
  expect(code, line).not.toBe(0);
  return stderr;
}

/** What a script prints in a container. Throws if it fails. */
export function shell({ host, id }: Place, script: string): Promise<string> {
  return engine(host, "exec", id, "timeout", "5", "sh", "-c", script);
}

/** Waits until the script prints this: other nodes hear of a change a moment after its answer. */
export async function answers(place: Place, script: string, printed: string): Promise<void> {
  await expect.poll(() => shell(place, script), { timeout: 30_000, interval: 200, message: script }).toBe(printed);
}
