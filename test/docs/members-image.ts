import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { cacheDirectory } from "../../deploy/images/cache.ts";
import { findDebianMirror, formatAptSettings } from "../../deploy/setup/newer-engine.ts";
import { run } from "../../deploy/tools/command.ts";

/* Builds a substitute for the base image of deploy/examples/shop/members, because the lab has no network. */

const packages = ["patroni", "python3-etcd", "postgresql-17", "etcd-server", "etcd-client"];
const archive = `${cacheDirectory}/shop-members-13.tar`;

/**
 * The substitute already has the packages, so its `apt-get` only fails if the example asks for another one. Debian's
 * Perl wrappers and PostgreSQL's JIT compiler are left out, because they would triple the size.
 */
const script = `
work=$1; shift
root=$work/root
mkdir -p "$work/lists/partial" "$work/cache/archives/partial" "$work/parts" "$root/usr"
for name in bin sbin lib lib64; do mkdir "$root/usr/$name"; ln -s "usr/$name" "$root/$name"; done
# With an empty package database, apt downloads every dependency.
: >"$work/status"
apt="apt-get -qq --config-file $work/apt.conf -o Debug::NoLocking=1 -o Dir::State::status=$work/status"
$apt update --error-on=any
$apt install --yes --download-only --no-install-recommends busybox-static dash libc-bin "$@"
for deb in "$work"/cache/archives/*.deb; do
  case \${deb##*/} in libllvm* | libz3* | perl* | libperl* | locales*) ;; *) dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C "$root" ;; esac
done
cd "$root"
rm -rf usr/share/doc usr/share/man usr/share/locale usr/lib/postgresql/*/lib/bitcode usr/lib/postgresql/*/lib/llvmjit*
for applet in $(bin/busybox --list); do [ -e "bin/$applet" ] || ln -s busybox "bin/$applet"; done
printf 'root:x:0:0::/root:/bin/sh\\npostgres:x:999:999::/tmp:/bin/sh\\n' >etc/passwd
printf 'root:x:0:\\npostgres:x:999:\\n' >etc/group
echo 'hosts: files dns' >etc/nsswitch.conf
install -d -m 1777 tmp
cat >usr/bin/apt-get <<END
#!/bin/sh
for word; do case " update install --yes --no-install-recommends $* " in *" \\$word "*) ;; *) echo "unknown package \\$word" >&2; exit 100 ;; esac; done
END
chmod 755 usr/bin/apt-get
chroot . /usr/bin/python3 -m compileall -q /usr/lib/python3.13 /usr/lib/python3 >/dev/null
tar -cf "$work/root.tar" .`;

/** Builds the archive, and returns a shell script that creates the image from it in a Docker Engine. */
export async function prepareMembersImage(): Promise<string> {
  if (!existsSync(archive)) {
    const scratch = `${archive}.part`;
    rmSync(scratch, { recursive: true, force: true });
    mkdirSync(scratch, { recursive: true });
    writeFileSync(`${scratch}/sources.list`, `deb ${await findDebianMirror()} trixie main\n`);
    writeFileSync(`${scratch}/apt.conf`, formatAptSettings(scratch));
    await run(["sh", "-euc", script, "sh", scratch, ...packages]);
    renameSync(`${scratch}/root.tar`, archive);
    rmSync(scratch, { recursive: true });
  }
  return `docker import --change 'ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin' ${archive} debian:13-slim`;
}
