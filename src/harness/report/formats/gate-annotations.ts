// Marks the lines that have made a gate fail, with the workflow commands of GitHub Actions.

import type { GateCause } from '../../result/documents/causes.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { plainText } from '../text/layout/phrase.ts';
import { changeSentence } from '../text/comparison/change.ts';
import { type GateChange, gateChanges } from '../text/gate/gate-changes.ts';
import type { CodePlace } from '../../result/parts/members.ts';

/** GitHub shows no more errors for one step. */
const MAX_ANNOTATIONS = 10;

/** Returns a command for each line of the repository that has gained time or calls in a row that got slower. */
export function renderAnnotations(gate: Gate): string {
  const byLine = new Map<string, string>();
  for (const change of gateChanges(gate).filter(({ row }) => row.verdict === 'slower'))
    for (const [code, sentence] of listPlaces(change)) {
      const { file, line, inRepository } = code ?? {};
      if (inRepository !== true || file === undefined || line === undefined) continue;
      const where = `file=${file.replaceAll(/[%\r\n:,]/g, encodeURIComponent)},line=${line}`;
      const message = sentence.replaceAll(/[%\r\n]/g, encodeURIComponent);
      if (!byLine.has(where)) byLine.set(where, `::error ${where},title=This code got slower::${message}\n`);
    }
  return [...byLine.values()].slice(0, MAX_ANNOTATIONS).join('');
}

function listPlaces(change: GateChange): (readonly [CodePlace | undefined, string])[] {
  const { causes = [], row } = change;
  const describe = (shown: typeof causes): string => plainText(changeSentence({ ...change, causes: shown }));
  const ofGrowth = row.type === 'growth' ? row.withData.place : undefined;
  return [...causes.map((cause) => [findPlace(cause), describe([cause])] as const), [ofGrowth, describe([])]];
}

function findPlace({ name, code, issuedAt }: GateCause): CodePlace | undefined {
  return issuedAt === undefined ? code : { name, file: issuedAt.file, line: issuedAt.line, inRepository: true };
}
