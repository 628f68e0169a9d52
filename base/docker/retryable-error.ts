/**
 * The error that Skein's network driver returns when Docker Engine retries a driver request but omits the request body.
 * The engine includes this text in its own error. The worker matches on the text, because nothing else shows that the
 * failed operation can be retried.
 */
export const retryableDriverError = "the connection to Skein's network driver broke during the call: try again";
