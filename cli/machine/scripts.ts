/*
 * The shell scripts that run as root on hosts. The scripts are constants, and receive all values as arguments or on
 * standard input. They must also work with older Skein packages.
 */

/**
 * The directory that stores the packages of the installed build and the previous build, each named BUILD.deb. Each
 * package's checksum is in BUILD.sha256. The file `previous` contains the ID of the
 * previous build.
 */
const store = "/var/lib/skein-machine";
/** See node/state/kept-state.ts. */
const raft = "/var/lib/skein/raft";
const unit = "skein-machine.service";

/**
 * The control files that are hashed together to form a build ID. Different builds of the same version have different
 * IDs.
 */
export const buildFiles = ["md5sums", "preinst", "postinst", "prerm", "postrm"] as const;

const functions = `
is_installed() { [ "$(dpkg-query --show --showformat='\${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
installed_build() {
  is_installed skein || return 0
  for name in ${buildFiles.join(" ")}; do dpkg-query --control-show skein $name 2>/dev/null || :; done | sha256sum | cut -c-64
}
is_stored() {
  [ -e "${store}/$1.deb" ] || return 1
  [ "$(sha256sum <"${store}/$1.deb")" = "$(cat "${store}/$1.sha256" 2>/dev/null)" ]
}
store_package() {
  sha256sum <"$2" >"${store}/$1.sha256"
  sync "$2" "${store}/$1.sha256"
  mv "$2" "${store}/$1.deb"
}
is_busy() { systemctl is-active ${unit} 2>/dev/null | grep -qx -e active -e activating -e deactivating; }
`;

/** Prints KEY=VALUE lines, and changes nothing. */
const inspect = `${functions}
set +e
has() { command -v "$1" >/dev/null; }
# The files of a package that is still being installed are not foreign.
is_foreign() { has "$1" && ! is_busy && ! dpkg-query --search "*/$1" | grep -q -e ^skein: -e ^docker.io: -e ^docker-ce:; }
echo "hostname=$(uname -n)"
echo "system=$(uname -s)"
echo "kernel=$(uname -r)"
echo "bootId=$(cat /proc/sys/kernel/random/boot_id)"
echo "user=\${SUDO_USER:-root}"
has apt-get && echo "architecture=$(dpkg --print-architecture)"
[ -d /run/systemd/system ] && echo systemd=yes
echo "freeKb=$(df -Pk /var/lib /usr | awk 'NR > 1 { print $4 }' | sort -n | head -n 1)"
ip -o address show scope global up | awk '!/ (temporary|deprecated|tentative) / { print "address=" $2, $4 }'
ss -Hltun | awk '{ sub(/.*:/, "", $5); print "port=" $5 "/" $1 }'
{ [ -d /sys/module/wireguard ] || modinfo wireguard >/dev/null 2>&1; } && echo wireguard=yes
ufw status 2>/dev/null | grep -q '^Status: active' && echo firewall=ufw
systemctl is-active --quiet firewalld && echo firewall=firewalld
if is_installed docker.io || is_installed docker-ce; then
  echo "engine=$(dockerd --version | awk '{ print $3 }' | tr -d ,)"
  systemctl is-active --quiet docker && echo "swarm=$(timeout 20 docker --host unix:///var/run/docker.sock info \\
    --format '{{.Swarm.LocalNodeState}}' 2>/dev/null)"
  [ -e /var/lib/docker/swarm/docker-state.json ] && echo swarmFiles=yes
elif is_foreign dockerd || [ -e /snap/bin/docker ]; then
  echo foreignEngine=yes
fi
echo "build=$(installed_build)"
is_installed skein && echo "version=$(dpkg-query --show --showformat='\${Version}' skein)"
! is_installed skein && is_foreign skeind && echo foreignSkein=yes
is_busy && echo busy=yes
echo "nodeId=$(grep -so '"nodeId": *"[a-z0-9]*"' /var/lib/skein/identity.json | head -n 1 | cut -d '"' -f 4)"
previous=$(cat ${store}/previous 2>/dev/null)
is_stored "$previous" && echo "previous=$previous" && echo "previousVersion=$(dpkg-deb --field "${store}/$previous.deb" Version)"
echo "stateFormat=$(cat ${raft}/format 2>/dev/null)"
echo "rollbackStep=$(cat ${raft}/rollback 2>/dev/null)"
[ -d ${raft}/before-upgrade ] && echo keptState=yes
echo "rollbackManagers=$(cat ${store}/rollback-managers 2>/dev/null)"
echo "time=$(date +%s)"`;

