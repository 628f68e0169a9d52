/*
 * The shell scripts of the label `skein.backup.dump`. They take their credentials from the variables of the official
 * images. Those images initialize an empty volume with a temporary server, and run the user's init scripts on it. A
 * restore therefore waits for the final server, and then removes what the init scripts have created.
 */

export interface DumpPreset {
  /** Exports the credentials, and waits for the final server. It precedes each other command, also the user's. */
  readonly prelude: string;
  readonly dump: string;
  readonly restore: string;
}

const helpers = String.raw`
fail() { echo "$1" >&2; exit 1; }
get_setting() {
  for name; do
    eval "value=\$$name file=\$$name"_FILE
    if [ -n "$value" ]; then printf %s "$value"; return; fi
    if [ -n "$file" ]; then cat "$file"; return; fi
  done
}
wait_for_server() {
  command -v "$1" >/dev/null || fail "the image has no $1: correct skein.backup.dump, or use skein.backup.command"
  deadline=$(($(date +%s) + 600))
  until problem=$(is_ready 2>&1 </dev/null); do
    [ "$(date +%s)" -lt $deadline ] || fail "the database is not ready after 10 minutes: $problem"
    sleep 1
  done
}`;

/** Another command's dump may name no database, and would be loaded into the wrong one. */
function requireHeader(header: string): string {
  return `IFS= read -r line && [ "$line" = "${header}" ] ||
  fail "this dump was made by another command: to load it, set skein.backup.restore-command"`;
}

const postgresHeader = "-- Skein dump of PostgreSQL";

const postgres: DumpPreset = {
  prelude: `${helpers}
unset PGHOST PGHOSTADDR
PGUSER=$(get_setting POSTGRES_USER) && PGDATABASE=$(get_setting POSTGRES_DB) || exit
PGPASSWORD=$(get_setting POSTGRES_PASSWORD PGPASSWORD) || exit
[ -n "$PGUSER" ] || PGUSER=postgres
[ -n "$PGDATABASE" ] || PGDATABASE=$PGUSER
export PGUSER PGDATABASE PGPASSWORD
sql() { psql -X -q -A -t -w -v ON_ERROR_STOP=1 "$@"; }
is_ready() { addresses=$(sql -d template1 -c 'show listen_addresses') && [ -n "$addresses" ]; }
wait_for_server psql`,
  dump: `echo "${postgresHeader}" && pg_dumpall -w`,
  // The two lines that create the superuser are skipped. That user exists already, and must keep the current password:
  // the backup may be older than a rotation, or have an MD5 hash that a newer server rejects.
  restore: String.raw`set -e
${requireHeader(postgresHeader)}
sql -d template1 >/dev/null <<'END'
select format('alter database %I is_template false', datname), format('drop database %I %s', datname,
  case when current_setting('server_version_num')::int >= 130000 then '(force)' end)
  from pg_database where datname not in ('template0', 'template1') \gexec
create database postgres template template0;
\connect postgres
alter database template1 is_template false;
drop database template1;
create database template1 template template0 is_template true;
select format('drop role %I', rolname) from pg_roles where rolname <> current_user and rolname !~ '^pg_' \gexec
END
creation=$(sql -d postgres -c "select format('CREATE ROLE %I;', current_user)" </dev/null)
{
  while IFS= read -r line; do
    if [ "$line" = "$creation" ]; then read -r attributes; break; fi
    printf '%s\n' "$line"
    case $line in '\connect '*) break; esac
  done
  cat
} | sql -d postgres >/dev/null`,
};

const mysqlHeader = "-- Skein dump of MySQL or MariaDB";

