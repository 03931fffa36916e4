import { type ErrorCode, ERRORS } from '../rpc/errors.ts';

/** gRPC status -> HTTP status, as google.rpc.Code documents the mapping. */
const HTTP_STATUS: Record<number, number> = {
  1: 499,
  3: 400,
  4: 504,
  6: 409,
  7: 403,
  8: 429,
  9: 400,
  10: 409,
  11: 400,
  13: 500,
  14: 503,
  16: 401,
};

export function httpStatusOf(error: ErrorCode | undefined): number {
  return error === undefined ? 200 : (HTTP_STATUS[ERRORS[error].status] ?? 500);
}
