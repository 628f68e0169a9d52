import type { DrillImage } from "./images.ts";

/*
 * The databases of the drills. Their paths, volumes, users and stop signals are those of the official images, and
 * their backup settings are those of the backup guide.
 */

export interface Database extends DrillImage {
  readonly mounts: readonly string[];
  readonly healthCheck: string;
  readonly url: string;
  readonly backup: Readonly<Record<string, string>>;
}

const python = ["/usr/bin/python3", "/usr/lib/python3.*/**"];
const drivers = "bson,psycopg2,pymongo,pymysql,redis,sqlalchemy,urllib3,async_timeout,deprecated,packaging,wrapt";

export const clientImage: DrillImage = {
  name: "client",
  files: [...python, `/usr/lib/python3/dist-packages/{{${drivers}}/**,six.py,typing_extensions.py}`],
  user: "app",
  entrypoint: 'exec $run python3 /client.py "$@"',
  volumes: [],
};

export const databases: readonly Database[] = [
  {
    name: "postgres",
    files: [
      "/usr/lib/postgresql/*/bin/{postgres,initdb,psql,pg_dump,pg_isready}",
      "/usr/lib/postgresql/*/lib/{plpgsql,dict_snowball}.so",
      "/usr/share/postgresql/**",
      "/usr/share/zoneinfo/UTC",
    ],
    user: "postgres",
    environment: ["PGDATA=/var/lib/postgresql/data"],
    entrypoint: `
      mkdir -p /var/run/postgresql
      chown postgres /var/run/postgresql
      if [ ! -s $PGDATA/PG_VERSION ]; then
        chown postgres $PGDATA
        $run initdb --no-locale --encoding=UTF8 --auth=trust --no-sync
        echo "host all all all trust" >>$PGDATA/pg_hba.conf
      fi
      exec $run postgres -h '*'`,
    volumes: ["/var/lib/postgresql/data"],
    stopSignal: "SIGINT",
    mounts: ["data:/var/lib/postgresql/data", "socket:/var/run/postgresql"],
    healthCheck: "pg_isready -h 127.0.0.1",
    url: "postgresql://postgres@db/postgres",
    backup: {
      command: "pg_dump -U postgres postgres",
      "restore-command": "psql -U postgres -q -v ON_ERROR_STOP=1 postgres",
      "verify-command": "psql -U postgres -Atc 'select count(*) > 0 from orders' | grep t",
    },
  },
  {
    name: "mariadb",
    files: [
      "/usr/sbin/mariadbd",
      "/usr/bin/{mariadb,mariadb-dump,mariadb-install-db,my_print_defaults}",
      "/usr/share/{mysql,mariadb}/{*.sql,english/*,charsets/*}",
    ],
    user: "mysql",
    environment: ["MARIADB_ROOT_PASSWORD=example"],
    entrypoint: `
      mkdir -p /run/mysqld
      chown mysql /run/mysqld
      set -- --datadir=/var/lib/mysql --skip-name-resolve
      if [ ! -d /var/lib/mysql/mysql ]; then
        chown mysql /var/lib/mysql
        $run sh /usr/bin/mariadb-install-db --force --basedir=/usr --skip-test-db "$@"
        echo "create database shop;
          create user shop;
          grant all on shop.* to shop;
          alter user root@localhost identified by '$MARIADB_ROOT_PASSWORD';" >/tmp/init.sql
        set -- "$@" --init-file=/tmp/init.sql
      fi
      exec $run mariadbd --pid-file=/run/mysqld/mysqld.pid "$@"`,
    volumes: ["/var/lib/mysql"],
    mounts: ["data:/var/lib/mysql"],
    healthCheck: "mariadb -h 127.0.0.1 -u shop -e 'select 1'",
    url: "mysql+pymysql://shop@db/shop",
    backup: {
      command: 'mariadb-dump -p"$$MARIADB_ROOT_PASSWORD" --single-transaction -R -E -B shop',
      "restore-command": 'mariadb -p"$$MARIADB_ROOT_PASSWORD"',
      "verify-command": "mariadb -u shop -Ne 'select count(*) > 0 from shop.orders' | grep 1",
    },
  },
  {
    name: "mongodb",
    files: [],
    hasMongodb: true,
    user: "mongodb",
    environment: ["HOME=/data/db"],
    entrypoint: `
      chown mongodb /data/db /data/configdb
      exec $run mongod --bind_ip_all`,
    volumes: ["/data/db", "/data/configdb"],
    mounts: ["data:/data/db"],
    healthCheck: "mongoexport --quiet -d admin -c system.version",
    // By default, MongoDB acknowledges a write before it is in the journal.
    url: "mongodb://db/?journal=true",
    backup: {
      command: "mongodump --archive",
      "restore-command": "mongorestore --archive --drop",
      "verify-command": "mongoexport --quiet -d shop -c orders --limit 1 | grep _id",
    },
  },
  {
    name: "redis",
    files: ["/usr/bin/redis-{server,cli}"],
    user: "redis",
    entrypoint: `
      cd /data
      chown redis .
      exec $run redis-server --appendonly yes --appendfsync always --protected-mode no`,
    volumes: ["/data"],
    mounts: ["data:/data"],
    healthCheck: "redis-cli ping | grep PONG",
    url: "redis://db",
    backup: { "verify-command": "redis-cli exists orders | grep 1" },
  },
  {
    name: "sqlite",
    files: [...python, "/usr/bin/sqlite3"],
    user: "app",
    entrypoint: `
      chown app /data
      exec $run python3 /sqlite-app.py`,
    volumes: ["/data"],
    mounts: ["data:/data", "spool:/spool"],
    healthCheck: "wget -q -O /dev/null http://127.0.0.1:8080",
    url: "http://db:8080",
    backup: {
      "verify-command": "sqlite3 /data/app.db 'select * from pragma_integrity_check, orders limit 1' | grep ^ok",
    },
  },
];

/** A drill of a database whose data is on one kind of mount. Its name is the name of its stack. */
export interface DrillCase extends Database {
  readonly image: string;
}

/** Each lab host has its own /opt, which is on another file system than its volumes. */
export const hostPath = "/opt/drill-data";

export const drillCases: readonly DrillCase[] = databases.flatMap((database) => {
  const plain = { ...database, image: `drill-${database.name}` };
  const onHostPath = { ...plain, name: "path", mounts: [`${hostPath}:/var/lib/postgresql/data`] };
  const anonymous = { ...plain, name: "anonymous", mounts: [] };
  return [plain, ...(database.name === "postgres" ? [onHostPath] : database.name === "mariadb" ? [anonymous] : [])];
});
