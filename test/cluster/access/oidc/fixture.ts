import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { connect, type TLSSocket } from "node:tls";
import { expect } from "vitest";
import { createApi } from "../../../../cli/api/client.ts";
import { run } from "../../../../cli/run.ts";
import type { Outcome } from "../../../../cli/test/session.ts";
import { createTerminal } from "../../../../client/terminal.ts";
import { docker } from "../../../../deploy/setup/docker-cli.ts";
import { openTlsRequest } from "../../../../node/api/test/remote-endpoint.ts";
import { freePort } from "../../../../raft/test/free-port.ts";
import { TestCluster, type TestNode } from "../../harness/cluster.ts";
import { startSwarm, trustRoot } from "../../harness/rotation.ts";
import { serveOverTcp, type TcpApi } from "../../harness/serve-over-tcp.ts";
import { TestProvider } from "./provider.ts";

export interface RunOptions {
  readonly environment?: Readonly<Record<string, string>>;
  /** Plays the browser when the command prints a link. */
  readonly openLink?: (link: string) => Promise<unknown>;
}

/** A cluster whose last manager serves the remote API, an OpenID Connect provider, and a user's home directory. */
export class SignInFixture {
  readonly cluster = new TestCluster();
  leader!: TestNode;
  api!: TcpApi;
  provider!: TestProvider;
  callbackPort = 0;
  #ca = "";

  static async start(managerCount: number): Promise<SignInFixture> {
    const fixture = new SignInFixture();
    const managers = await startSwarm(fixture.cluster, managerCount, 0);
    fixture.leader = managers[0] ?? expect.unreachable();
    fixture.api = await serveOverTcp(fixture.cluster, managers.at(-1) ?? fixture.leader);
    fixture.callbackPort = await freePort();
    fixture.provider = await TestProvider.start([fixture.redirectUri, `${fixture.origin}/login/callback`]);
    fixture.#ca = await trustRoot(fixture.leader);
    writeFileSync(`${fixture.cluster.directory}/ca.pem`, fixture.#ca);
    return fixture;
  }

  get origin(): string {
    return `https://127.0.0.1:${this.api.port}`;
  }

  get host(): string {
    return `tcp://127.0.0.1:${this.api.port}`;
  }

  get redirectUri(): string {
    return `http://127.0.0.1:${this.callbackPort}/callback`;
  }

  /** Runs a command on the leader's local socket. */
  admin(line: string): Promise<Outcome> {
    const host = line.startsWith("access grant") ? ` --host ${this.host}` : "";
    return this.user(`-H unix://${this.leader.socket} ${line}${host}`);
  }

  /** Runs a command that must succeed, and returns its output. */
  async mustAdmin(line: string): Promise<string> {
    const outcome = await this.admin(line);
    expect(outcome).toMatchObject({ exitCode: 0 });
    return outcome.stdout.trim();
  }

  logIn(options: RunOptions, flags = ""): Promise<Outcome> {
    return this.user(`login --ca ca.pem --port ${this.callbackPort} ${this.host} ${flags}`, options);
  }

  /** Runs a command in the context of the last `skein login`. */
  inSession(line: string, options: RunOptions = {}): Promise<Outcome> {
    return this.user(`--context skein-127.0.0.1-${this.api.port} ${line}`, options);
  }

  async user(line: string, { environment, openLink }: RunOptions = {}): Promise<Outcome> {
    const output = { stdout: "", stderr: "" };
    const interruption = new AbortController();
    let browsing: Promise<unknown> | undefined;
    const print = (part: string): void => {
      output.stdout += part;
      const link = /^ {2}(https?:\S+)$/m.exec(part)?.[1];
      if (link === undefined) return;
      browsing = openLink?.(link);
      browsing?.catch(() => interruption.abort());
    };
    const warn = (part: string): void => {
      output.stderr += part;
    };
    const exact = { print, warn };
    const { directory } = this.cluster;
    const exitCode = await run(line.trim().split(" "), {
      connect: (endpoint, outageOptions) => createApi(endpoint, undefined, outageOptions),
      terminal: createTerminal({ isInteractive: false, isStderrInteractive: false, width: 100, height: 40, exact }),
      environment: { HOME: directory, ...environment },
      directory,
      now: Date.now,
      signal: interruption.signal,
    });
    await browsing;
    return { exitCode, ...output };
  }

  /** Runs the stock docker CLI with the user's current context. */
  docker(line: string): Promise<Outcome> {
    return new Promise((resolve) => {
      const child = execFile(docker, line.split(" "), { env: { HOME: this.cluster.directory } }, (_, stdout, stderr) =>
        resolve({ exitCode: child.exitCode ?? -1, stdout, stderr }),
      );
    });
  }

  async request(route: string, { token, body }: { readonly token?: string; readonly body?: unknown } = {}) {
    const [method, path] = route.split(" ");
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const response = await openTlsRequest(
      { port: this.api.port, ca: this.#ca, method, path, headers },
      JSON.stringify(body),
    );
    return { status: response.statusCode, body: JSON.parse((await text(response)) || "{}") };
  }

  connect(): TLSSocket {
    return connect({ host: "127.0.0.1", port: this.api.port, ca: this.#ca });
  }

  async stop(): Promise<void> {
    this.provider.stop();
    await this.api.close();
    await this.cluster.close();
  }
}
