// The summary's sections on members: their resource use, their errors, and their hottest functions.

import { join } from 'node:path';
import type { ScenarioResult } from '../../../result/schema.ts';
import { plainTable, type Table } from '../layout/block.ts';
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
const MAX_PATTERNS = 5;
const MAX_ON_SCREEN = 2;

export function resourceTable(scenario: ScenarioResult): Table {
  const { heads, rows } = resourceRows(scenario);
  return plainTable(
    'services',
    heads,
    rows.map(([member = '', ...cells]) => [quote(member), ...cells]),
  );
}

/**
 * Lists only errors that coincide with a fault, failures or a slow period.
 * @param folder folder of run.json
 */
export function logLines({ logPatterns = [] }: ScenarioResult, style: Style, width: number, folder: string): string[] {
  const shown = logPatterns.filter(({ around }) => around !== undefined).slice(0, MAX_PATTERNS);
  if (shown.length === 0) return [];
  const files = new Set(shown.flatMap(({ file }) => (file === undefined ? [] : [join(folder, file)])));
  return [
    `  ${style.strong('logged')}`,
    ...shown.flatMap((each) => [
      fit(`    ${each.member}: ${each.pattern}`, width),
      ...hang('      ', logTimesWords(each), width).map(style.faint),
    ]),
    ...[...files].flatMap((file) => hang('    ', file, width).map(style.faint)),
  ];
}

export function hottestLines(result: ScenarioResult, style: Style, width: number): string[] {
  const profiles = listProfiles(result);
  if (profiles.length === 0) return [];
  const names = Math.max(...profiles.map(({ member }) => member.length));
  return [
    `  ${style.strong('hottest functions')}`,
    ...profiles.flatMap((profile) =>
      listHottest(profile)
        .slice(0, MAX_FUNCTIONS)
        .map((each, at) => {
          const share = formatShare(each.share).padStart(6);
          return fit(
            `    ${(at === 0 ? profile.member : '').padEnd(names)} ${share}  ${each.name}  ${describePlace(each)}`.trimEnd(),
            width,
          );
        }),
    ),
    ...profiles.flatMap((profile) => describeFlatProfile(profile).slice(0, 1)).flatMap((text) => hang('    ', text, width)),
  ];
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
