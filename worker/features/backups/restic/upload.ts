import { execFile } from "node:child_process";
import { createHmac, hash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { sendOutboundRequest } from "../../../../base/io/outbound-request.ts";
import { replaceFile } from "../../../../base/io/replace-file.ts";
import { getTargetKind, type RepositoryAccess } from "../../../../model/backup/target.ts";
import { getSftpDirectory, getSshConfigPath } from "./access.ts";

/* Stores a small file in a repository, for which restic has no command. The file appears whole or not at all. */

export interface Upload {
  /** Relative to the repository. */
  readonly name: string;
  readonly content: string;
  /** The directory with the files of `buildAccessSettings`. */
  readonly directory: string;
  readonly signal: AbortSignal;
}

const timeoutMs = 20_000;

export async function uploadFile(access: RepositoryAccess, upload: Upload): Promise<void> {
  const kind = getTargetKind(access.targetUrl);
  if (kind === "directory") await replaceFile(join(access.targetUrl, access.path, upload.name), upload.content);
  else await (kind === "s3" ? uploadToS3 : uploadToSftp)(access, upload);
}

async function uploadToSftp({ targetUrl, path }: RepositoryAccess, upload: Upload): Promise<void> {
  const { name, content, directory, signal } = upload;
  const remote = join(getSftpDirectory(targetUrl), path, name).replace(/^(?!\/)/, "./");
  await writeFile(join(directory, "upload"), content, { mode: 0o600 });
  await writeFile(join(directory, "batch"), `put upload "${remote}.new"\nrename "${remote}.new" "${remote}"\n`);
  const options = { cwd: directory, env: { PATH: process.env["PATH"] }, timeout: timeoutMs, signal };
  await promisify(execFile)("sftp", ["-F", getSshConfigPath(directory), "-b", "batch", "target"], options);
}

async function uploadToS3({ targetUrl, path, credentials }: RepositoryAccess, upload: Upload): Promise<void> {
  const { name, content: body, signal } = upload;
  const url = new URL(`${targetUrl.replace(/^s3:(?!https?:\/\/)/, "s3:https://").slice(3)}/${path}/${name}`);
  url.pathname = url.pathname.replace(/[+=]/g, encodeURIComponent); // The signature covers the encoded path.
  const put = async (region: string): Promise<{ readonly isStored: boolean; readonly region: string | undefined }> => {
    const headers = signRequest(url, body, { ...credentials, region });
    const options = { headers, body, timeoutMs, signal, extraCa: credentials.caCertificate };
    const response = await sendOutboundRequest("PUT", url.href, options);
    response.destroy();
    return { isStored: response.statusCode === 200, region: response.headers["x-amz-bucket-region"]?.toString() };
  };
  const first = await put(credentials.region ?? /^s3[.-]([a-z]+-[a-z]+-\d+)\./.exec(url.hostname)?.[1] ?? "us-east-1");
  const { isStored } = first.isStored || first.region === undefined ? first : await put(first.region);
  if (!isStored) throw new Error("the S3 server has rejected the file");
}

/** Returns the headers of a PUT request with AWS Signature Version 4. */
function signRequest(
  { host, pathname }: URL,
  body: string,
  { accessKeyId, secretAccessKey, region }: RepositoryAccess["credentials"] & { readonly region: string },
): Readonly<Record<string, string>> {
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const bodyHash = hash("sha256", body);
  const headers = {
    "content-md5": hash("md5", body, "base64"),
    host,
    "x-amz-content-sha256": bodyHash,
    "x-amz-date": time,
  };
  const names = Object.keys(headers).join(";");
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`);
  const request = ["PUT", pathname, "", lines.join(""), names, bodyHash].join("\n");
  const scope = [time.slice(0, 8), region, "s3", "aws4_request"];
  const text = ["AWS4-HMAC-SHA256", time, scope.join("/"), hash("sha256", request)].join("\n");
  const signature = [...scope, text].reduce<Buffer>(
    (key, part) => createHmac("sha256", key).update(part).digest(),
    Buffer.from(`AWS4${secretAccessKey}`),
  );
  const fields = `Credential=${accessKeyId}/${scope.join("/")}, SignedHeaders=${names}, Signature=${signature.toString("hex")}`;
  return { ...headers, authorization: `AWS4-HMAC-SHA256 ${fields}` };
}