/** MariaDB's image also accepts MySQL's variables, and its older versions have only MySQL's program names. */
const mysql: DumpPreset = {
  prelude: `${helpers}
user=root
MYSQL_PWD=$(get_setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD) || exit
if [ -n "$MARIADB_RANDOM_ROOT_PASSWORD$MYSQL_RANDOM_ROOT_PASSWORD$(get_setting MARIADB_ROOT_PASSWORD_HASH)" ]; then
  user=$(get_setting MARIADB_USER MYSQL_USER) && MYSQL_PWD=$(get_setting MARIADB_PASSWORD MYSQL_PASSWORD) || exit
  [ -n "$user" ] || fail "no password is known: set MYSQL_ROOT_PASSWORD, or MYSQL_USER and MYSQL_PASSWORD"
fi
export MYSQL_PWD
client=$(command -v mariadb || echo mysql)
connect() { program=$1; shift; "$program" -h localhost --protocol=socket -u "$user" --default-character-set=utf8mb4 "$@"; }
sql() { connect "$client" -N -B -r -e "$1" </dev/null; }
is_ready() { skips=$(sql 'select @@skip_networking') && [ "$skips" = 0 ]; }
user_databases="from information_schema.schemata where schema_name not like '#mysql50#%'
  and schema_name not in ('mysql', 'sys', 'information_schema', 'performance_schema')"
wait_for_server "$client"`,
  // The system tables differ between versions, so the accounts are dumped as statements. The image manages its own accounts.
  dump: String.raw`set -e
databases=$(sql "select schema_name $user_databases")
version=$(sql 'select version()')
data=$(sql 'select @@datadir')
count=0
for directory in "$data"/*/; do
  case $(basename "$directory") in mysql|sys|performance_schema|lost+found|'#'*|'*') ;; *) count=$((count + 1)); esac
done
set -f
IFS='
'
set -- $databases
[ "$user" = root ] || [ $# -ge $count ] ||
  fail "user $user can read only $# of the $count databases: set MYSQL_ROOT_PASSWORD, or back up the files instead of a dump"
echo "${mysqlHeader}"
if [ "$user" = root ]; then
  accounts="from mysql.user where user not in ('', 'root', 'PUBLIC', 'healthcheck', 'mysql', 'mariadb.sys') and user not like 'mysql.%'"
  case $version in
    *MariaDB*) roles=$(sql "select quote(user) $accounts and is_role = 'Y'"); accounts="$accounts and is_role = 'N'"; hex= ;;
    *) roles=; accounts="$accounts order by account_locked desc"; hex='/*!80017 set print_identified_with_as_hex = on */;' ;;
  esac
  users=$(sql "select concat(quote(user), '@', quote(host)) $accounts")
  for role in $roles; do printf '%s\n' "-- account: CREATE ROLE IF NOT EXISTS $role;"; done
  for account in $users; do
    creation=$(sql "$hex show create user $account")
    printf '%s\n' "-- account: DROP USER IF EXISTS $account; $creation;"
  done
  for account in $roles $users; do
    grants=$(sql "show grants for $account")
    for grant in $grants; do printf '%s\n' "-- account: $grant;"; done
  done
fi
echo
[ $# -gt 0 ] || exit 0
set -- --single-transaction --routines --events --hex-blob --no-tablespaces --max-allowed-packet=1G --databases -- "$@"
case $version in *MariaDB*) ;; *) set -- --set-gtid-purged=OFF "$@"; esac
connect "$(command -v mariadb-dump || echo mysqldump)" "$@"`,
  // A grant outlives its table and then cannot be repeated. Its error becomes a warning of the restore. The
  // application's account gets its current password.
  restore: String.raw`set -e
${requireHeader(mysqlHeader)}
accounts=$(while IFS= read -r line && [ -n "$line" ]; do printf '%s\n' "$line"; done | cut -c 13-)
drops=$(sql "select concat('drop database ', char(96), replace(schema_name, char(96), repeat(char(96), 2)), char(96), ';') $user_databases")
[ -z "$drops" ] || sql "set foreign_key_checks = 0; $drops"
connect "$client" --max-allowed-packet=1G --binary-mode --comments
printf '%s\n' "$accounts" | connect "$client" --force || :
quote() { printf "'%s'" "$(get_setting "$@" | sed 's/\\/&&/g' | sed "s/'/&&/g")"; }
[ "$user" != root ] || [ -z "$(get_setting MARIADB_PASSWORD MYSQL_PASSWORD)" ] ||
  printf 'alter user if exists %s identified by %s;' "$(quote MARIADB_USER MYSQL_USER)" "$(quote MARIADB_PASSWORD MYSQL_PASSWORD)" |
  connect "$client"`,
};

/** The temporary server has a PID file. It may start or stop between two steps of the check. */
const mongo: DumpPreset = {
  prelude: `${helpers}
user=$(get_setting MONGO_INITDB_ROOT_USERNAME) && password=$(get_setting MONGO_INITDB_ROOT_PASSWORD) || exit
connect() {
  [ -n "$user" ] || { "$@"; return; }
  "$@" --username "$user" --authenticationDatabase admin --config /dev/fd/3 3<<END
password: '$(printf %s "$password" | sed "s/'/''/g")'
END
}
responds() { connect mongoexport -d admin -c system.version >/dev/null; }
is_ready() { responds && [ ! -e "\${TMPDIR:-/tmp}/docker-entrypoint-temp-mongod.pid" ] && responds; }
wait_for_server mongoexport`,
  dump: "connect mongodump --archive",
  // --drop would also replace the connected user, and so end the session before the indexes are built. A second process
  // therefore adds the missing users and roles.
  restore: `set -e
pipe=$(mktemp -d)/accounts
mkfifo "$pipe"
connect mongorestore --archive --nsInclude 'admin.system.*' <"$pipe" &
tee "$pipe" | connect mongorestore --archive --drop --stopOnError --nsExclude 'admin.system.*'
wait $!`,
};

export const dumpPresets: ReadonlyMap<string, DumpPreset> = new Map(
  Object.entries({ postgres, mysql, mariadb: mysql, mongo }),
);
