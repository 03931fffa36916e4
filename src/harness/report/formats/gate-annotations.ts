// Marks the lines that have made a gate fail, with the workflow commands of GitHub Actions.

import type { Gate } from '../../result/documents/gate.ts';
import { plainText } from '../text/blocks/phrase.ts';
import { changeSentence } from '../text/comparison/change.ts';
import { gateChanges } from '../text/gate/gate-changes.ts';

/** GitHub shows no more errors for one step. */
const MAX_ANNOTATIONS = 10;

/** Returns a command for each line of the repository that has gained time in a slower subject. */
export function renderAnnotations(gate: Gate): string {
  const byLine = new Map<string, string>();
  for (const change of gateChanges(gate).filter(({ subject }) => subject.verdict === 'slower'))
    for (const cause of change.causes ?? []) {
      const { file, line, inRepository } = cause.code ?? {};
      if (inRepository !== true || file === undefined || line === undefined) continue;
      const where = `file=${file.replaceAll(/[%\r\n:,]/g, encodeURIComponent)},line=${line}`;
      const message = plainText(changeSentence({ ...change, causes: [cause] })).replaceAll(/[%\r\n]/g, encodeURIComponent);
      if (!byLine.has(where)) byLine.set(where, `::error ${where},title=This code got slower::${message}\n`);
    }
  return [...byLine.values()].slice(0, MAX_ANNOTATIONS).join('');
}
