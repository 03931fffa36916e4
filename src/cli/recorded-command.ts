// Hides the secrets in the command line that a result records. The command's own options say what each value is, because one
// letter has several meanings: -e is a variable for `run`, and a URL for `http`.

import { basename } from 'node:path';
import {
  type OnSecret,
  secretsOfEnvironment,
  shownBody,
  shownData,
  shownHeader,
  shownUrl,
  shownUser,
} from '../runtime/hidden-values.ts';
import { isSecretName, SECRET_FLAG } from '../runtime/secret-names.ts';
import { declarePublicNames, HIDDEN, hideSecrets, rememberSecrets } from '../runtime/secrets.ts';
import { findTokens } from '../runtime/tokens.ts';
import type { CommandLine, OptionSpec } from './command.ts';
import { mayNameOperation } from '../harness/result/routes/find-operation.ts';

/** Returns a value without its secrets, and reports those that other texts may repeat. */
type HidingRule = (value: string, onSecret: OnSecret) => string;

/** A URL must have a scheme here, so that globs and thresholds are not mistaken for URLs. */
const hideInUrls: HidingRule = (text, onSecret) =>
  text.replaceAll(/\b[a-z][a-z\d+.-]{0,30}:\/\/.*/gis, (url) => shownUrl(url, onSecret));

/** Matches an argument such as localhost:3000/items, which names a running system. */
const HOST_AND_PATH = /^([\w.-]+|\[[\da-f:]+\]):\d+\//i;

const hidePassword: HidingRule = (value, onSecret) => shownData(value, onSecret, 'password') as string;

const hideHeader: HidingRule = (line, onSecret) => {
  // '@headers.txt' names a file of headers.
  if (/^@[^:]+$/.test(line)) return line;
  const [, start, name = '', value = ''] = /^(([^:\s]+):\s*)(.*)$/s.exec(line) ?? [];
  return start === undefined ? shownHeader('', line, onSecret) : start + shownHeader(name, value, onSecret);
};

const hideBody: HidingRule = (body, onSecret) => (body.startsWith('@') ? body : shownBody(body, onSecret));

/** The value of a field is not encoded, so an '&' is part of it. */
const hideField: HidingRule = (field, onSecret) => {
  const [, start = '', name = '', value = field] = /^(([\w.[\]-]+)=)(?!=*$)(.*)$/s.exec(field) ?? [];
  return start + (shownData(value, onSecret, name) as string);
};

const hideAssignment: HidingRule = (assignment) => assignment.slice(0, assignment.indexOf('=') + 1) + HIDDEN;

/** Shortest token that is hidden in a variable of a shell command. */
const MIN_VARIABLE_LENGTH = 8;
/** Matches names such as BenchmarkSHA256Sum1K, which have the form of a token. */
const BENCHMARK_NAME = /[Bb]ench|^(BM_|test_|Test)/;

/** Not every secret name has a secret value: `--key-size 2048`, `--auth basic` and `--key-type ed25519` select benchmarks. */
function isPassword(name: string, value: string): boolean {
  if (name.startsWith('--no-') || /^[-$]/.test(value)) return false;
  return SECRET_FLAG.test(name) || (isSecretName(name) && !/^[a-z]{0,15}\d{0,7}(,\d+)*$/.test(value));
}

/** Hides only likely credentials, because a command's other arguments name the benchmarks that it reports. */
const hideInShellCommand: HidingRule = (command, onSecret) => {
  const args = (command.match(/(?:"[^"]*"|'[^']*'|[^\s"';&|])+/g) ?? []).map((arg) => arg.replaceAll(/(["'])(.*?)\1/gs, '$2'));
  for (const [at, arg] of args.entries()) {
    const flag = /^-[\w.-]+$/.exec(args[at - 1] ?? '')?.[0] ?? '';
    const [, name = flag, value = arg] = /^([\w.-]+)=(.*)$/s.exec(arg) ?? [];
    hideInUrls(value, onSecret);
    if (/^(-H|--header)$/.test(name)) hideHeader(value, onSecret);
    else if (/^(-u|--user)$/.test(name) && value.includes(':')) shownUser(value, onSecret);
    else if (isPassword(name, value)) hidePassword(value, onSecret);
    const isVariable = /^\w/.test(name);
    const tokens = isVariable ? findTokens(value, MIN_VARIABLE_LENGTH) : findTokens(value).filter((token) => /\d/.test(token));
    for (const token of tokens) if (!BENCHMARK_NAME.test(token)) onSecret(token, name);
  }
  return command;
};

