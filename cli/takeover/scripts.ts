/* The shell scripts that run as root on hosts. All values arrive as arguments or on standard input. */

const docker = "docker --host unix:///var/run/docker.sock";
const stateDirectory = "/var/lib/skein-takeover";

export const statePath = `${stateDirectory}/state.json`;
export const archivePath = `${stateDirectory}/swarm.tar.gz`;

/**
 * Argument: SOCKET. Reads an HTTP request from standard input, sends it to the socket, and prints the response. The
 * request passes through a FIFO that stays open, because the engine cancels a request if the client half-closes the
 * connection.
 */
const request = `
directory=$(mktemp -d)
mkfifo "$directory/request"
exec 3<>"$directory/request" 4<&0
rm -r "$directory"
cat <&4 >&3 2>/dev/null &
timeout 120 docker --host "unix://$1" system dial-stdio <&3`;

const readState = `[ ! -e ${statePath} ] || cat ${statePath}`;

/**
 * Argument: SHA256. Replaces the state file only if the input matches the checksum, because a lost connection truncates
 * the input.
 */
const writeState = `
umask 077
mkdir -p ${stateDirectory}
part=$(mktemp ${statePath}.XXXXXX)
trap 'rm -f "$part"' EXIT
cat >"$part"
echo "$1  $part" | sha256sum --check --status
sync "$part"
mv "$part" ${statePath}
sync ${stateDirectory}`;

/** Argument: NAME. Creates an empty image. Prints the image's ID, and the host directories that contain binaries. */
const createEmptyImage = `
${docker} image inspect --format '{{.Id}}' "$1" 2>/dev/null | grep . || head -c 1024 /dev/zero | ${docker} import - "$1"
for directory in /bin /lib /lib64 /usr; do [ ! -d $directory ] || echo $directory; done`;

/** Argument: NAME. */
const removeImage = `${docker} image rm --force "$1" >/dev/null 2>&1 || :`;

/** Arguments: CONTAINER FILE… Prints each secret as one line of base64. */
const readSecrets = `
container=$1
shift
${docker} exec "$container" /bin/sh -ec 'for file; do /usr/bin/base64 -w0 "/run/secrets/$file"; echo; done' sh "$@"`;

/**
 * Argument: the engine's data directory. Archives Swarm's state. Exit code 1 from tar is expected, because Raft appends
 * to its log during the copy.
 */
const archiveSwarm = `
umask 077
mkdir -p ${stateDirectory}
tar --create --gzip --directory="$1" --file=${archivePath}.part swarm || [ $? = 1 ]
sync ${archivePath}.part
mv ${archivePath}.part ${archivePath}`;

/** Prints "closed" if no socket listens on Swarm's gossip port, 7946/tcp. */
const checkGossipPort = `grep -qs ':1F0A [0:]* 0A ' /proc/net/tcp /proc/net/tcp6 || echo closed`;

export const scripts = {
  request,
  readState,
  writeState,
  createEmptyImage,
  removeImage,
  readSecrets,
  archiveSwarm,
  checkGossipPort,
} as const;
