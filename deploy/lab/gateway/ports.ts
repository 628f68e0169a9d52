import { once } from "node:events";
import { createServer, type Server } from "node:net";

export interface PortChoice {
  /** 0 means any free port. */
  readonly port: number;
  /** The environment variable that has set the port. A port that the user has chosen is never replaced by another. */
  readonly variable?: string;
}

export type GatewayPorts = Readonly<Record<"example" | "dashboard", PortChoice>>;

/** Only the default lab prefers fixed ports, so that the labs of tests never take them from a user's lab. */
export function choosePorts(lab: string, environment: NodeJS.ProcessEnv): GatewayPorts {
  const choose = (variable: string, defaultPort: number): PortChoice => {
    const text = environment[variable] ?? "";
    if (text === "") return { port: lab === "lab" ? defaultPort : 0 };
    const port = Number(text);
    if (/^\d+$/.test(text) && port >= 1 && port <= 65_535) return { port, variable };
    throw new Error(`invalid ${variable} "${text}": use a port number from 1 to 65535`);
  };
  return { example: choose("SKEIN_EXAMPLE_PORT", 8080), dashboard: choose("SKEIN_DASHBOARD_PORT", 8081) };
}

export async function listen(address: string, { port, variable }: PortChoice): Promise<Server> {
  const server = createServer().listen(port, address);
  try {
    await once(server, "listening");
    return server;
  } catch (error) {
    // The cast is safe, because `listen` fails with system errors.
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE" || port === 0) throw error;
    if (variable === undefined) return listen(address, { port: 0 });
    throw new Error(`failed to listen on ${address}:${port}: the port is in use. Set ${variable} to another port.`);
  }
}
