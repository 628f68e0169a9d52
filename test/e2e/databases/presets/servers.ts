import { spawn } from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";

/*
 * Runs database servers in their own namespaces, without an engine. Each entry point takes the steps of the official
 * image: it initializes an empty directory with a temporary server, runs $INIT on it, and starts the final server.
 */

export const entryPoints = {
  postgres: `
    unset PGHOST
    export PGDATA=/tmp/data PGUSER=\${POSTGRES_USER:-postgres} PGPASSWORD="$(cat /run/password)"
    $run initdb -U "$PGUSER" --pwfile=/run/password --no-sync --no-locale -E UTF8 --auth=\${AUTH:-trust}
    $run pg_ctl -o "-c listen_addresses=" -w start
    printf %s "$INIT" | psql -v ON_ERROR_STOP=1 postgres
    $run pg_ctl -m fast -w stop
    exec $run postgres -h '*'`,
  mysql: `
    if command -v mariadbd; then
      server=mariadbd client=mariadb
      set -- --no-defaults --basedir=$BASE --datadir=/tmp/data
      $run mariadb-install-db "$@" --force --skip-test-db --auth-root-authentication-method=normal
    else
      server=mysqld client=mysql
      set -- --no-defaults --datadir=/tmp/data --mysqlx=0
      $run mysqld "$@" --initialize-insecure
    fi
    $run $server "$@" --skip-networking &
    until $client -u root -e 'select 1'; do kill -0 $!; sleep 0.2; done
    printf %s "$INIT" | $client -u root
    kill $! && wait $!
    exec $run $server "$@"`,
  mongo: `
    $run mkdir /tmp/data
    pid=/tmp/docker-entrypoint-temp-mongod.pid
    $run mongod --dbpath /tmp/data --bind_ip 127.0.0.1 --pidfilepath $pid &
    until mongoexport -d admin -c system.version; do kill -0 $!; done
    eval "$INIT"
    kill $! && wait $!
    rm $pid
    exec $run mongod --dbpath /tmp/data --bind_ip_all \${MONGO_INITDB_ROOT_USERNAME:+--auth}`,
};

export interface Result {
  readonly code: number | null;
  readonly stdout: Buffer;
  readonly stderr: string;
}

export interface Server {
  exec(command: string, input?: Buffer): Promise<Result>;
  stop(): void;
}

/** Returns before the database is initialized. The password is in the file /run/password. */
export async function startServer(entryPoint: string, env: NodeJS.ProcessEnv, password: string): Promise<Server> {
  const script = `set -e
    mount -t tmpfs tmpfs /tmp; mount -t tmpfs tmpfs /run; ip link set lo up; cd /tmp
    mkdir -m 777 /run/postgresql /run/mysqld; printf '%s\\n' "$1" >/run/password; set --
    run="setpriv --reuid=65534 --regid=65534 --clear-groups"
    echo started; exec >/dev/null
    ${entryPoint}`;
  const args = ["--net", "--mount", "--ipc", "--pid", "--kill-child", "sh", "-c", script, "sh", password];
  const server = spawn("unshare", args, { env });
  const stop = (): void => void server.kill("SIGKILL");
  onTestFinished(stop);
  let log = "";
  server.stderr.on("data", (chunk) => (log = `${log}${chunk}`.slice(-2_000)));
  const exit = once(server, "exit").then(() => new Error(`the server has exited: ${log}`));
  async function whileRunning<Value>(work: Promise<Value>): Promise<Value> {
    const result = await Promise.race([work, exit]);
    if (result instanceof Error) throw result;
    return result;
  }
  await whileRunning(once(server.stdout, "data"));
  const namespaces = ["-t", String(server.pid), "--net", "--mount", `--pid=/proc/${server.pid}/ns/pid_for_children`];
  const exec = async (command: string, input?: Buffer): Promise<Result> => {
    const child = spawn("nsenter", [...namespaces, "sh", "-c", command], { env });
    // A command that rejects a dump does not read it.
    child.stdin.on("error", () => undefined).end(input);
    const [stdout, stderr] = await Promise.all([child.stdout.toArray(), child.stderr.toArray(), once(child, "close")]);
    return { code: child.exitCode, stdout: Buffer.concat(stdout), stderr: stderr.join("") };
  };
  return { exec: (command, input) => whileRunning(exec(command, input)), stop };
}
