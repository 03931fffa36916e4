// Keeps credentials out of results, which are committed, sent around and shown as pages.

import {
  isSecretName,
  type OnSecret,
  secretsOfEnvironment,
  shownBody,
  shownData,
  shownHeader,
  shownUrl,
  shownUser,
} from '../../../runtime/hidden-values.ts';
import { HIDDEN, hideSecrets, rememberSecrets } from '../../../runtime/secrets.ts';
import type { Run } from '../schema.ts';

const ignore: OnSecret = () => {};

/**
 * Hides the values that a scenario sends: queries, headers, bodies, messages and parameters. Applying this function again changes
 * nothing. So the configurations of old and new results can be compared after passing both through it.
 * @param configuration plain JSON
 * @param sent names of further options whose values are sent
 */
export function withoutSecrets<T>(configuration: T, sent: readonly string[] = []): T {
  return mapTexts(shownConfiguration(configuration, ignore, sent), (text) => hideSecrets(text)) as T;
}

/**
 * Remembers the secrets of a scenario and of the environment, so that they are also hidden if a server repeats them. Some values
 * are hidden only as a precaution, because their names do not say whether they are secret. Such a value is not remembered if the
 * scenario's description contains it, because the author then wants it shown.
 * @param variables names of the environment variables that the scenario reads
 */
export function rememberSecretsOf(configuration: unknown, variables: readonly string[] = [], sent: readonly string[] = []): void {
  const plain = JSON.parse(JSON.stringify(configuration)) as { readonly description?: string };
  const [named, others] = [secretsOfEnvironment(process.env), secretsOfEnvironment(process.env, variables)];
  shownConfiguration(plain, (secret, name) => (isSecretName(name) ? named : others).push(secret), sent);
  rememberSecrets(named);
  const description = hideSecrets(plain.description ?? '');
  rememberSecrets(others.filter((value) => !description.includes(value)));
}

function shownConfiguration(value: unknown, onSecret: OnSecret, sent: readonly string[], name = ''): unknown {
  if (name === 'body' && typeof value === 'string') return shownBody(value, onSecret);
  if (['body', 'request', 'params', 'env', ...sent].includes(name)) return shownData(value, onSecret);
  if (typeof value === 'string') return name === 'url' || /^[a-z\d+.-]+:\/\//i.test(value) ? shownUrl(value, onSecret) : value;
  if (Array.isArray(value)) return value.map((each) => shownConfiguration(each, onSecret, sent));
  if (typeof value !== 'object' || value === null) return value;
  const shownEntry = (key: string, each: unknown): unknown => {
    // The keys here are names that the user chose, so a load or service named 'request' must not be treated as that option.
    if (['loads', 'services', 'checks'].includes(name)) return shownConfiguration(each, onSecret, sent);
    if (typeof each !== 'string') return shownConfiguration(each, onSecret, sent, key);
    if (name === 'headers' || name === 'metadata') return shownHeader(key, each, onSecret);
    // Hide options whose names suggest a secret. User-defined workloads, systems and faults may have such options.
    if (/(password|passphrase|secret|token|api_?key)$/i.test(key)) return shownData(each, onSecret, key);
    return shownConfiguration(each, onSecret, sent, key);
  };
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, shownEntry(key, each)]));
}

type Shown = (value: string, onSecret: OnSecret) => string;

const shownHeaderLine: Shown = (line, onSecret) => {
  const [, start, name = '', value = ''] = /^(([^:\s]+):\s*)(.*)$/s.exec(line) ?? [];
  return start === undefined ? shownHeader('', line, onSecret) : start + shownHeader(name, value, onSecret);
};
const shownBodyOrFile: Shown = (body, onSecret) => (body.startsWith('@') ? body : shownBody(body, onSecret));

/**
 * Command-line flags whose values may be secret, each with the function that hides them. Short flags may be combined, as in
 * '-kH'.
 */
const FLAGS: readonly (readonly [RegExp, Shown])[] = [
  [/^(-[kLsSgGIv]*H|--header(?:=|$))(.*)/s, shownHeaderLine],
  [/^(-[kLsSgGIv]*u|--user(?:=|$))(.*)/s, shownUser],
  [/^(--pass(?:=|$))(.*)/s, (phrase, onSecret) => shownData(phrase, onSecret, 'passphrase') as string],
  [/^(-[kLsSgGIv]*b|--cookie(?:=|$))(.*)/s, (cookies, onSecret) => shownHeader('cookie', cookies, onSecret)],
  [/^(-[kLsSgGIv]*F|--form(?:=|$))(.*)/s, (field, onSecret) => (/^[^=]*=[@<]/.test(field) ? field : shownBody(field, onSecret))],
  [/^(-[kLsSgGIv]*[xe]|--(?:proxy|url|referer)(?:=|$))(.*)/s, shownUrl],
  [/^(--(?:data-raw|data-urlencode|form-string)(?:=|$))(.*)/s, shownBody],
  [/^(-[kLsSgGIv]*d|--(?:data|data-[a-z]+|json)(?:=|$))(.*)/s, shownBodyOrFile],
];

/** Hides the secrets of a command line, and remembers them. */
export function commandWithoutSecrets(args: readonly string[]): string[] {
  const found = secretsOfEnvironment(process.env);
  const onSecret: OnSecret = (secret) => void found.push(secret);
  let ofNext: Shown | undefined;
  const kept = args.map((arg) => {
    const ofThis = ofNext;
    ofNext = undefined;
    if (ofThis !== undefined) return ofThis(arg, onSecret);
    for (const [pattern, shown] of FLAGS) {
      const [, flag, value = ''] = pattern.exec(arg) ?? [];
      if (flag === undefined) continue;
      if (value === '' && !flag.endsWith('=')) ofNext = shown;
      return value === '' ? arg : flag + shown(value, onSecret);
    }
    // Find URLs after a prefix too, as in 'otlp=URL' and '--traces=otlp=URL'. A URL must have a scheme, so that globs and
    // thresholds are not mistaken for URLs.
    const [, start = '', url] = /^((?:[\w-]+=)*)([a-z\d+.-]+:\/\/.*)$/is.exec(arg) ?? [];
    if (url !== undefined) return start + shownUrl(url, onSecret);
    return args[0] === 'http' && !arg.startsWith('-') ? shownUrl(arg, onSecret) : arg;
  });
  rememberSecrets(found);
  return kept.map((arg) => hideSecrets(arg));
}

/** Whether a stored command line has hidden secrets, so that it cannot be run again as it is. */
export function hasHiddenValues(args: readonly string[]): boolean {
  return args.some((arg) => arg.includes(HIDDEN));
}

/** Fields of a result that may quote a server, a program or a user's function. */
const QUOTING = new Set([
  'description',
  'error',
  'explanation',
  'invalid',
  'labels',
  'lastLines',
  'lostBecause',
  'message',
  'missing',
  'note',
  'notes',
  'observations',
  'reason',
  'reasons',
  'stack',
  'statusReason',
]);

/** Hides remembered secrets in all fields of a result that may quote outside text. */
export function runWithoutSecrets(run: Run): Run {
  return mapTexts(run, (text, name) => (QUOTING.has(name) ? hideSecrets(text) : text)) as Run;
}

function mapTexts(value: unknown, change: (text: string, name: string) => string, name = ''): unknown {
  if (typeof value === 'string') return change(value, name);
  if (Array.isArray(value)) return value.map((each) => mapTexts(each, change, name));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, mapTexts(each, change, key)]));
}
