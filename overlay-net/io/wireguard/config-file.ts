import { getUnshareCommand } from "../../../base/io/unshare.ts";

/**
 * Writes stdin to a file, and runs a command with the file's path as its last argument. Ubuntu's AppArmor profile lets
 * `wg` open files only below /etc/wireguard. A tmpfs in a private mount namespace provides such a path, keeps the keys
 * off the disk, and leaves the host's own files alone. $1 is the mount point if /etc/wireguard cannot be created.
 */
const script = `directory=/etc/wireguard
mkdir -p -m 700 "$directory" 2>/dev/null || directory=$1
shift
mount -t tmpfs -o mode=700 skein "$directory"
cat >"$directory/skein.conf"
exec "$@" "$directory/skein.conf"`;

/**
 * Returns a command that adds the configuration on its stdin to a WireGuard device. The keys are not passed as
 * arguments, because arguments are visible to all users.
 */
export function getAddConfigCommand(link: string, fallbackDirectory: string): readonly string[] {
  return getUnshareCommand("--mount", "sh", "-ec", script, "sh", fallbackDirectory, "wg", "addconf", link);
}
