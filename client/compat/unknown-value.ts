import { ApiError } from "../api/api.ts";
import { CliError } from "../error.ts";

/** Returns an error handler that replaces an older leader's validation error, which contains `rejection`. */
export function explainUnknownValue(rejection: string, feature: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof ApiError) || !error.reason.includes(rejection)) throw error;
    throw new CliError(`the leader does not support ${feature}: upgrade Skein on the managers`);
  };
}
