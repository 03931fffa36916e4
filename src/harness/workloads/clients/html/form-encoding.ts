// The character encoding of a page and of its forms (HTML standard, "Determining the character encoding" and "Selecting a form
// submission encoding").

import type * as Encoding from '@exodus/bytes/encoding.js';
import type * as Whatwg from '@exodus/bytes/whatwg.js';
import { onDemand } from '../../../../runtime/on-demand.ts';
import { findCharset } from '../../http/decoding.ts';
import type { FlowReply } from '../inputs.ts';

export const UTF_8 = 'utf-8';

/** A response. One that a test has written by hand may have only its text. */
export type HtmlPage = Pick<FlowReply, 'text'> & Partial<Pick<FlowReply, 'headers' | 'body'>>;

type Sniffer = (
  html: Uint8Array,
  options: { transportLayerEncodingLabel: string | undefined; defaultEncoding: string },
) => string;

// Every scenario imports this module, but few read pages. Those pay for the loading once, in their first iteration.
const loadSniffer = onDemand<Sniffer>('html-encoding-sniffer');
const loadEncodings = onDemand<typeof Encoding>('@exodus/bytes/encoding.js');
const loadUrlEncoder = onDemand<typeof Whatwg>('@exodus/bytes/whatwg.js');

/** The printable characters of the "application/x-www-form-urlencoded percent-encode set" in the URL standard. */
const ESCAPED_IN_FORMS = ' !"#$%&\'()+,/:;<=>?@[\\]^`{|}~';
/** The Encoding standard has no encoder for these. */
const ONLY_DECODED: ReadonlySet<string> = new Set(['utf-16le', 'utf-16be', 'replacement']);

/** Returns the encoding that the page's byte order mark, Content-Type or meta tag names. */
export function findPageEncoding({ headers = {}, body }: HtmlPage): string {
  if (body === undefined) return UTF_8;
  return loadSniffer()(body, { transportLayerEncodingLabel: findCharset(headers), defaultEncoding: UTF_8 });
}

/** Returns the text of a page. Unlike `text`, it also obeys a meta tag. */
export function decodePage(page: HtmlPage): string {
  if (page.body === undefined) return page.text();
  return loadEncodings().legacyHookDecode(page.body, findPageEncoding(page));
}

/** Returns the encoding in which a form is sent: the first known label, by its standard name in lower case. */
export function chooseFormEncoding(labels: readonly string[]): string {
  for (const label of labels) {
    const encoding = loadEncodings().normalizeEncoding(label);
    if (encoding !== null) return ONLY_DECODED.has(encoding) ? UTF_8 : encoding;
  }
  return UTF_8;
}

/**
 * Encodes a name or value for application/x-www-form-urlencoded. A character that the encoding lacks becomes a reference such as
 * '&#9731;', as in browsers.
 */
export function percentEncode(text: string, encoding: string): string {
  // Loading this module gives the encoder its multi-byte encodings, such as Shift_JIS.
  loadEncodings();
  return loadUrlEncoder().percentEncodeAfterEncoding(encoding, text, ESCAPED_IN_FORMS, true);
}

/** Like `percentEncode`, but returns the bytes themselves. */
export function encodeText(text: string, encoding: string): Buffer<ArrayBuffer> {
  const escaped = percentEncode(text, encoding).replaceAll('+', ' ');
  const bytes = escaped.replaceAll(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(bytes, 'latin1');
}
