// Tells the errors of a broken server from those with which a sound one refuses a request.

/** 501 is missing, because a server sends it on purpose. So are timeouts, because a long poll may be meant to run out. */
const SERVER_FAILURE =
  /^(?:HTTP_5(?!01)\d\d|ECONNREFUSED|ECONNRESET|EPIPE|invalid-response|UNAVAILABLE|INTERNAL|UNKNOWN|DATA_LOSS|STREAM_ERROR)$/;

/** Whether an error code of HTTP or gRPC says that the server has failed, whatever the request was. */
export function isServerFailure(code: string | undefined): boolean {
  return SERVER_FAILURE.test(code ?? '');
}
