import { cut } from "../text/words.ts";
import { fail, inside, placed, warn } from "./place.ts";
import { fileMode, type Shape, size, texts } from "./shape.ts";
import type { Volume } from "./volume.ts";

/** Parses a service's `tmpfs` into volumes: "/run" or "/run:size=64m,mode=1777". */
export const tmpfs: Shape<readonly Volume[]> = (value, place) =>
  texts(value, place).map((item, index) => {
    const at = typeof value === "string" ? place : inside(place, index);
    const { key: target, value: settings = "" } = cut(item, ":");
    if (!target.startsWith("/")) fail(at, `must be an absolute path in the container, not "${target}"`);
    const given = settings.split(",").map((setting) => cut(setting, "="));
    const others = given.filter(({ key }) => !["", "size", "mode", "rw"].includes(key)).map(({ key }) => key);
    if (others.length > 0)
      warn(at, `only the size and mode tmpfs options are supported; ignored: ${others.join(", ")}`);
    const [bytes, mode] = ["size", "mode"].map((name) => given.find(({ key }) => key === name)?.value);
    const options = {
      ...(bytes === undefined ? {} : { size: size(bytes, at) }),
      ...(mode === undefined ? {} : { mode: fileMode(mode.replace(/^0*/, "0"), at) }),
    };
    return placed({ type: "tmpfs", target, ...(Object.keys(options).length === 0 ? {} : { tmpfs: options }) }, at);
  });

/** Converts tmpfs volumes back to compose syntax. */
export function writtenTmpfs(volumes: readonly Volume[]): readonly string[] {
  return volumes.map(({ target = "", tmpfs: { size: bytes, mode } = {} }) => {
    const options = [
      ...(bytes === undefined ? [] : [`size=${bytes}`]),
      ...(mode === undefined ? [] : [`mode=${mode.toString(8)}`]),
    ];
    return options.length === 0 ? target : `${target}:${options.join()}`;
  });
}

interface InMemory {
  readonly volumes?: readonly Volume[];
  readonly tmpfs?: readonly Volume[];
}

/** Returns all volumes of a service, including tmpfs mounts. */
export function allVolumes({ volumes = [], tmpfs: given = [] }: InMemory): readonly Volume[] {
  return [...volumes, ...given.filter(({ target }) => !volumes.some((volume) => volume.target === target))];
}
