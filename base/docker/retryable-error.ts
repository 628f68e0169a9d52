/**
 * Skein's network driver returns this error when Docker Engine retries a driver request without its body. The engine
 * copies the text into its own error message. The worker checks engine errors for this text, because it has no other
 * way to detect that the failed operation can be retried.
 */
export const retryableDriverError = "the connection to Skein's network driver broke during the call: try again";
