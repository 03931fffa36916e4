// Keeps secrets out of the labels of recorded series. A label may hold a URL with a key.

import { hideSecrets } from '../../../runtime/secrets.ts';
import { labelText, parseLabels } from './sample-line.ts';

/** Gives each label value that holds a secret a number, so that their series stay apart. */
const numbers = new Map<string, number>();

/** The value as the record has it: '/search?token=*** (1)'. Equal only for equal values. */
export function shownLabelValue(value: string): string {
  const shown = hideSecrets(value);
  if (shown === value) return value;
  if (!numbers.has(value)) numbers.set(value, numbers.size + 1);
  return `${shown} (${numbers.get(value)})`;
}

/** @param labels in exposition format */
export function shownLabels(labels: string): string {
  return parseLabels(labels)
    .map(([name, value]) => labelText(name, shownLabelValue(value)))
    .join(',');
}
