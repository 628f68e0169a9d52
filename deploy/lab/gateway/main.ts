import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo, Server } from "node:net";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Dashboard } from "../../../dashboard/server/local.ts";
import { findUiDirectory } from "../../../dashboard/server/static-files.ts";
import { Lab } from "../lab.ts";
import { getLabPaths } from "../plan.ts";
import type { Links } from "./control.ts";
import { ManagerSelector, NodeForwarder } from "./failover.ts";

/* The gateway process of a lab, which control.ts starts. Arguments: the lab's name and the example's published port. */

const checkIntervalMs = 1_000;
const [name = "", publishedPort] = process.argv.slice(2);
const lab = new Lab(name);
const nodes = new NodeForwarder(() => lab.nodes.map(({ address }) => ({ host: address, port: Number(publishedPort) })));
const managers = new ManagerSelector(() =>
  lab.nodes.filter(({ role }) => role === "manager").map(({ skeinSocket }) => skeinSocket),
);

function receiveListener(listenerName: keyof Links): Promise<Server> {
  return new Promise((resolve) => {
    process.on("message", (message, listener) => {
      if (message === listenerName) resolve(listener as Server); // The cast is safe, because control.ts sends servers.
    });
  });
}

const received = Promise.all([receiveListener("example"), receiveListener("dashboard")]);
process.send?.("ready");
const [exampleListener, dashboardListener] = await received;
exampleListener.on("connection", (client) => void nodes.forward(client));

const getPort = (listener: Server): number => (listener.address() as AddressInfo).port; // Both listen on TCP.
const ports = { example: getPort(exampleListener), dashboard: getPort(dashboardListener) };

async function startDashboard(): Promise<Dashboard> {
  const uiDirectory = findUiDirectory();
  if (uiDirectory === undefined) throw new Error("it has not been built; run `npm ci`, and then `npm start`");
  // The example must also work without the development packages that this module imports.
  const { openDashboard } = await import("../../../dashboard/server/local.ts");
  return openDashboard({
    uiDirectory,
    listener: dashboardListener,
    api: { connect: () => managers.connect(), headers: {} },
    generateSecret: () => randomBytes(24).toString("base64url"),
  });
}

/** The dashboard starts with the first link, because its build may still be running when the gateway starts. */
let dashboard: Promise<Dashboard> | undefined;

async function createLinks(): Promise<Links> {
  const example = `http://127.0.0.1:${ports.example}/`;
  try {
    dashboard ??= startDashboard();
    return { example, dashboard: (await dashboard).createLink() };
  } catch (error) {
    dashboard = undefined;
    return { example, dashboard: `not available: ${getErrorMessage(error)}` };
  }
}

// A link grants full access to the cluster, so only root may connect to this socket.
process.umask(0o077);
const { gatewaySocket } = getLabPaths(name);
rmSync(gatewaySocket, { force: true });
createServer((request, response) => {
  if (request.url === "/links") void createLinks().then((links) => response.end(JSON.stringify(links)));
  else response.end(JSON.stringify(ports));
}).listen(gatewaySocket);

for (;;) {
  await managers.check();
  await wait(checkIntervalMs, new AbortController().signal);
}