/** Arguments: ADDRESS PORT… Prints "ADDRESS PORT open|refused|blocked SOURCE" for each TCP connection attempt. */
const probe = `
while [ $# -gt 0 ]; do
  (
    from=$(ip -o route get "$1" 2>/dev/null | sed -n 's/.* src \\([^ ]*\\).*/\\1/p')
    if output=$(timeout 4 bash --norc -c 'exec 3<>"/dev/tcp/$1/$2"' bash "$1" "$2" 2>&1); then result=open
    else case $output in *refused*) result=refused ;; *) result=blocked ;; esac; fi
    echo "$1 $2 $result $from"
  ) &
  shift 2
done
wait`;

const httpClient = `
const { socketPath, method, path, body, timeoutMs } = JSON.parse(require("fs").readFileSync(0, "utf8"));
const headers = body === undefined ? {} : { "content-type": "application/json" };
const fail = (error) => { console.error("no response from " + socketPath + ": " + error.message); process.exit(1); };
setTimeout(() => fail(new Error("timeout")), timeoutMs).unref();
require("http").request({ socketPath, method, path, headers, agent: false }, (response) => {
  process.stdout.write(response.statusCode + "\\n");
  response.on("error", fail).pipe(process.stdout);
}).on("error", fail).end(body);`;

/**
 * Sends an HTTP request with the Node.js binary that is bundled with Skein. The request's parameters are read from
 * standard input. Prints the response's status and body.
 */
const request = `exec /usr/lib/skein/node_modules/node-linux-*/bin/node -e '${httpClient}'`;

/** Arguments: BUILD SHA256. The name of a stored file does not prove that it is the package that the CLI verified. */
const hasPackage = `${functions}
if is_stored "$1" && echo "$2  ${store}/$1.deb" | sha256sum --check --status; then echo yes; fi`;

/**
 * Arguments: BUILD SHA256. Stores an uploaded package. The file is renamed to its final name only after the upload is
 * complete.
 */
const upload = `${functions}
mkdir -p ${store}
part=$(mktemp ${store}/upload.XXXXXX)
trap 'rm -f "$part"' EXIT
cat >"$part"
echo "$2  $part" | sha256sum --check --status || { echo "the uploaded package has the wrong checksum" >&2; exit 1; }
chmod go+r ${store} "$part"
store_package "$1" "$part"`;

const waitForJob = `${functions}
while is_busy; do sleep 0.2; done`;

/**
 * Arguments: ID ARGUMENT… Reads a script from standard input, and runs it as a transient systemd unit. The unit keeps
 * running if the SSH connection is lost. A second call with the same ID returns the result without running the script
 * again.
 */
const runJob = `
umask 077
mkdir -p /run/skein-machine
job=/run/skein-machine/$1
shift
script=$(cat)
exec 9>/run/skein-machine/lock
flock 9
${waitForJob}
if [ ! -e "$job.log" ]; then
  printf 'exec >%s.log 2>&1\\n(\\nset -eu\\n%s\\n)\\necho $? >%s.status\\n' "$job" "$script" "$job" >"$job.sh"
  systemd-run --quiet --collect --unit=${unit} --description="skein machine" --setenv=LC_ALL=C /bin/sh "$job.sh" "$@"
  while is_busy; do sleep 0.2; done
fi
if [ "$(cat "$job.status" 2>/dev/null)" = 0 ]; then exec cat "$job.log"; fi
{ grep '^E: ' "$job.log" || cat "$job.log"; } | tail -n 2 >&2
echo "see $job.log on the host" >&2
exit 1`;

const aptFunctions = `${functions}
# needrestart would restart Docker Engine, and with it the containers.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
# On a new server, cloud-init and unattended upgrades hold the locks. apt itself waits for only one of the locks.
retry_locked() {
  for attempt in $(seq 120); do
    if output=$("$@" 2>&1); then echo "$output"; return 0; fi
    echo "$output" | grep -q -e 'Could not get lock' -e 'locked by another process' || break
    sleep 5
  done
  echo "$output"
  return 1
}
apt_install() {
  retry_locked dpkg --configure --pending || :
  set -- apt-get install --yes --no-remove --allow-downgrades --reinstall -o Dpkg::Options::=--force-confold "$@"
  # A new server has no package lists, or outdated ones.
  retry_locked "$@" || { retry_locked apt-get update && retry_locked "$@"; }
}
`;

/**
 * A script for `runJob`. Arguments: BUILD|- PACKAGE… Installs the build and the packages if they are missing. Docker
 * Engine is installed as a dependency of the Skein package.
 */
const install = `${aptFunctions}
build=$1
shift
missing=
for name; do is_installed "$name" || missing="$missing $name"; done
[ "$build" = - ] || [ "$(installed_build)" = "$build" ] || missing="$missing ${store}/$build.deb"
[ -z "$missing" ] || apt_install $missing
[ "$build" = - ] || [ "$(installed_build)" = "$build" ] || { echo "E: apt did not install the uploaded package"; exit 1; }`;

