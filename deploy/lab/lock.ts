import { createServer } from "node:net";

/** Runs `work` under a machine-wide named lock. Rejects immediately if another process holds the lock. */
export async function withLock<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const server = createServer();
  // The lock is an abstract socket, because the kernel releases its name no matter how the process exits.
  await new Promise<void>((resolve, reject) => {
    server.on("error", (error: NodeJS.ErrnoException) => {
      reject(error.code === "EADDRINUSE" ? new Error(`${name} is locked by another command`) : error);
    });
    server.listen({ path: `\0skein-lab/${name}` }, resolve);
  });
  try {
    return await work();
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
}
