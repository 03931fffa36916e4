// The errors and warnings that members logged, by pattern.

import { join } from 'node:path';
import type { ScenarioResult } from '../../../result/schema.ts';
import { logTimesWords } from '../causes/member-format.ts';
import { type Item, type Section, paragraph, section } from '../layout/block.ts';
import { phrase, quote, quoteFile } from '../layout/phrase.ts';

const MAX_IN_TERMINAL = 5;

/**
 * The terminal lists only patterns that coincide with a fault, failures or a slow period. The page folds the others below them.
 * @param folder folder of run.json, as shown to the user
 */
export function logSection({ logPatterns = [] }: ScenarioResult, folder = ''): Section {
  const { telling = [], others = [] } = Object.groupBy(logPatterns, ({ around }) =>
    around === undefined ? 'others' : 'telling',
  );
  const items = [...telling, ...others].map((each, at, all): Item => {
    const { member, level, pattern, example, file } = each;
    const isNewFile = file !== undefined && file !== all[at - 1]?.file;
    return {
      text: quote(`${member}: ${pattern}`),
      detail: phrase`${level}, ${quote(logTimesWords(each))}`,
      below: [
        paragraph(isNewFile ? quoteFile(file, join(folder, file)) : '', { indent: 6, tone: 'faint' }),
        { kind: 'verbatim', only: 'page', label: `A line of ${member}`, lines: example.split('\n') },
      ],
    };
  });
  return section('logs', [
    {
      kind: 'list',
      marker: '-',
      only: 'terminal',
      maxLines: 2,
      items: items.slice(0, Math.min(telling.length, MAX_IN_TERMINAL)),
    },
    { kind: 'list', marker: '-', only: 'page', items, maxUnfolded: telling.length || Infinity },
  ]);
}