const hideSettingValue = (name: string, value: string, onSecret: OnSecret): string =>
  isPassword(name, value) ? hidePassword(value, onSecret) : hideInUrls(value, onSecret);

const hideSetting: HidingRule = (setting, onSecret) => {
  const [, name = '', values = setting] = /^([^=]*)=(.*)$/s.exec(setting) ?? [];
  const shown = values.split(/(?<!\\),/).map((value) => hideSettingValue(name, value, onSecret));
  return setting.slice(0, setting.length - values.length) + shown.join(',');
};

/** Returns one value of `sweep --vary` without its secrets. */
export function showSetting(name: string, value: string): string {
  return hideSettingValue(name, value, () => {});
}

/** Placeholders of values that say what to do and where, and hold no credential. */
const HARMLESS = `N D R DURATION SIZE BYTES SHARE PERCENT RATIO SEED I/N N[/s|/min] D:N[/s] D:USERS [KIND:]SHARE [METRIC:]EXPR
  SHARE|DURATION FILE FILE.ts DIR PATH GLOB NAME[=FILE] FILE|URL WHERE KIND=WHERE IMAGE OS/CPU REF REF..REF COMMIT
  PORT HOST:PORT [HOST:]PORT HOST:PORT,... HOST:PORT:ADDRESS ID=HOST:PORT ID=HOST:PORT,...
  NAME NAMES ID KIND KINDS LIST METHOD MODEL M FORMAT PATTERN TESTS DEPENDENCY WEAKNESS LABEL=VALUE TAINT
  kubernetes[=CONTEXT] on|off true|false own|head absent|unknown windtunnel|etcd`.split(/\s+/);

/** Rules by placeholder, and by flag where the placeholder does not say enough. */
const RULES: ReadonlyMap<string, HidingRule> = new Map<string, HidingRule>([
  ...HARMLESS.map((placeholder) => [placeholder, hideInUrls] as const),
  ['URL', shownUrl],
  ["'NAME: VALUE'", hideHeader],
  ['BODY', hideBody],
  ['JSON', hideBody],
  ['VALUE', shownBody],
  ['NAME:PASSWORD', shownUser],
  ['PHRASE', hidePassword],
  ['NAME=VALUE', hideField],
  ['NAME=VALUE,...', hideSetting],
  ['KEY=VALUE', hideAssignment],
  ['COMMAND', hideInShellCommand],
  // `setVariables` and `rememberSecretsOf` decide whether other texts are searched for the value.
  ['--env', hideAssignment],
  ['--url', shownUrl],
  ['--data-raw', shownBody],
  ['--form', (field, onSecret) => (/^[^=]*=[@<]/.test(field) ? field : hideField(field, onSecret))],
  ['--cookie', (cookies, onSecret) => shownHeader('cookie', cookies, onSecret)],
  ['--user-agent', hideInUrls],
]);

/** Returns undefined for a kind of value that has no rule yet. Such a value is hidden as a whole. */
export function findHidingRule(name: string, { placeholder = '' }: OptionSpec): HidingRule | undefined {
  return RULES.get(`--${name}`) ?? RULES.get(placeholder);
}

/** Returns the command's name and arguments without secrets. From now on, `hideSecrets` hides them too. */
export function recordCommand({ line }: { readonly line?: CommandLine }): string[] {
  if (line === undefined) return [];
  const found = secretsOfEnvironment(process.env);
  const collect: OnSecret = (secret, name) => {
    if (!mayNameOperation(name, secret)) found.push(secret);
  };
  const args = [...line.args];
  for (const { at, value, option } of line.values) {
    const ruleOfArguments = line.command === 'http' || HOST_AND_PATH.test(value) ? shownUrl : hideInUrls;
    const rule = option === undefined ? ruleOfArguments : (findHidingRule(option.name, option.spec) ?? hidePassword);
    if (value !== '') args[at] = (args[at] ?? '').slice(0, -value.length) + rule(value, collect);
    // The parser has added '=' to a flag whose value was left out.
    else if (option?.spec.valueIfMatches !== undefined) args[at] = `--${option.name}`;
  }
  declarePublicNames([basename(process.cwd())]);
  rememberSecrets(found);
  return [line.command, ...args.map((arg) => hideSecrets(arg))];
}
