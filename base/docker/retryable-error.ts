/**
 * Skein's network driver returns this error when Docker Engine retries a driver request but omits the request body. The
 * engine includes this text in its own error message. The worker searches that message for this text, which is the only
 * indication that the failed operation can be retried.
 */
export const retryableDriverError = "the connection to Skein's network driver broke during the call: try again";
