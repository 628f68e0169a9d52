import { parseSize } from "../../../base/size.ts";
import { flag, type LabelTable, matching, oneOf, orWord, type ValueType } from "./value-types.ts";

export interface Device {
  readonly pathOnHost: string;
  readonly pathInContainer: string;
  /** Any combination of r (read), w (write) and m (mknod). */
  readonly permissions: string;
}

const devices: ValueType<readonly Device[]> = {
  expected: "a list of devices such as /dev/ttyUSB0,/dev/dri:rw",
  parse: (text, fail) =>
    text.split(",").map((device) => {
      const [, pathOnHost, pathInContainer, permissions = "rwm"] =
        /^(\/[^:]+)(?::(\/[^:]+))?(?::([rwm]{1,3}))?$/.exec(device.trim()) ?? [];
      if (pathOnHost === undefined)
        return fail(`"${device}" is not a valid device, such as /dev/ttyUSB0 or /dev/a:/dev/b:rwm`);
      return { pathOnHost, pathInContainer: pathInContainer ?? pathOnHost, permissions };
    }),
};

/**
 * Declares the settings that Docker's API has for containers but not for services. Container labels are part of the task
 * spec, so changing one replaces the tasks.
 */
export const containerLabels = {
  "skein.devices": {
    type: devices,
    description: "Host devices, as for `docker run --device`",
  },
  "skein.docker-socket": {
    type: oneOf("engine", "view"),
    defaultNote: "Skein's socket",
    description:
      "What a mount of `/var/run/docker.sock` gets. `view` is a read-only API, which suits proxies and dashboards. `engine` is Docker Engine's own socket, which cannot list services",
  },
  "skein.gpus": {
    type: orWord(
      "all",
      matching("a number of GPUs", /^[1-9]\d?$/, ([count]) => Number(count)),
    ),
    description: "Docker Engine needs the GPU vendor's container toolkit",
  },
  "skein.ipc": {
    type: oneOf("host", "none"),
    defaultNote: "private",
    description: "`host` shares the host's IPC namespace. `none` omits `/dev/shm`",
  },
  "skein.pid": {
    type: oneOf("host"),
    defaultNote: "private",
    description: "Shares the host's PID namespace",
  },
  "skein.privileged": {
    type: flag,
    default: "false",
    description: "Like `docker run --privileged`",
  },
  "skein.shm-size": {
    type: { expected: "a size such as 256m", parse: (text: string) => parseSize(text) || undefined },
    defaultNote: "`64m`",
    description: "Size of `/dev/shm`",
  },
} as const satisfies LabelTable;
