// Keeps secrets out of the labels of recorded series. A label may hold a URL with a key.

import { hideSecrets } from '../../../runtime/secrets.ts';
import { labelText, parseLabels } from './sample-line.ts';

/**
 * A number for each label value that holds a secret. It keeps series apart that would look the same once the secret is hidden.
 */
const numbers = new Map<string, number>();

/** Returns a label value with its secrets hidden, such as '/search?token=*** (1)'. The number keeps different values apart. */
export function shownLabelValue(value: string): string {
  const shown = hideSecrets(value);
  if (shown === value) return value;
  if (!numbers.has(value)) numbers.set(value, numbers.size + 1);
  return `${shown} (${numbers.get(value)})`;
}

/** Hides the secrets in all label values. `labels` is in the exposition format, such as 'method="get"'. */
export function shownLabels(labels: string): string {
  return parseLabels(labels)
    .map(([name, value]) => labelText(name, shownLabelValue(value)))
    .join(',');
}
