// Sorts the commands of Redis by their flag `write`, which `ACL CAT write` lists.

import type { StatementTraits } from '../database-protocol.ts';
import { cacheByText } from '../text-cache.ts';
import type { CallLabel } from '../wire-protocol.ts';

const CUMULATIVE = /^(?:(?:INCR|DECR|[HZ]INCR)\w*|[LR]PUSHX?|LINSERT|APPEND|XADD)$/;
const DELETING = /^(?:DEL|UNLINK|FLUSH(?:DB|ALL))$/;
const OTHER_WRITES = [
  /^(?:[HLMPX]|HM)?SET\w*$|^GET(?:SET|DEL|EX)$|^H?P?EXPIRE(?:AT)?$|^H?PERSIST$|^RENAME(?:NX)?$/,
  /^B?[LRSZ]M?POP\w*$|^(?:B?L|S)?MOVE$|^[LSZ]REM\w*$|^(?:S|Z|PF|GEO)ADD$|^[HX]DEL$|^[LX]TRIM$|STORE$/,
  /^(?:COPY|BITOP|BITFIELD|PFMERGE|XACK|XCLAIM|XAUTOCLAIM|XGROUP|XREADGROUP)$/,
  // A script is taken for a write, unless it is run by EVAL_RO or the like.
  /^(?:EVAL|EVALSHA|FCALL)$/,
];

const byName = cacheByText((name): StatementTraits => {
  const verb = name.replace(/ .*/, '');
  const deletes = DELETING.test(verb);
  const isOtherWrite = deletes || OTHER_WRITES.some((pattern) => pattern.test(verb));
  return {
    write: CUMULATIVE.test(verb) ? 'cumulative' : isOtherWrite ? 'other' : undefined,
    tables: [],
    deletes,
    asksForRole: verb === 'ROLE',
  };
});

export function describeRedisCommand({ name }: CallLabel): StatementTraits {
  return byName(name);
}
