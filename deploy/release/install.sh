#!/bin/sh
# Installs or upgrades the skein CLI. With --server, installs the server package instead.
#
# `npm run release` fills in the three values below. Every download must match its checksum in this script, and the
# signed SHA256SUMS file of the release lists the checksum of this script.
set -eu

version='@VERSION@'
default_url='@URL@'
checksums='@CHECKSUMS@'

usage() {
  cat <<END
Usage: curl -fsSL "\$SKEIN_RELEASE_URL/install.sh" | sh -s -- [OPTIONS]

Installs or upgrades the skein CLI $version.

  --prefix DIRECTORY   Install into DIRECTORY/bin and DIRECTORY/lib (default ~/.local, or /usr/local for root)
  --server             Install the server package with apt or dnf, and start skeind. Needs root.
END
}

fail() {
  printf 'install.sh: %s\n' "$1" >&2
  exit 1
}

has() { command -v "$1" >/dev/null 2>&1; }

# Downloads the file $1 of this release into $work, and verifies it.
download() {
  url=${SKEIN_RELEASE_URL:-$default_url}
  [ -n "$url" ] || fail "this release has no URL. Export SKEIN_RELEASE_URL, and run the script again"
  url=${url%/}
  # GitHub serves the newest install.sh and the versions under different paths.
  case $url in */latest/download) url=${url%/latest/download}/download ;; esac
  echo "Downloading $1"
  if has curl; then
    curl -fsSL --connect-timeout 60 --speed-limit 1 --speed-time 60 -o "$work/$1" "$url/v$version/$1"
  elif has wget; then
    wget -q -T 60 -O "$work/$1" "$url/v$version/$1"
  else
    fail "failed to download $1: install curl or wget"
  fi || fail "failed to download $1. Check SKEIN_RELEASE_URL, the network and the free disk space in ${work%/*}. Nothing was installed"
  if has sha256sum; then
    actual=$(sha256sum <"$work/$1")
  elif has shasum; then
    actual=$(shasum -a 256 <"$work/$1")
  else
    fail "failed to verify $1: install sha256sum or shasum"
  fi
  case $checksums in
    *"${actual%% *}  $1"*) ;;
    *) fail "$1 does not match its checksum. Nothing was installed" ;;
  esac
}

detect_platform() {
  system=$(uname -s)
  machine=$(uname -m)
  # Under Rosetta, uname reports x86_64 on an Apple CPU.
  if [ "$system" = Darwin ] && [ "$(sysctl -n hw.optional.arm64 2>/dev/null)" = 1 ]; then machine=arm64; fi
  case $system-$machine in
    Linux-x86_64) platform=linux-amd64 ;;
    Linux-aarch64 | Linux-arm64) platform=linux-arm64 ;;
    Darwin-arm64) platform=darwin-arm64 ;;
    *) platform= ;;
  esac
}

install_cli() {
  npm_hint="Install Node.js 24 and the release's skein-cli-$version.tgz with npm instead"
  [ -n "$platform" ] || fail "there is no CLI archive for $system on $machine. $npm_hint"
  if [ -z "$prefix" ]; then
    if [ "$(id -u)" = 0 ]; then prefix=/usr/local; else prefix=${HOME:?}/.local; fi
  fi
  # The user's shell does not expand the tilde in --prefix=~/DIRECTORY.
  case $prefix in /*) ;; \~ | \~/*) prefix=${HOME:?}${prefix#?} ;; *) prefix=$PWD/$prefix ;; esac
  store=$prefix/lib/skein-cli
  link=$prefix/bin/skein
  previous=$(readlink "$link" 2>/dev/null) || previous=
  case $previous in
    */lib/skein-cli/*/skein-cli/bin/skein) ;;
    *) if [ -e "$link" ]; then fail "$link was not installed by this script. Remove it, or use --prefix"; fi ;;
  esac
  mkdir -p "$store" "$prefix/bin" || fail "failed to create $store. Use --prefix with a directory that you can write to"

  work=$(mktemp -d "$store/$version.XXXXXX")
  archive=skein-cli_${version}_$platform.tar.gz
  download "$archive"
  tar -xzf "$work/$archive" -C "$work" || fail "failed to unpack $archive. Check the free disk space in $prefix"
  rm "$work/$archive"
  chmod 755 "$work"
  "$work/skein-cli/bin/skein" --version >/dev/null ||
    fail "the bundled Node.js cannot run on this system. On Linux, it needs glibc 2.28 or later, and a --prefix that is not mounted with noexec. On macOS, it needs version 13.5 or later. $npm_hint"

  # The link changes last and atomically, so an interrupted upgrade leaves a working CLI.
  installed=$work
  ln -s "$installed/skein-cli/bin/skein" "$installed/link"
  work=
  mv -f "$installed/link" "$link"
  # Keep the previous installation, because a running command loads its files on demand.
  for directory in "$store"/*; do
    case $previous in */"${directory##*/}"/skein-cli/bin/skein) continue ;; esac
    [ "$directory" = "$installed" ] || rm -rf "${directory:?}"
  done

  echo "Installed skein $version as $link"
  found=$(command -v skein) || found=
  if [ "$found" = "$link" ]; then
    ! has skeind || echo "This CLI hides the server package's CLI, and \`skein machine upgrade\` does not upgrade it. To undo that, remove $link."
    return 0
  fi
  [ -z "$found" ] || echo "Your PATH finds $found first."
  printf 'To use it, run this command, and add it to the startup file of your shell:\n\n  export PATH="%s/bin:%s"\n' "$prefix" "\$PATH"
}

