/**
 * What the network driver answers to a call that the engine repeats without its arguments. Docker passes the sentence on in its own error,
 * and it is all by which the worker can tell that the same request succeeds when it is made again.
 */
export const brokenCall = "the connection to Skein's network driver broke during the call: try again";
