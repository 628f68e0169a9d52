import { request } from "node:http";
import { assertPresent } from "../../../base/assert.ts";
import { engineContract } from "../test/contract.ts";
import { DockerEngine } from "./client.ts";

/*
 * Runs the engine contract against the real Docker Engine at SKEIN_ENGINE_SOCKET. The image SKEIN_ENGINE_IMAGE (default
 * busybox:latest) must have a shell. The test removes everything that it creates.
 */

const socketPath = assertPresent(
  process.env["SKEIN_ENGINE_SOCKET"],
  "SKEIN_ENGINE_SOCKET: the socket of a Docker Engine to try on",
);
const image = process.env["SKEIN_ENGINE_IMAGE"] ?? "busybox:latest";

/**
 * The script that the container runs. Tests create files to control what the script prints and how it exits. The script
 * traps SIGTERM, because a shell that runs as PID 1 would otherwise ignore that signal.
 */
const script = `
trap 'exit 143' TERM
while :; do
  [ ! -e /print ] || { rm /print; echo out; echo err >&2; }
  [ ! -e /end ] || exit "$(cat /end)"
  sleep 0.05
done`;

engineContract("the Docker Engine", async () => ({
  engine: new DockerEngine(socketPath),
  image,
  sleeper: { Command: ["/bin/sh", "-c", script] },
  end: (name, exitCode) => exec(name, `echo ${exitCode} >/end.new; mv /end.new /end`),
  printTwo: (name) => exec(name, "touch /print"),
  healthcheck: { Test: ["CMD-SHELL", "test -e /healthy"], Interval: 100_000_000, Retries: 1_000 },
  becomeHealthy: (name) => exec(name, "touch /healthy"),
  network: {
    name: "skein-contract",
    driver: "bridge",
    ipamDriver: "default",
    options: {},
    labels: { a: "b" },
    subnet: "172.31.251.0/24",
    gateway: "172.31.251.1",
    internal: false,
  },
  close: async () => undefined,
}));

/** Like docker exec. The Engine interface has no exec, because workers do not need it. */
async function exec(name: string, command: string): Promise<void> {
  const { Id } = await post(`/containers/${name}/exec`, { Cmd: ["/bin/sh", "-c", command] });
  await post(`/exec/${Id}/start`, { Detach: true });
}

function post(path: string, body: unknown): Promise<{ readonly Id?: string }> {
  return new Promise((resolve, reject) => {
    const headers = { "Content-Type": "application/json", Host: "docker" };
    const call = request({ socketPath, path, method: "POST", headers }, async (response) => {
      let text = "";
      for await (const chunk of response) text += String(chunk);
      resolve(text === "" ? {} : JSON.parse(text));
    });
    call.on("error", reject);
    call.end(JSON.stringify(body));
  });
}
