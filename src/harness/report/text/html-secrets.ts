// Hides the secret tokens in an HTML response, such as CSRF tokens in fields, meta tags, attributes and scripts.

import { isTokenName } from '../../../runtime/secret-names.ts';
import { HIDDEN, rememberSecrets } from '../../../runtime/secrets.ts';
import { mayNameOperation } from '../../result/routes/find-operation.ts';

/** Matches an input or meta tag. The closing quote or '>' may be missing, because long bodies are truncated. */
const FIELD = /<(?:input|meta)\b(?:[^"'>]+|"[^"]*"?|'[^']*'?)*/gi;
const ATTRIBUTE = /(?<=[\s"'/])([\w:-]+)\s*=\s*(?:"([^"]*)"?|'([^']*)'?|([^\s"'>]+))/g;
/** Matches an assignment, such as data-csrf="..." in a tag, or csrfToken: '...' in a script. */
const ASSIGNMENT = /(?<![\w-])([\w-]{1,60})["']?\s{0,4}[:=]\s{0,4}["']([^\s"'<>]{8,})/g;
/** Matches a value that looks like a token: one long word that is neither a path nor a URL. */
const TOKEN = /^(?!\/[a-z/-]*(?:$|[\d?.])|https?:)\S{16,}$/;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Minimum and maximum length of a token that is remembered, so that it is hidden in later requests too. */
const SHORTEST_REMEMBERED = 8;
const LONGEST_REMEMBERED = 4_096;

/**
 * Hides the tokens in an HTML text. Also remembers their values, because a later request may send them back under another name.
 */
export function withoutHtmlSecrets(text: string): string {
  if (!/<[a-z]/i.test(text)) return text;
  const found: string[] = [];
  const hide = (whole: string, value: string): string => {
    found.push(decoded(value));
    const at = whole.lastIndexOf(value);
    return whole.slice(0, at) + HIDDEN + whole.slice(at + value.length);
  };
  const shown = text
    .replaceAll(FIELD, (tag) => {
      const attributes = [...tag.matchAll(ATTRIBUTE)].map(([whole, name = '', ...values]) => ({
        whole,
        name: name.toLowerCase(),
        value: values.join(''),
      }));
      const valueOf = (wanted: string): string => attributes.find(({ name }) => name === wanted)?.value ?? '';
      const held = attributes.find(({ name }) => name === 'value' || name === 'content');
      if (held === undefined || held.value === '') return tag;
      const type = valueOf('type').toLowerCase();
      const isNamed = ['name', 'id', 'property'].some((name) => isTokenName(valueOf(name)));
      const isToken = type === 'hidden' && TOKEN.test(held.value) && !mayNameOperation(valueOf('name'), held.value);
      const isSecret = isNamed || type === 'password' || isToken;
      return isSecret ? tag.replace(held.whole, () => hide(held.whole, held.value)) : tag;
    })
    .replaceAll(ASSIGNMENT, (whole, name: string, value: string) => (isTokenName(name) ? hide(whole, value) : whole));
  // Do not remember plain words. Rails and Spring also have a meta tag that holds only the name of the token's field, and that
  // name is not a secret.
  const isDistinct = (value: string): boolean => value.length >= SHORTEST_REMEMBERED && !/^[a-z_-]+$|^[A-Z_-]+$/.test(value);
  rememberSecrets(found.filter((value) => value.length <= LONGEST_REMEMBERED && isDistinct(value)));
  return shown;
}

function decoded(value: string): string {
  return value.replaceAll(/&(?:#(x[\da-f]{1,4}|\d{1,4})|(\w+));/gi, (whole, number: string | undefined, name: string) =>
    number === undefined ? (ENTITIES[name] ?? whole) : String.fromCodePoint(Number(`0${number}`)),
  );
}
