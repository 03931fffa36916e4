// The module `k6/encoding`.

import type { Exports } from '../loading/instances.ts';
import { toArrayBuffer, toBuffer } from './bytes.ts';

/** Encodes with the alphabet for URLs if the variant ends in 'url', and without padding if it begins with 'raw'. */
export function toBase64(bytes: Buffer, variant: unknown): string {
  const standard = bytes.toString('base64');
  const text = variant === 'url' || variant === 'rawurl' ? standard.replaceAll('+', '-').replaceAll('/', '_') : standard;
  return variant === 'rawstd' || variant === 'rawurl' ? text.replace(/=+$/, '') : text;
}

function b64decode(input: unknown, variant?: unknown, format?: unknown): string | ArrayBuffer {
  const text = String(input).replaceAll(/[\r\n]/g, '');
  const bytes = Buffer.from(text, 'base64');
  // Node skips what is not base64. The last character is left out of the comparison, because it may have unused bits.
  const withoutLast = (encoded: string): string => encoded.replace(/[\w+/-](?==*$)/, '.');
  if (withoutLast(toBase64(bytes, variant)) !== withoutLast(text))
    throw new Error(
      `b64decode: the input is not base64 of the variant '${typeof variant === 'string' ? variant : 'std'}'; name the right variant as the second argument: 'std', 'rawstd', 'url' or 'rawurl'`,
    );
  return format === 's' ? bytes.toString() : toArrayBuffer(bytes);
}

export function encoding(): Exports {
  return {
    b64encode: (input: unknown, variant?: unknown) => toBase64(toBuffer(input, 'the input of b64encode'), variant),
    b64decode,
  };
}
