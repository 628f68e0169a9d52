import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { cacheDirectory } from "../images/cache.ts";
import { attempt, run } from "../tools/command.ts";

/**
 * Returns the path of a Traefik 3 binary. Debian has no Traefik package, so this uses the binary on the PATH, or else
 * downloads conda-forge's build once.
 */
export function findOrInstallTraefik(): Promise<string> {
  return findOrInstall("traefik", "traefik>=3");
}

/** Like `findOrInstallTraefik`. */
export function findOrInstallOauth2Proxy(): Promise<string> {
  return findOrInstall("oauth2-proxy", "oauth2-proxy>=7");
}

/** Ignores the PATH, because Debian 12's `docker-compose` is the obsolete version 1. */
export function installDockerCompose(): Promise<string> {
  return install("docker-compose", "docker-compose>=5");
}

export function installNomad(): Promise<string> {
  return install("nomad", "nomad>=1.11");
}

export function findOrInstallActionlint(): Promise<string> {
  return findOrInstall("actionlint", "actionlint");
}

export function findOrInstallSops(): Promise<string> {
  return findOrInstall("sops", "go-sops");
}

export function findOrInstallShellcheck(): Promise<string> {
  return findOrInstall("shellcheck", "shellcheck");
}

/** Returns the directory of a `python3` that has recent versions of the shop's libraries. Debian's are older than pip's. */
export async function installShopPython(): Promise<string> {
  return dirname(await install("gunicorn", "gunicorn>=25.3", "sqlalchemy>=2"));
}

/** Returns the paths of the MongoDB server and its tools. */
export async function findOrInstallMongodb(): Promise<readonly string[]> {
  const tools = dirname(await findOrInstall("mongodump", "mongo-tools"));
  const server = await findOrInstall("mongod", "mongodb");
  return [...["mongodump", "mongorestore", "mongoexport"].map((name) => `${tools}/${name}`), server];
}

/** Returns the directory of MySQL's programs. Debian has only MariaDB. */
export async function installMysql(): Promise<string> {
  return dirname(await install("mysqld", "mysql-server", "mysql-client"));
}

/** Returns the directory of a newer major version than Debian's. */
export async function installNewestPostgres(): Promise<string> {
  return dirname(await install("postgres", "postgresql>=18"));
}

async function findOrInstall(name: string, spec: string): Promise<string> {
  return (await find(name)) || install(name, spec);
}

async function find(program: string): Promise<string> {
  return (await attempt(["sh", "-c", `command -v ${program}`])).stdout.trim();
}

async function install(name: string, ...specs: readonly string[]): Promise<string> {
  const prefix = `${cacheDirectory}/${name}`;
  const binary = `${prefix}/bin/${name}`;
  if (existsSync(binary)) return binary;
  if ((await find("micromamba")) === "") throw new Error(`failed to install ${name}: put micromamba on the PATH`);
  await run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", ...specs]);
  return binary;
}
