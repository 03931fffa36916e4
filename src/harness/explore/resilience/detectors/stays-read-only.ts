import { formatDuration } from '../../../../runtime/duration.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { REMEDIES } from '../advice/remedies.ts';
import { areRegular, callsOn, within } from '../call-lists.ts';
import type { WeaknessDetector } from '../detector.ts';

export const staysReadOnly: WeaknessDetector = {
  kind: 'stays-read-only',
  harm: 'lasting-outage',
  remedy: REMEDIES.readOnly,
  explains: ['hangs'],
  detect({ row, statements, members, fault, recoveryMs }) {
    const own = within(callsOn(row, statements, members), [fault.startMs, fault.endMs]);
    const refused = own.filter((each) => each.fault === 'refused');
    // A sound pool learns about each connection from its first error, which may come late.
    const kept = [...Map.groupBy(refused, ({ from, to, connection }) => `${from} ${to} ${connection}`).values()].filter(
      areRegular,
    );
    const last = kept.flat().toSorted((a, b) => b.startMs - a.startMs)[0];
    if (last === undefined) return [];
    const hasWrittenSince = own.some(({ startMs, isCumulative }) => startMs > last.startMs && isCumulative !== undefined);
    if (hasWrittenSince && last.startMs < fault.startMs + recoveryMs) return [];
    return [
      {
        service: row.from,
        label: 'stays read-only',
        sentence: `\`${row.from}\` keeps writing on read-only connections to \`${row.to}\`, although new ones work.`,
        evidence: [
          `${plural(kept.flat().length, 'write')} were refused on ${plural(kept.length, 'connection')} that it kept after the first error`,
          `the last was \`${last.name.replaceAll('`', '')}\`, ${formatDuration(last.startMs - fault.startMs)} after the switchover`,
        ],
        certainty: 'certain',
      },
    ];
  },
};
