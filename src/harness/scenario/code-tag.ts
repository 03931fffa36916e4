// Decides which error codes the tag `code` of a threshold means. People write a status as their own
// tools show it: 500, 5xx, 14, Unavailable, DeadlineExceeded.

import { GRPC_STATUSES } from '../workloads/grpc/status-names.ts';

/** Returns a function that tests whether an error code matches `tag`. Case, '-', '_' and blanks are ignored. */
export function codesMeantBy(tag: string): (code: string) => boolean {
  const wanted = spelling(tag);
  const statusClass = /^http(\d)xx$/.exec(wanted)?.[1];
  if (statusClass === undefined) return (code) => spelling(code) === wanted;
  return (code) => /^http(\d)\d\d$/.exec(spelling(code))?.[1] === statusClass;
}

function spelling(code: string): string {
  const name = /^\d\d?$/.test(code) ? (GRPC_STATUSES[Number(code)] ?? code) : code;
  // Go and grpcurl spell the status 'Canceled' with one 'l', so accept that spelling too.
  const letters = name
    .toLowerCase()
    .replaceAll(/[-_\s]/g, '')
    .replace(/^canceled$/, 'cancelled');
  return /^\d(\d\d|xx)$/.test(letters) ? `http${letters}` : letters;
}

/** Whether an error message contains a code that matches `tag`, as in 'Request failed with status code 500'. */
export function mentions(message: string, tag: string): boolean {
  const isMeant = codesMeantBy(tag);
  return message.split(/[^\w-]+/).some((word) => word !== '' && isMeant(word));
}
