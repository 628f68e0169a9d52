import { expect, test } from "vitest";
import { countStartedProcesses } from "./strace.ts";

test("counts how often each command was started, and ignores other trace lines", () => {
  const trace = `
4021  execve("/usr/sbin/ip", ["ip", "link", "show"], 0x7ffd /* 9 vars */) = 0
4022  execve("/usr/sbin/nft", ["nft", "-f", "-"], 0x7ffd /* 9 vars */) = 0
4022  +++ exited with 0 +++
4023  execve("/usr/sbin/ip", ["ip", "-batch", "-"], 0x7ffd /* 9 vars */) = 0
4020  --- SIGCHLD {si_signo=SIGCHLD, si_code=CLD_EXITED, si_pid=4021} ---
4024  execve("/proc/self/exe", ["set-ipv6", "/run/docker/netns/1"], 0x7ffd /* 9 vars */) = 0`;
  expect(countStartedProcesses(trace)).toEqual([
    ["ip", 2],
    ["nft", 1],
    ["set-ipv6", 1],
  ]);
  expect(countStartedProcesses("")).toEqual([]);
});
