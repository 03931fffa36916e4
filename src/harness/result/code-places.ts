// Formats a place in the code of a tested service.

import type { CodePlace, MemberProfile, OwnFunction, ProfiledFunction } from './parts/members.ts';

/** Returns a text such as 'src/export.py:41'. */
export function placeOf({ file = '', line }: ProfiledFunction): string {
  return line === undefined ? file : `${file}:${line}`;
}

/** Returns a text such as 'merge_rows (src/export.py:41), which calls json'. @param quote marks each name */
export function describeCode(code: CodePlace, quote = (name: string): string => name): string {
  const place = code.file === undefined ? '' : ` (${quote(placeOf(code))})`;
  return `${quote(code.name)}${place}${code.library === undefined ? '' : `, which calls ${quote(code.library)}`}`;
}

/** Lists the functions with the most CPU time. Without `ownFunctions`, these are the innermost ones, also of libraries. */
export function listHottest({ ownFunctions, hottest }: MemberProfile): OwnFunction[] {
  return (
    ownFunctions ??
    hottest
      .filter(({ name }) => name !== '(program)')
      .map(({ name, file, line, selfShare }) => ({ name, file, line, share: selfShare }))
  );
}
