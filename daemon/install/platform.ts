import { createRequire } from "node:module";
import { SkeinError } from "../../model/shared/error.ts";

/**
 * Throws if skeind cannot run on this platform. The data plane calls the kernel through the koffi library, which needs
 * a prebuilt binary for the platform.
 */
export function checkPlatform({ platform, arch }: { readonly platform: string; readonly arch: string }): void {
  if (platform !== "linux" || (arch !== "x64" && arch !== "arm64")) {
    throw new SkeinError("NOT_IMPLEMENTED", {
      reason: `unsupported platform ${platform}/${arch}: skeind requires 64-bit Linux on x86-64 or arm64`,
    });
  }
  const name = `@koromix/koffi-linux-${arch}`;
  try {
    createRequire(import.meta.url).resolve(name);
  } catch {
    throw new SkeinError("NOT_IMPLEMENTED", {
      reason: `the npm package ${name} is missing: reinstall Skein on this host without --omit=optional`,
    });
  }
}
