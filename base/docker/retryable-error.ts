/**
 * The network driver's error for a request that the engine retried without a body. Docker includes this text in its own
 * error. The worker matches on the text, because it is the only indication that the request can be retried.
 */
export const retryableDriverError = "the connection to Skein's network driver broke during the call: try again";
