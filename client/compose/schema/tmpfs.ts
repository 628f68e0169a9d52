import { isTmpfsOption } from "../../../model/parse/mount-check.ts";
import { cut } from "../../text/strings.ts";
import { childLocation, fail, recordLocation, warn } from "../source-location.ts";
import { fileMode, type Parser, size, stringOrList } from "./parsers.ts";
import type { Volume } from "./volume.ts";

/** The engine sets these options anyway. Passing them on would only restart the services that were deployed without them. */
const defaultOptions: readonly string[] = ["rw", "noexec", "nosuid", "nodev"];

/** Parses a service's `tmpfs` into volumes: "/run" or "/run:size=64m,mode=1777,exec". */
export const tmpfs: Parser<readonly Volume[]> = (value, location) =>
  stringOrList(value, location).map((item, index) => {
    const at = typeof value === "string" ? location : childLocation(location, index);
    const { key: target, value: settings = "" } = cut(item, ":");
    if (!target.startsWith("/")) fail(at, `must be an absolute path in the container, not "${target}"`);
    const input = settings.split(",").map((setting) => setting.split("="));
    const fields = input.filter(([name, text]) => name === "mode" || (name === "size" && !text?.endsWith("%")));
    const others = input.filter((option) => !fields.includes(option));
    for (const option of others.filter((other) => !isTmpfsOption(other)))
      warn(at, `"${option.join("=")}" is ignored, because it is not a tmpfs mount option`);
    const tmpfsOptions = others.filter((option) => option[0] !== "" && isTmpfsOption(option));
    const [bytes, mode] = ["size", "mode"].map((key) => fields.find(([name]) => name === key)?.[1]);
    const options = {
      ...(bytes === undefined ? {} : { size: size(bytes, at) }),
      ...(mode === undefined ? {} : { mode: fileMode(mode.replace(/^0*/, "0"), at) }),
    };
    return recordLocation(
      {
        type: "tmpfs",
        target,
        ...(Object.keys(options).length === 0 ? {} : { tmpfs: options }),
        ...(tmpfsOptions.some(([name = ""]) => !defaultOptions.includes(name)) && { tmpfsOptions }),
      },
      at,
    );
  });

/** Converts tmpfs volumes back to compose syntax. */
export function serializeTmpfs(volumes: readonly Volume[]): readonly string[] {
  return volumes.map(({ target = "", tmpfs: { size: bytes, mode } = {}, tmpfsOptions = [] }) => {
    const options = [
      ...(bytes === undefined ? [] : [`size=${bytes}`]),
      ...(mode === undefined ? [] : [`mode=${mode.toString(8)}`]),
      ...tmpfsOptions.map((option) => option.join("=")),
    ];
    return options.length === 0 ? target : `${target}:${options.join()}`;
  });
}

interface ServiceVolumes {
  readonly volumes?: readonly Volume[];
  readonly tmpfs?: readonly Volume[];
}

/** Returns all volumes of a service, including tmpfs mounts. */
export function getAllVolumes({ volumes = [], tmpfs: input = [] }: ServiceVolumes): readonly Volume[] {
  return [...volumes, ...input.filter(({ target }) => !volumes.some((volume) => volume.target === target))];
}
