import { createServer } from "node:net";

/** Runs `work` under a machine-wide named lock. Rejects immediately if another process holds the lock. */
export async function withLock<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const server = createServer();
  // Use an abstract socket as the lock, because the kernel always releases the socket's name when the process exits,
  // even after a crash.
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
