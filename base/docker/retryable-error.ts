/**
 * Skein's network driver returns this error when Docker Engine retries a request but omits the request body. The engine
 * copies the text into its own error message. The worker searches engine errors for this text, which is the only sign
 * that the failed operation can be retried.
 */
export const retryableDriverError = "the connection to Skein's network driver broke during the call: try again";
