import { expect } from "vitest";
import { type Container, docker, dockerTry, engine } from "./cluster.ts";

/* Helpers for running commands as a user would type them. */

type ContainerRef = Pick<Container, "host" | "id">;

/**
 * Runs docker. `line` is split into arguments at spaces. The arguments in `more` are appended unchanged, so they may
 * contain spaces.
 */
export function dockerLine(host: string, line: string, ...more: readonly string[]): Promise<string> {
  return docker(host, ...line.split(" "), ...more);
}

/** Runs a docker command that must fail, and returns its error output. */
export async function expectFailure(host: string, line: string): Promise<string> {
  const { code, stderr } = await dockerTry(host, ...line.split(" "));
  expect(code, line).not.toBe(0);
  return stderr;
}

/** Runs a script in a container and returns its output. Throws if it fails. */
export function shell({ host, id }: ContainerRef, script: string): Promise<string> {
  return engine(host, "exec", id, "timeout", "15", "sh", "-c", script);
}

/**
 * Waits until the script prints the expected output. A change may not have reached the other nodes yet when the API
 * responds.
 */
export async function waitForOutput(place: ContainerRef, script: string, printed: string): Promise<void> {
  await expect.poll(() => shell(place, script), { message: script }).toBe(printed);
}
