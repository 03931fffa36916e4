// Writes the commands that find the commits behind the changes of a history.

import { plain } from '../../../../runtime/plain-text.ts';
import type { Trend, Trends } from '../../../result/documents/trends.ts';
import { type Block, drawing, paragraph } from '../layout/block.ts';
import { fixedLines } from '../layout/fit-screen.ts';
import { commandLine } from '../verdict/next-steps.ts';
import { listWorsePoints } from './trend-changes.ts';

const MAX_COMMANDS = 5;

/** Long enough to stay unique in a large repository. */
const ID_LENGTH = 10;

const PLACEHOLDERS = {
  scenario: 'SYSTEM is the scenario, or the compose file with the flags of its load.',
  command: 'COMMAND is the command that runs the benchmark.',
} as const;

/** Returns a command for each change for the worse that lies between two recorded commits. */
export function bisectBlocks({ series }: Pick<Trends, 'series'>): Block[] {
  const commands = new Map<string, NonNullable<Trend['source']>['kind']>();
  for (const trend of series) {
    const { points, source } = trend;
    for (const at of listWorsePoints(trend)) {
      const good = points[at - 1]?.commit?.slice(0, ID_LENGTH);
      const bad = points[at]?.commit?.slice(0, ID_LENGTH);
      if (source === undefined || good === undefined || bad === undefined || good.startsWith(bad) || bad.startsWith(good))
        continue;
      commands.set(commandLine(['bisect', `${good}..${bad}`, ...selectSource(source)]), source.kind);
    }
  }
  const shown = [...commands].slice(0, MAX_COMMANDS);
  if (shown.length === 0) return [];
  const notes = new Set(shown.flatMap(([, kind]) => (kind === 'microbenchmark' ? [] : PLACEHOLDERS[kind])));
  return [
    paragraph('To find the commit behind a change for the worse:'),
    // A command that is broken into lines cannot be pasted.
    drawing(() => [fixedLines(shown.map(([command]) => `    ${plain(command)}`))]),
    paragraph([...notes].join(' '), { tone: 'faint' }),
  ];
}

function selectSource({ kind, name }: NonNullable<Trend['source']>): string[] {
  if (kind === 'scenario') return ['SYSTEM'];
  return kind === 'command' ? ['--command', 'COMMAND', '--filter', name] : ['--filter', name];
}
