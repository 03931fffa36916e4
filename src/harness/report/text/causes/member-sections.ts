// The summary's sections on members: their resource use, their errors, and their hottest functions.

import { join } from 'node:path';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type Item, type List, plainTable, type Table, type Section, paragraph, section, textColumn } from '../layout/block.ts';
import { quote, series } from '../layout/phrase.ts';
import { RANK } from '../layout/fit-screen.ts';
import { logTimesWords, resourceRows } from './member-format.ts';
import { formatShare } from '../../../../runtime/numbers.ts';
import { listHottest, placeOf } from '../../../result/code-places.ts';
import type { OwnFunction } from '../../../result/parts/members.ts';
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
  const profiles = result.profiles ?? [];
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
export function memberLists(result: ScenarioResult, folder: string): List[] {
  const list = { kind: 'list', only: 'terminal', marker: '·' } as const;
  return [
    { ...list, items: listHottestFunctions(result), shortening: { rank: RANK.figure, keep: 1 } },
    { ...list, items: listLoggedErrors(result, folder), maxLines: 2, maxDetailLines: 1, shortening: { rank: RANK.detail } },
  ];
}

function listHottestFunctions(result: ScenarioResult): Item[] {
  const items: Item[] = [];
  for (const profile of (result.profiles ?? []).toSorted((a, b) => b.busyMs - a.busyMs)) {
    const [flat, ...paragraphs] = describeFlatProfile(profile, result.memberResources);
    const [hottest] = listHottest(profile);
    if (flat !== undefined) items.push({ text: flat, paragraphs });
    else if (hottest !== undefined)
      items.push({
        text: series(
          [`${profile.member} is hottest in ${hottest.name}`, formatShare(hottest.share), describePlace(hottest)].filter(Boolean),
        ),
      });
  }
  return items;
}

function listLoggedErrors({ logPatterns = [] }: ScenarioResult, folder: string): Item[] {
  const telling = logPatterns.filter(
    ({ around, level }) => around !== undefined && (level === 'error' || around.kind !== 'fault'),
  );
  return telling.slice(0, MAX_ON_SCREEN).map((each, at) => {
    const path = at === 0 && each.file !== undefined ? join(folder, each.file) : '';
    return {
      text: `${each.member} logged: ${each.pattern}`,
      detail: logTimesWords(each),
      below: [paragraph(path, { indent: 6, tone: 'faint' })],
    };
  });
}

function describePlace(own: OwnFunction): string {
  return `${placeOf(own)}${own.library === undefined ? '' : `, which calls ${own.library}`}`;
}
