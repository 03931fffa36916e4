// Prints a request and its response for `run --once`. The output may end up in a CI log, so values that look like
// credentials are hidden.

import { attempt } from '../../../runtime/attempt.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { secretsOfRequest } from '../../../runtime/hidden-values.ts';
import { HIDDEN, hideSecrets, rememberSecrets } from '../../../runtime/secrets.ts';
import type { ShownMessage, ShownRequest } from '../../workloads/measures.ts';
import { withoutHtmlSecrets } from './html-secrets.ts';
import { isTokenName } from '../../../runtime/secret-names.ts';

const MAX_LINES = 20;
const MAX_CHARACTERS = 2_000;

export function exchangeLines({ line, sent, status, received, durationMs }: ShownRequest): string[] {
  // The response, or the message of a check, may repeat a credential without its name.
  rememberSecrets(secretsOfRequest(line, Object.fromEntries(sent.headers), sent.body, isCredential));
  return [
    `  > ${shownText(line.replace(/(?<=\?).*/, shownForm))}`,
    ...messageLines(sent).map((each) => `  > ${each}`.trimEnd()),
    `  < ${status} in ${formatDuration(durationMs)}`,
    ...messageLines(received).map((each) => `  < ${each}`.trimEnd()),
    '',
  ];
}

/** Hides secrets, and replaces characters that would control the terminal. */
export function shownText(text: string): string {
  return hideSecrets(text).replaceAll(/[^\P{Cc}\t\n]/gu, '\uFFFD');
}

function messageLines({ headers, body = '' }: ShownMessage): string[] {
  const lines = headers.map(([name, value]) => `${shownText(name)}: ${shownText(headerValue(name, value))}`);
  return body === '' ? lines : [...lines, '', ...bodyLines(body)];
}

/** Hides a secret header value. Cookie names and the authorization scheme are kept, because they help to find mistakes. */
function headerValue(name: string, value: string): string {
  if (/^cookie$/i.test(name)) return value.replaceAll(/=[^;]+/g, `=${HIDDEN}`);
  if (/^set-cookie$/i.test(name)) return value.replace(/^([^=;]*=)[^;]+/, `$1${HIDDEN}`);
  if (!isTokenName(name)) return value;
  const [, scheme = '', rest] = /^([A-Za-z]+ )?(.*)$/s.exec(value) ?? [];
  return rest === 'undefined' || rest === '' ? value : scheme + HIDDEN;
}

function bodyLines(body: string): string[] {
  if (body.includes('\0')) return ['(binary)'];
  const data = attempt((): unknown => JSON.parse(body));
  const hide = (name: string, value: unknown) => {
    if (isCredential(name) && typeof value !== 'boolean') return HIDDEN;
    return typeof value === 'string' ? withoutHtmlSecrets(value) : value;
  };
  const json = data === undefined ? undefined : attempt(() => JSON.stringify(data, hide));
  const isForm = /^[\w.%[\]-]+=\S*$/.test(body);
  const isChanged = json !== undefined && json !== JSON.stringify(data);
  const whole = isChanged ? json : isForm ? shownForm(body) : withoutHtmlSecrets(withoutSecretParts(body));
  const text = shownText(whole.replaceAll('\r\n', '\n')).trimEnd();
  const lines = text.slice(0, MAX_CHARACTERS).split('\n').slice(0, MAX_LINES);
  return lines.join('\n').length < text.length ? [...lines, '(and more)'] : lines;
}

/** Whether a JSON field holds a credential. A field named `code` does not count, because most APIs use it for error codes. */
function isCredential(name: string): boolean {
  return name !== 'code' && isTokenName(name);
}

function shownForm(form: string): string {
  return form.replaceAll(/([^&=]+)=([^&]+)/g, (pair, name: string) => (isTokenName(name) ? `${name}=${HIDDEN}` : pair));
}

/** Hides the values of secret fields in a multipart/form-data body. */
function withoutSecretParts(body: string): string {
  return body.replaceAll(/( name="([^"]*)"\r\n\r\n)[^\r]*/g, (part, head: string, name: string) =>
    isTokenName(name) ? head + HIDDEN : part,
  );
}
