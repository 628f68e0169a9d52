import { cpSync, existsSync, globSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { cacheDirectory } from "../../deploy/images/cache.ts";
import { unpackPackages } from "../../deploy/setup/packages.ts";
import { run } from "../../deploy/tools/command.ts";
import { clientImage, databases } from "../e2e/databases/drills/databases.ts";
import { buildDrillImage } from "../e2e/databases/drills/images.ts";

/* Builds substitutes for the official images of deploy/examples/shop from Debian's packages, because the lab has no registry. */

/** The example's requirements, and their dependencies. */
const modules = [
  ...["flask", "werkzeug", "jinja2", "markupsafe", "itsdangerous", "click", "gunicorn", "setuptools", "pkg-resources"],
  ...["sqlalchemy", "greenlet", "psycopg2", "pip"],
];
const moduleDirectory = `${cacheDirectory}/shop-python`;

/**
 * pip runs offline, and fails the example's build unless this image satisfies requirements.txt. The import compiles the
 * modules once, instead of in every container and health check.
 */
const pythonDockerfile = `FROM drill-shop-python
COPY . /usr/lib/python3/dist-packages/
ENV PIP_NO_INDEX=1 PIP_BREAK_SYSTEM_PACKAGES=1
RUN python3 -c "import flask, gunicorn.app.wsgiapp, psycopg2, sqlalchemy.dialects.postgresql, urllib.request"
`;

/** As in the official image, a new volume needs a password, and only local clients can connect without it. */
const postgresEntrypoint = `
  [ $# = 0 ] || exec "$@"
  mkdir -p /var/run/postgresql
  chown postgres /var/run/postgresql
  if [ ! -s $PGDATA/PG_VERSION ]; then
    chown postgres $PGDATA
    $run initdb --no-locale --encoding=UTF8 --auth=trust --pwfile="$POSTGRES_PASSWORD_FILE"
    echo "host all all all scram-sha-256" >>$PGDATA/pg_hba.conf
  fi
  exec $run postgres -h '*'`;

/** Builds the archives, and returns a shell script that creates both images from them in a Docker Engine. */
export async function prepareShopImages(): Promise<string> {
  await downloadModules();
  writeFileSync(`${moduleDirectory}/Dockerfile`, pythonDockerfile);
  const database = databases.find(({ name }) => name === "postgres");
  if (database === undefined) throw new Error("the drills have no PostgreSQL image");
  const postgres = await buildDrillImage({ ...database, name: "shop-postgres", entrypoint: postgresEntrypoint });
  const python = await buildDrillImage({
    ...clientImage,
    name: "shop-python",
    user: "nobody",
    entrypoint: 'exec "$@"',
  });
  return `set -e
docker load --quiet --input ${postgres.path}
docker tag ${postgres.name} postgres:17
docker load --quiet --input ${python.path}
docker build --quiet --tag python:3.13-slim ${moduleDirectory}`;
}

async function downloadModules(): Promise<void> {
  if (existsSync(moduleDirectory)) return;
  const scratch = `${moduleDirectory}.part`;
  rmSync(scratch, { recursive: true, force: true });
  await unpackPackages(
    modules.map((name) => `python3-${name}`),
    scratch,
  );
  const unpacked = `${scratch}/usr/lib/python3/dist-packages`;
  // PyPI's psycopg2-binary is a prebuilt psycopg2, and so is Debian's package.
  for (const metadata of globSync(`${unpacked}/psycopg2-*-info`)) {
    const copy = metadata.replace("/psycopg2-", "/psycopg2_binary-");
    cpSync(metadata, copy, { recursive: true });
    await run(["sed", "-i", "s/^Name: psycopg2$/&-binary/", ...globSync(`${copy}/{PKG-INFO,METADATA}`)]);
  }
  renameSync(unpacked, moduleDirectory);
  rmSync(scratch, { recursive: true });
}
