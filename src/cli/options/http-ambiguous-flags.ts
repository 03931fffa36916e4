// Refuses flags of `windtunnel http` that mean one thing in curl and another in load generators. With curl's meaning, they could
// send unintended requests. Long flag names are not ambiguous.

import { findUses, type Invocation } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import type { CURL_OPTIONS } from './curl-options.ts';

/** Matches the durations that autocannon, wrk and k6 take after -d: '10', '1.5s', '1m30s', '2 minutes'. */
const DURATION = /^\d+(\.\d+)?( ?(ms|s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?)(\d+(ms|s|m))*)?$/i;

/**
 * Matches the rest of hey's -disable-keepalive or vegeta's -dns-ttl. The parser reads such a flag as -d, with this rest as the
 * value.
 */
const REST_OF_A_FLAG = /^(isable-[a-z]+|ns-ttl)(=|$)/;

/** @throws UsageError that says how to write either meaning */
export function refuseAmbiguousFlags(invocation: Invocation<typeof CURL_OPTIONS>): void {
  for (const { rawName, value = '' } of findUses(invocation, ['data', 'user'])) {
    // Strip a leading '=', because load generators written in Go also accept -d=10.
    const bare = value.replace(/^=/, '').trim();
    if (rawName === '-d' && DURATION.test(bare)) {
      const duration = /\d$/.test(bare) ? `${bare}s` : bare;
      throw new UsageError(
        `-d ${bare} is ambiguous: it is the body in curl, and the duration in autocannon, wrk and k6. Nothing was sent. ` +
          `For a load that lasts ${duration}, write --duration ${duration}; to send that body, write --data-raw ${bare}`,
      );
    }
    if (rawName === '-d' && REST_OF_A_FLAG.test(value))
      throw new UsageError(`unknown option '-d${value}'; to send that body, write --data-raw ${value}`);
    if (rawName === '-u' && /^\d+$/.test(bare))
      throw new UsageError(
        `-u ${bare} is ambiguous: it is the user name in curl, and the number of users in k6. Nothing was sent. ` +
          `For ${bare} users, write --vus ${bare}; to log in, write -u ${bare}:PASSWORD`,
      );
    // The message does not quote the value, which may be a secret. For -u without a colon, curl would prompt for a password, and
    // ab would upload a file.
    if (rawName === '-u' && !value.includes(':'))
      throw new UsageError(
        '-u takes NAME:PASSWORD, or NAME: for an empty password; to upload a file as in ab, write -X PUT --data-binary @FILE',
      );
  }
}