/** Starts the daemons of a host that is about to join a cluster. */
const startDaemons = `
for name in skeind.socket skeind.service docker.service; do
  systemctl is-enabled --quiet $name || systemctl enable --quiet $name
done
systemctl start skeind.socket skeind.service docker.service`;

/**
 * A script for `runJob`. Argument: BUILD. Downloads the dependencies of the new build. Also saves the currently
 * installed build as a package, so that it can be restored by a rollback. If the current build was installed manually,
 * or its stored package is damaged, the package is recreated from the installed files.
 */
const prepareUpgrade = `${aptFunctions}
apt_install --download-only "${store}/$1.deb"
build=$(installed_build)
[ -n "$build" ] || exit 0
! is_stored "$build" || exit 0
tree=${store}/repack
rm -rf $tree $tree.part
mkdir -p $tree/DEBIAN
# AppArmor's profile for tar does not let it open the root directory, which --directory=/ would do.
cd /
dpkg-query --listfiles skein | sed -n 's,^/usr,usr,p' |
  tar --create --no-recursion --ignore-failed-read --files-from=- | tar --extract --directory=$tree
dpkg-query --status skein | grep -v -e ^Status: -e ^Config-Version: >$tree/DEBIAN/control
for name in $(dpkg-query --control-list skein); do cp -p "$(dpkg-query --control-path skein "$name")" "$tree/DEBIAN/$name"; done
dpkg-deb -Znone --build $tree $tree.part
rebuilt=$(for name in ${buildFiles.join(" ")}; do dpkg-deb --info $tree.part $name 2>/dev/null || :; done | sha256sum | cut -c-64)
[ "$rebuilt" = "$build" ] || { echo "E: failed to rebuild the installed package for a rollback"; exit 1; }
store_package "$build" $tree.part
rm -rf $tree`;

/** Argument: the new BUILD. Records the installed build as the rollback target, and deletes older packages. */
const recordPrevious = `${functions}
rm -f ${store}/rollback-managers
build=$(installed_build)
[ -n "$build" ] && [ "$build" != "$1" ] || exit 0
cd ${store}
echo "$build" >previous.part
sync previous.part
mv previous.part previous
for file in *.deb *.sha256 upload.*; do
  case $file in "$build".* | "$1".*) ;; *) rm -f "$file" ;; esac
done`;

/** Arguments: the SSH addresses of the managers that a rollback is about to stop. */
const recordRollback = `
mkdir -p ${store}
printf '%s\\n' "$*" >${store}/rollback-managers
sync ${store}/rollback-managers`;

/** A script for `runJob`. Argument: restore|rejoin. */
const stopForRollback = `
/usr/lib/skein/bin/start-standby-dns || :
systemctl stop skeind.socket skeind.service
echo "$1" >${raft}/rollback
sync ${raft}/rollback`;

/**
 * A script for `runJob`. Argument: BUILD. Moves the current state aside, takes the step that `stopForRollback` has
 * recorded, and installs the build, which starts skeind.
 */
const rollBackManager = `
step=$(cat ${raft}/rollback)
rm -rf ${raft}.old
mv ${raft} ${raft}.old
[ "$step" = rejoin ] || mv ${raft}.old/before-upgrade ${raft}
sync ${raft}.old ${raft}.old/..
${install}
systemctl start skeind.socket skeind.service`;

/** Argument: RECIPIENT. Prints a backup of the cluster state in base64. */
const backUp = `
file=$(mktemp)
trap 'rm -f "$file"' EXIT
skein --host unix:///run/skein/skein.sock swarm backup --recipient "$1" - >"$file"
base64 "$file"`;

/** Argument: BOOT_ID. The delay lets this script exit before the reboot closes its connection. */
const reboot = `
[ "$(cat /proc/sys/kernel/random/boot_id)" = "$1" ] || exit 0
systemd-run --quiet --collect /bin/sh -c 'sleep 1; systemctl reboot'`;

/**
 * The start of a script for `runJob`, to which the user's command is appended. Argument: BOOT_ID. A command that reboots
 * the host must not run again after the reconnect.
 */
const beforeUserCommand = `
[ "$(cat /proc/sys/kernel/random/boot_id)" = "$1" ] || exit 0
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 HOME=/root
umask 022
exec sh -ec `;

const readBootId = "cat /proc/sys/kernel/random/boot_id";

/** Argument: USER. Adds the user to the docker group, which owns the API socket. */
const joinDockerGroup = `id -nG -- "$1" | tr ' ' '\\n' | grep -qx docker || usermod --append --groups docker -- "$1"`;

export const scripts = {
  inspect,
  probe,
  request,
  hasPackage,
  upload,
  waitForJob,
  runJob,
  install,
  startDaemons,
  prepareUpgrade,
  recordPrevious,
  recordRollback,
  stopForRollback,
  rollBackManager,
  backUp,
  reboot,
  beforeUserCommand,
  readBootId,
  joinDockerGroup,
} as const;
