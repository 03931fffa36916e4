// The summary's sections on members: their resource use, their errors, and their hottest functions.

import { join } from 'node:path';
import type { ScenarioResult } from '../../../result/schema.ts';
import { plainTable, type Table, type Section, paragraph, section, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { RANK, type ScreenPart } from '../layout/fit-screen.ts';
import { logTimesWords, resourceRows } from './member-format.ts';
import { formatShare } from '../../../../runtime/numbers.ts';
import { hang, type Style } from '../layout/text.ts';
import { fit } from '../../../../runtime/plain-text.ts';
import { listHottest, placeOf } from '../../../result/code-places.ts';
import { listProfiles, type OwnFunction } from '../../../result/parts/members.ts';
import { describeFlatProfile } from './flat-profile.ts';

const MAX_FUNCTIONS = 3;
const MAX_ON_SCREEN = 2;

export function resourceTable(scenario: ScenarioResult): Table {
  const { heads, rows } = resourceRows(scenario);
  return plainTable(
    'services',
    heads,
    rows.map(([member = '', ...cells]) => [quote(member), ...cells]),
  );
}

export function hottestSection(result: ScenarioResult): Section {
  const profiles = listProfiles(result);
  const rows = profiles.flatMap((profile) =>
    listHottest(profile)
      .slice(0, MAX_FUNCTIONS)
      .map((each, at) => ({
        cells: [at === 0 ? profile.member : '', formatShare(each.share), each.name, describePlace(each)].map(quote),
      })),
  );
  return section('hottest functions', [
    { kind: 'table', indent: 4, asList: 'wrap', columns: ['service', 'share', 'function', 'place'].map(textColumn), rows },
    ...profiles
      .flatMap((profile) => describeFlatProfile(profile).slice(0, 1))
      .map((text) => paragraph(quote(text), { indent: 4 })),
  ]);
}

/** Returns the screen's lines on members: each member's hottest function, and the errors that coincide with a problem. */
export function memberScreenParts(
  { logPatterns = [], ...result }: ScenarioResult,
  style: Style,
  width: number,
  folder: string,
): ScreenPart[] {
  const hottest = listProfiles(result)
    .toSorted((a, b) => b.busyMs - a.busyMs)
    .map((profile) => {
      const flat = describeFlatProfile(profile, result.memberResources);
      if (flat.length > 0) return flat.flatMap((text, at) => hang(at === 0 ? '    · ' : '      ', text, width));
      const [first] = listHottest(profile);
      if (first === undefined) return [];
      const text = `${profile.member} is hottest in ${first.name}, ${formatShare(first.share)}  ${describePlace(first)}`;
      return [fit(`    · ${text}`.trimEnd(), width)];
    })
    .filter((lines) => lines.length > 0);
  const telling = logPatterns.filter(
    ({ around, level }) => around !== undefined && (level === 'error' || around.kind !== 'fault'),
  );
  const logged = telling
    .slice(0, MAX_ON_SCREEN)
    .map((each) => [
      fit(`    · ${each.member} logged: ${each.pattern}`, width),
      style.faint(fit(`      ${logTimesWords(each)}`, width)),
      ...(each.file === undefined || each !== telling[0] ? [] : [style.faint(fit(`      ${join(folder, each.file)}`, width))]),
    ]);
  return [
    { rank: RANK.figure, items: hottest, keep: 1 },
    { rank: RANK.detail, items: logged },
  ];
}

function describePlace(own: OwnFunction): string {
  return `${placeOf(own)}${own.library === undefined ? '' : `, which calls ${own.library}`}`;
}
