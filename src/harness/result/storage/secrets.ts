// Keeps credentials out of results, which are committed, sent around and shown as pages.

import {
  type OnSecret,
  secretsOfEnvironment,
  shownBody,
  shownData,
  shownHeader,
  shownUrl,
} from '../../../runtime/hidden-values.ts';
import { findQueryWords } from '../../../runtime/query-words.ts';
import { isSecretName, SECRET_OPTION } from '../../../runtime/secret-names.ts';
import { declarePublicNames, HIDDEN, hideSecrets, hideTokens, rememberSecrets } from '../../../runtime/secrets.ts';
import { findTokens } from '../../../runtime/tokens.ts';
import type { Run } from '../schema.ts';
import { mayNameOperation } from '../routes/find-operation.ts';

const SETTING = /(^|_)(MODE|ENV|ENVIRONMENT|STAGE|SCENARIO|FLOW|PROFILE|TYPE|REGION|NAME|VERSION)$/i;

/**
 * Hides the values that a scenario sends: queries, headers, bodies, messages and parameters. Applying this function again changes
 * nothing. So the configurations of old and new results can be compared after passing both through it.
 * @param configuration plain JSON
 * @param sent names of further options whose values are sent
 */
export function withoutSecrets<T>(configuration: T, sent: readonly string[] = []): T {
  const shown = mapTexts(shownConfiguration(configuration, undefined, sent), (text) => hideSecrets(text)) as T;
  const urls = listWorkloads(configuration).map(({ url }) => url);
  const showWords = findQueryWords(urls);
  for (const [at, workload] of listWorkloads(shown).entries()) workload.url = showWords(workload.url, urls[at] ?? '');
  return shown;
}

/** Returns the workloads of a configuration that have a URL. */
function listWorkloads(configuration: unknown): { url: string }[] {
  const loads = (configuration as { loads?: Record<string, { workload?: { url?: unknown } } | null> } | null)?.loads ?? {};
  const workloads = Object.values(loads).map((load) => load?.workload);
  return workloads.filter((workload): workload is { url: string } => typeof workload?.url === 'string');
}

/**
 * Remembers the secrets of a scenario and of the environment, so that they are also hidden if a server repeats them. Some values
 * are hidden only as a precaution, because their names do not say whether they are secret. Such a value is not remembered if the
 * scenario's description contains it, because the author then wants it shown.
 * @param variables names of the environment variables that the scenario reads
 * @param given names of the variables of -e, which any module of the scenario may read
 */
export function rememberSecretsOf(
  configuration: unknown,
  variables: readonly string[] = [],
  sent: readonly string[] = [],
  given: readonly string[] = [],
): void {
  const plain = JSON.parse(JSON.stringify(configuration)) as { readonly name?: string; readonly description?: string };
  if (plain.name !== undefined) declarePublicNames([plain.name]);
  const named = secretsOfEnvironment(process.env);
  const others: string[] = [];
  const collect: OnSecret = (secret, name) => {
    if (!mayNameOperation(name, secret)) (isSecretName(name) ? named : others).push(secret);
  };
  const shown = JSON.stringify(shownConfiguration(plain, collect, sent));
  const searched = [...variables, ...given].filter((name) => {
    const value = process.env[name] ?? '';
    // The configuration must hide the same words as those of stored results, or the loads would count as different.
    return shown.includes(value) ? variables.includes(name) : !isSetting(name, value);
  });
  // A generated scenario reads a whole query from a variable, and its first field then seems to include the others.
  others.push(
    ...secretsOfEnvironment(process.env, searched, (field, value) => mayNameOperation(field, value.replace(/&.*/s, ''))),
  );
  rememberSecrets(named);
  const description = hideSecrets(plain.description ?? '');
  rememberSecrets(others.filter((value) => !description.includes(value)));
}

/** Whether a variable selects what to run, as in MODE=add-to-cart. Requests and checks are often named after such a value. */
function isSetting(name: string, value: string): boolean {
  return SETTING.test(name) && /^[\w .-]+$/.test(value) && findTokens(value).length === 0;
}

function shownConfiguration(value: unknown, onSecret: OnSecret | undefined, sent: readonly string[], name = ''): unknown {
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
    if (SECRET_OPTION.test(key)) return shownData(each, onSecret, key);
    return shownConfiguration(each, onSecret, sent, key);
  };
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, shownEntry(key, each)]));
}

/** Whether a stored command line has hidden secrets, so that it cannot be run again as it is. */
export function hasHiddenValues(args: readonly string[]): boolean {
  return args.some((arg) => arg.includes(HIDDEN));
}

/** Fields of documents that may quote a server, a program or a user's function. 'a.b' is the field b of a, or of a's items. */
const QUOTING = new Set(
  `description doubt doubts error explanation failedTeardown invalid labels lastLines lateness lostBecause message missing note
  notes observations open problem reason reasons restartedBecause stack statusReason stoppedBecause telemetryGaps warnings
  causes.name plan.routes counted.route subjects.part subjects.figure diagnosis.summary`.split(/\s+/),
);

/**
 * Hides secrets in the quoting fields of plain data. Ids, paths and enum values stay, because a secret may be a word of them.
 * @param more further fields, in the form of `QUOTING`
 */
export function documentWithoutSecrets<T>(document: T, more: readonly string[] = []): T {
  const fields = new Set([...QUOTING, ...more]);
  return mapTexts(document, (text, name, path) => (fields.has(name) || fields.has(path) ? hideSecrets(text) : text)) as T;
}

/** Hides remembered secrets in all fields of a result that may quote outside text. */
export function runWithoutSecrets(run: Run): Run {
  const scenarios = run.scenarios.map((scenario) => withoutTokens(scenario));
  const questions = run.questions && {
    questions: mapTexts(run.questions, (text, name) => (QUOTING.has(name) ? text : hideTokens(text))),
  };
  return documentWithoutSecrets({ ...run, scenarios, ...questions }) as Run;
}

/** Hides tokens also in the names of requests, checks and tags. The scenario's name and paths stay, because they lead to files. */
export function withoutTokens<T extends { readonly name: string }>(scenario: T): T {
  const hide = (text: string): string =>
    text === scenario.name || text.startsWith(`${scenario.name}/`) ? text : hideTokens(text);
  // A key in camel case may be a field of the schema.
  return mapTexts(scenario, hide, (key) => (/^[a-z][A-Za-z\d]*$/.test(key) ? key : hide(key))) as T;
}

export function mapTexts(
  data: unknown,
  change: (text: string, name: string, path: string) => string,
  changeKey = (key: string): string => key,
): unknown {
  const visit = (value: unknown, name: string, parent: string): unknown => {
    if (typeof value === 'string') return change(value, name, `${parent}.${name}`);
    if (Array.isArray(value)) return value.map((each) => visit(each, name, parent));
    if (Object.prototype.toString.call(value) !== '[object Object]') return value;
    return Object.fromEntries(Object.entries(value as object).map(([key, each]) => [changeKey(key), visit(each, key, name)]));
  };
  return visit(data, '', '');
}