# On a new server, cloud-init and unattended upgrades hold the locks. apt itself waits for only one of the locks.
retry_locked() {
  attempts=120
  until DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C "$@" >"$work/apt.log" 2>&1 </dev/null; do
    attempts=$((attempts - 1))
    if [ $attempts = 0 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$work/apt.log"; then return 1; fi
    sleep 5
  done
}

install_deb() {
  package=skein_${version}_${platform#linux-}.deb
  download "$package"
  chmod go+rX "$work" "$work/$package" # apt reads the file as an unprivileged user.
  # apt refuses to run after dpkg was interrupted. If this step fails, apt repairs or reports the problem.
  retry_locked dpkg --configure --pending || :
  set -- apt-get install --yes --no-remove --reinstall "$work/$package"
  # A new server has no package lists, or outdated ones.
  retry_locked "$@" || { retry_locked apt-get update && retry_locked "$@"; } || fail "apt failed: $(tail -n 5 "$work/apt.log")"
}

install_rpm() {
  package=skein-$version-1.$machine.rpm
  download "$package"
  dnf install --assumeyes "$work/$package" </dev/null || fail "dnf failed. Check that Docker's repository is enabled"
}

# The files of an interrupted installation can exist although the package's scripts have not run.
is_package_installed() {
  if has apt-get; then
    dpkg-query --status skein 2>/dev/null | grep -q '^Status: .* ok installed$'
  else
    rpm --query --quiet skein 2>/dev/null
  fi
}

install_server() {
  [ -z "$prefix" ] || fail "conflicting options: --server takes no --prefix"
  case $platform in linux-*) ;; *) fail "a server needs Linux on x86-64 or arm64, but this is $system on $machine" ;; esac
  [ "$(id -u)" = 0 ] || fail "--server needs root"
  if current=$(skeind --version 2>/dev/null); then
    # Upgrading one node at an arbitrary moment could cost the cluster its quorum.
    [ "$current" = "Skein version $version" ] || fail "$current is installed. Upgrade it with \`skein machine upgrade\`"
  elif is_package_installed; then
    fail "the package is installed, but \`skeind --version\` fails. Download the installed version's package, and run \`apt install --reinstall ./FILE\` or \`dnf reinstall ./FILE\`"
  fi
  if ! is_package_installed; then
    work=$(mktemp -d)
    if has apt-get; then install_deb; elif has dnf; then install_rpm; else fail "--server needs apt or dnf"; fi
  fi
  # systemd is not running while a machine image is built.
  if [ -d /run/systemd/system ]; then
    systemctl enable --quiet --now skeind.socket skeind.service docker.service ||
      fail "the package is installed, but a service failed to start. See \`journalctl --unit docker --unit skeind\`. On RHEL 10, Docker needs the package kernel-modules-extra"
    skein --host unix:///run/skein/skein.sock info >/dev/null ||
      fail "the package is installed, but skeind does not work. See \`journalctl --unit skeind\`"
  fi
  echo "Skein $version is installed"
}

main() {
  action=install_cli
  prefix=
  while [ $# -gt 0 ]; do
    case $1 in
      --server) action=install_server ;;
      --prefix=?*)
        prefix=${1#*=}
        prefix=${prefix%/}
        ;;
      --prefix)
        [ -n "${2:-}" ] || fail "--prefix needs a directory"
        prefix=${2%/}
        shift
        ;;
      -h | --help) usage && return ;;
      *) fail "unknown option $1. Use --help to list the options" ;;
    esac
    shift
  done
  work=
  trap '[ -z "$work" ] || rm -rf "${work:?}"' EXIT
  trap 'exit 1' HUP INT TERM
  detect_platform
  $action
}

# The braces make a download that was truncated anywhere in this line a syntax error.
{ main "$@"; }
