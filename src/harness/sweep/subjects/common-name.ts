// Lets variants share a table although a benchmark has their value in its name.

import type { SweepVariant } from '../variants.ts';

/** Replaces the variant's values by the names of their variables: 'sort/1000 items' becomes 'sort/$SIZE items'. */
export function commonName(name: string, { variables }: SweepVariant): string {
  let common = name;
  for (const [variable, value] of Object.entries(variables)) {
    if (value === '') continue;
    const asWord = new RegExp(String.raw`(?<![\p{L}\d])${RegExp.escape(value)}(?![\p{L}\d])`, 'u');
    common = common.replace(asWord, () => `$${variable}`);
  }
  return common;
}
