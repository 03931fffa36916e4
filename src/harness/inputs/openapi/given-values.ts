// The values that the user gives with --param.

import { attempt } from '../../../runtime/attempt.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { plain } from '../../../runtime/plain-text.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { quote } from '../source/scenario-source.ts';
import { isCredentialName } from './credentials.ts';

export class GivenValues {
  readonly #values: ReadonlyMap<string, string>;
  /** The names of all parameters and fields that were looked up. */
  readonly #asked = new Set<string>();

  /** @throws UsageError */
  constructor(values: ReadonlyMap<string, string> = new Map()) {
    this.#values = values;
    const secret = [...values.keys()].find((name) => isCredentialName(name) || /password$/i.test(name));
    if (secret !== undefined)
      throw new UsageError(
        `--param ${secret} would store a credential with the results; use a variable such as API_PASSWORD or API_TOKEN`,
      );
  }

  findText(name: string): string | undefined {
    this.#asked.add(name);
    return this.#values.get(name);
  }

  /** Returns the source of the value, if there is one. @param type the type that its schema asks for */
  find(name: string, type: string): string | undefined {
    const text = this.findText(name);
    if (text === undefined) return undefined;
    if (type === 'string' || type === '') return quote(text);
    if (type === 'array' && !text.startsWith('['))
      return `[${text
        .split(',')
        .map((each) => quote(each))
        .join(', ')}]`;
    if (/^-?[1-9]\d{15,}$/.test(text)) return `${text}n`;
    return attempt(() => JSON.stringify(JSON.parse(text))) ?? quote(text);
  }

  /** @throws UsageError if nothing has looked up one of the values */
  checkAllUsed(): void {
    const unused = [...this.#values.keys()].find((name) => !this.#asked.has(name));
    if (unused !== undefined)
      throw new UsageError(
        `--param ${unused} names no parameter or field of the selected operations${plain(didYouMean(unused, [...this.#asked]))}`,
      );
  }
}
