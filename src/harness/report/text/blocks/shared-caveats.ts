// Joins the short reports of several scenarios, so that a caveat which they share appears once.

import { type Block, GAP, type List, section, sentenceList } from '../layout/block.ts';
import { plainText } from '../layout/phrase.ts';

/** Keeps a legend where it first appears, and moves the warnings of all scenarios below the last one. */
export function joinScenarios(reports: readonly (readonly Block[])[]): Block[] {
  const [first = [], ...others] = reports.map((blocks) =>
    blocks.filter(isWarningList).flatMap(({ items }) => items.map(({ text }) => plainText(text))),
  );
  const shared = new Set(first.filter((text) => others.length > 0 && others.every((own) => own.includes(text))));
  const legends = new Set<string>();
  const joined = reports
    .flatMap((blocks) => [GAP, ...blocks])
    .flatMap((block): Block[] => {
      if (isWarningList(block)) return [{ ...block, items: block.items.filter(({ text }) => !shared.has(plainText(text))) }];
      if (block.kind !== 'paragraph' || block.shortening?.explains === undefined) return [block];
      const isRepeated = legends.has(plainText(block.text));
      legends.add(plainText(block.text));
      return isRepeated ? [] : [block];
    });
  if (shared.size === 0) return [...joined, GAP];
  return [...joined, GAP, section('in every scenario', [{ ...sentenceList('!', [...shared]), tone: 'doubtful' }]), GAP];
}

function isWarningList(block: Block): block is List & { readonly marker: '!' } {
  return block.kind === 'list' && block.marker === '!';
}
