import { join } from "node:path";
import { getTargetKind, type RepositoryAccess } from "../../../../model/backup/target.ts";

/**
 * The restic settings for one repository. Credentials are passed only in files, because `ps` can show arguments and
 * environment variables.
 */
export interface AccessSettings {
  /** File contents by path. */
  readonly files: Readonly<Record<string, string>>;
  readonly env: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
}

/**
 * Builds the restic settings for a repository. The caller must write the returned files into `directory`. Other users
 * must not be able to read that directory.
 */
export function buildAccessSettings(access: RepositoryAccess, directory: string): AccessSettings {
  const kind = getTargetKind(access.targetUrl);
  const { files, env, flags } =
    kind === "directory"
      ? { files: {}, env: {}, flags: [] }
      : (kind === "s3" ? buildS3Settings : buildSftpSettings)(access, directory);
  const passwordFile = join(directory, "password");
  return {
    files: { ...files, [passwordFile]: access.password },
    env: { ...env, RESTIC_REPOSITORY: `${access.targetUrl}/${access.path}`, RESTIC_PASSWORD_FILE: passwordFile },
    flags,
  };
}

function buildS3Settings({ credentials }: RepositoryAccess, directory: string): AccessSettings {
  const { accessKeyId = "", secretAccessKey = "", region, caCertificate } = credentials;
  // Require explicit keys. Without them, restic would fetch the host's credentials from a cloud metadata service.
  if (![accessKeyId, secretAccessKey].every((key) => /^[ -~]+$/.test(key) && !key.includes('"""')))
    throw new Error(
      "the S3 target needs an access key ID and a secret access key, and both must contain only printable ASCII characters",
    );
  const keyFile = join(directory, "aws-credentials");
  const caFile = join(directory, "ca.pem");
  return {
    files: {
      // Quote the values, because # and ; would otherwise start a comment.
      [keyFile]: `[default]\naws_access_key_id = """${accessKeyId}"""\naws_secret_access_key = """${secretAccessKey}"""\n`,
      ...(caCertificate !== undefined && { [caFile]: caCertificate }),
    },
    env: { AWS_SHARED_CREDENTIALS_FILE: keyFile, ...(region !== undefined && { AWS_DEFAULT_REGION: region }) },
    flags: caCertificate === undefined ? [] : [`--cacert=${caFile}`],
  };
}

/**
 * The environment variable that names the log file of ssh. restic forwards the standard error of ssh, but can exit
 * before it has forwarded the reason why the connection failed.
 */
export const sshLogVariable = "SKEIN_SSH_LOG";

const sftpUrlPattern = /^sftp:\/\/(?:([\w.-]+)@)?(\w[\w.-]*|\[[\da-f:.]+\])(?::(\d+))?\//i;
const shortSftpUrlPattern = /^sftp:(?:([\w.-]+)@)?(\w[\w.-]*):/;

/** The file defines the host `target`. */
export function getSshConfigPath(directory: string): string {
  return join(directory, "ssh-config");
}

/** Returns the target's path on the server, which may be relative to the home directory. */
export function getSftpDirectory(targetUrl: string): string {
  return `${targetUrl}/`.replace(targetUrl.startsWith("sftp://") ? sftpUrlPattern : shortSftpUrlPattern, "");
}

/**
 * Builds the settings for an SFTP target. ssh uses only the generated files, and ignores the host's configuration, keys
 * and known hosts.
 */
function buildSftpSettings(
  { targetUrl, credentials: { sshKey, knownHosts } }: RepositoryAccess,
  directory: string,
): AccessSettings {
  const [, user, host, port = "22"] = sftpUrlPattern.exec(`${targetUrl}/`) ?? shortSftpUrlPattern.exec(targetUrl) ?? [];
  if (host === undefined) throw new Error(`invalid SFTP address ${targetUrl}: use sftp://USER@HOST:PORT//PATH`);
  if (!sshKey || !knownHosts) throw new Error("the SFTP target needs a private key and the server's host key");
  const configFile = getSshConfigPath(directory);
  const keyFile = join(directory, "ssh-key");
  const knownHostsFile = join(directory, "known-hosts");
  const config = [
    `HostName ${host.replace(/^\[|\]$/g, "")}`,
    `Port ${port}`,
    ...(user === undefined ? [] : [`User ${user}`]),
    `IdentityFile "${keyFile}"`,
    "IdentitiesOnly yes",
    "IdentityAgent none",
    `UserKnownHostsFile "${knownHostsFile}"`,
    "GlobalKnownHostsFile /dev/null",
    "StrictHostKeyChecking yes",
    "CheckHostIP no",
    "UpdateHostKeys no",
    "BatchMode yes",
    "ConnectTimeout 20",
    "ServerAliveInterval 30",
  ];
  return {
    // ssh rejects a key file that has Windows line endings or lacks the final newline.
    files: {
      [configFile]: `${config.join("\n")}\n`,
      [keyFile]: `${sshKey.replaceAll("\r", "").trim()}\n`,
      [knownHostsFile]: `${knownHosts.trim()}\n`,
    },
    env: {},
    // Ignore the exit code of ssh. Some servers close the session without an exit status, and restic 0.14 then fails to
    // create a repository. No errors are lost this way, because the server reports the result of every SFTP request.
    flags: [
      `--option=sftp.command=sh -c 'IFS=; ssh -F $0 -E $${sshLogVariable} target -s sftp; exit 0' '${configFile}'`,
    ],
  };
}
