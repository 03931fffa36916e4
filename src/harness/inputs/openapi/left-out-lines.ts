// Says which operations a load leaves out, in one line for each reason.

import { quoteShellWord } from '../../../runtime/shell-word.ts';
import type { Question } from '../../result/parts/questions.ts';
import type { LeftOutOperation } from './operations.ts';

const MAX_NAMED = 3;
const MAX_GROUPS = 15;

/** @param listsAll whether each operation gets a line of its own */
export function describeLeftOut(leftOut: readonly LeftOutOperation[], listsAll = false): string[] {
  const describeOne = ({ operation, reason }: LeftOutOperation): string => `${operation} is left out: ${reason}.`;
  const groups = [...Map.groupBy(leftOut, ({ group, reason }) => group ?? reason.replace(/^it /, 'each '))].toSorted(
    ([, a], [, b]) => b.length - a.length,
  );
  if (listsAll || leftOut.length <= MAX_NAMED) return groups.flatMap(([, members]) => members.map(describeOne));
  const lines = groups.slice(0, MAX_GROUPS).flatMap(([reason, members]) => {
    if (members.length === 1) return members.map(describeOne);
    const named = members.slice(0, MAX_NAMED).map(({ operation }) => operation);
    const more = members.length > MAX_NAMED ? ` and ${members.length - MAX_NAMED} more` : '';
    return `${members.length} operations are left out: ${reason}. They are ${named.join(', ')}${more}.`;
  });
  if (lines.length === leftOut.length) return lines;
  return [
    ...lines,
    `In all, ${leftOut.length} operations are left out. npx --no-install windtunnel run --verbose gives the reason for each.`,
  ];
}

/** Names the operations that stay in the load although the server fails on them, with the flags that leave them out. */
export function describeBroken(broken: readonly LeftOutOperation[]): string[] {
  if (broken.length === 0) return [];
  const names = broken.map(({ operation, serverError }) => `${operation} (${serverError})`).join(', ');
  const [stays, them] = broken.length === 1 ? ['stays', 'it'] : ['stay', 'them'];
  return [`The server fails on ${names}, which ${stays} in the load. To leave ${them} out, add ${writeExcludes(broken)}`];
}

/**
 * For the commands that inject faults. They leave out an operation on which the server fails, because no fault can break it. But
 * they must not pass, unless the user has excluded it.
 */
export function askAboutBroken(leftOut: readonly LeftOutOperation[] = []): Question[] {
  const broken = leftOut.filter(({ serverError }) => serverError !== undefined);
  return broken.map(({ operation, serverError }) => ({
    topic: 'left-out operation',
    name: operation,
    answer: 'not answered',
    summary: 'the server fails without any fault',
    reason: `the server fails on ${operation} (${serverError}), so no fault was tested on it`,
    remedy: `Repair the server, or add ${writeExcludes(broken)}`,
  }));
}

function writeExcludes(operations: readonly LeftOutOperation[]): string {
  return operations.map(({ operation }) => `--exclude ${quoteShellWord(operation)}`).join(' ');
}
