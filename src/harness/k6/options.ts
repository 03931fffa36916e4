// Reads the `options` of a script, apart from its loads and thresholds. As in k6, variables such as K6_VUS override them.

import { isIP } from 'node:net';
import { z } from 'zod';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { parseK6Duration } from './duration.ts';
import { parseSwitch } from './parse-switch.ts';
import { parseStatistic } from './thresholds.ts';
import { tlsAuthOption } from './tls-auth.ts';

export type WrittenOptions = Readonly<Record<string, unknown>>;

const flag = z.boolean('must be true or false').default(false);
const count = (fallback: number): z.ZodType<number> =>
  // Numbers from __ENV are text.
  z
    .preprocess(
      (input) => (typeof input === 'string' && /^\d+$/.test(input) ? Number(input) : input),
      z.int('must be a whole number').min(0, 'must be >= 0'),
    )
    .default(fallback);
const duration = (fallback: string): z.ZodType<number> =>
  z
    .unknown()
    .prefault(fallback)
    .transform((input, { issues }) => {
      try {
        return parseK6Duration(input, 'it');
      } catch (error) {
        issues.push({ code: 'custom', input, message: errorMessage(error).replace(/^it /, '') });
        return z.NEVER;
      }
    });

const schema = z.object({
  batch: count(20),
  batchPerHost: count(6),
  discardResponseBodies: flag,
  dns: z
    .preprocess(
      parseDns,
      z.object({
        select: z.enum(['first', 'random', 'roundRobin'], "must be 'first', 'random' or 'roundRobin'").optional(),
        policy: z.string('must be text').optional(),
        ttl: z.unknown().optional(),
      }),
    )
    .default({}),
  handleSummaryTimeout: duration('120s'),
  hosts: z
    .record(
      z.string(),
      z
        .string()
        .refine(
          (address) => isIP(address) !== 0 || isIP(URL.parse(`http://${address}`)?.hostname.replaceAll(/[[\]]/g, '') ?? '') !== 0,
          'must be an IP address, with or without a port',
        ),
    )
    .default({}),
  insecureSkipTLSVerify: flag,
  maxRedirects: count(10),
  minIterationDuration: duration('0s'),
  noConnectionReuse: flag,
  noCookiesReset: flag,
  noSetup: flag,
  noTeardown: flag,
  noVUConnectionReuse: flag,
  rps: count(0),
  setupTimeout: duration('60s'),
  summaryTimeUnit: z.enum(['', 's', 'ms', 'us'], "must be 's', 'ms' or 'us'").default(''),
  summaryTrendStats: z
    .array(
      z.string().refine((text) => parseStatistic(text, 'trend') !== undefined, "must be a statistic such as 'avg' or 'p(99)'"),
    )
    .default(['avg', 'min', 'med', 'max', 'p(90)', 'p(95)']),
  tags: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()], 'must be text').optional()).default({}),
  teardownTimeout: duration('60s'),
  throw: flag,
  tlsAuth: tlsAuthOption,
  userAgent: z.string('must be text').optional(),
});

export type ScriptOptions = z.output<typeof schema>;

/** Options that loads.ts and thresholds.ts read. */
const READ_ELSEWHERE = ['vus', 'duration', 'iterations', 'stages', 'scenarios', 'thresholds'];

/** Options that change neither the requests nor the verdict. */
const WITHOUT_EFFECT = [
  'cloud',
  'ext',
  'httpDebug',
  'linger',
  'noColor',
  'noUsageReport',
  'quiet',
  'summaryMode',
  'systemTags',
  'vusMax',
];

/** Variables of k6 that have no option in a script, with what to use instead. */
const VARIABLES_WITHOUT_EFFECT: ReadonlyMap<string, string> = new Map([
  ['K6_WEB_DASHBOARD', 'use --ui'],
  ['K6_ADDRESS', "--address serves no REST API. Use --ui for a live page, or --metrics-port for the run's metrics"],
  ['K6_NEW_MACHINE_READABLE_SUMMARY', 'the summary keeps the format of earlier k6 versions'],
]);

const RESOLVING = "each new connection asks the system's resolver, and prefers the IP version that it puts first";
const MISSING: ReadonlyMap<string, string> = new Map([
  ...['blacklistIPs', 'blockHostnames'].map((name) => [name, 'remove the requests to these hosts from the script'] as const),
  ...['executionSegment', 'executionSegmentSequence'].map((name) => [name, '--agents divides a load among machines'] as const),
  ...['tlsVersion', 'tlsCipherSuites'].map(
    (name) => [name, "remove it: Node's flags, such as NODE_OPTIONS=--tls-max-v1.2, choose versions and ciphers"] as const,
  ),
  ['localIPs', '--agents sends the load from several machines'],
  ['paused', 'remove it, because a run cannot start paused'],
  ['tlsAIAFetch', 'remove it, and name a file with the missing certificates in NODE_EXTRA_CA_CERTS'],
]);

const KNOWN = [...Object.keys(schema.shape), ...READ_ELSEWHERE, ...WITHOUT_EFFECT, ...MISSING.keys()];

/** Options that have no variable, or whose variable is a setting of the job. */
const WITHOUT_VARIABLE = ['scenarios', 'thresholds', 'hosts', 'tlsAuth', 'noColor', 'noUsageReport', 'quiet', 'summaryMode'];

/** Returns the options that the environment sets, such as `vus` for K6_VUS. */
export function optionsOfEnvironment(environment: Readonly<Record<string, string | undefined>>): WrittenOptions {
  const pairs = (text: string): string[][] => text.split(',').map((pair) => pair.trim().split(/:(.*)/s, 2));
  const read = (name: string, text: string): unknown => {
    if (name === 'stages') return pairs(text).map(([stage, target]) => ({ duration: stage, target: Number(target) }));
    if (name === 'tags') return Object.fromEntries(pairs(text));
    if (name === 'summaryTrendStats') return text.split(',').map((each) => each.trim());
    if (name === 'userAgent') return text;
    if (Reflect.get(schema.shape, name) === flag) return parseSwitch(text) ?? text;
    return text === 'true' || text === 'false' ? text === 'true' : /^\d+$/.test(text) ? Number(text) : text;
  };
  return Object.fromEntries(
    KNOWN.filter((name) => !WITHOUT_VARIABLE.includes(name)).flatMap((name) => {
      const variable = `K6_${name.replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/g, '_').toUpperCase()}`;
      const text = environment[variable];
      return text === undefined || text === '' ? [] : [[name, read(name, text)]];
    }),
  );
}

/** Returns a note for each variable of k6 that changes nothing here. */
export function describeIgnoredVariables(variables: Readonly<Record<string, string | undefined>>): string[] {
  return [...VARIABLES_WITHOUT_EFFECT]
    .filter(([name]) => !['', 'false'].includes(variables[name] ?? ''))
    .map(([name, advice]) => `${name} has no effect here; ${advice}`);
}

/** Reads the text form of the option `dns`, such as 'ttl=5m,select=first' in K6_DNS. */
function parseDns(dns: unknown): unknown {
  return typeof dns === 'string' ? Object.fromEntries(dns.split(',').map((pair) => pair.split('=', 2))) : dns;
}

/** Returns the options with their defaults, and adds sentences to `problems` and `notes`. */
export function readOptions(written: WrittenOptions, problems: string[], notes: string[]): ScriptOptions {
  const given = Object.entries(written).filter(([, value]) => value !== undefined && value !== null);
  for (const [name, value] of given) {
    const advice = MISSING.get(name);
    const isSet = value !== false && value !== '' && !(typeof value === 'object' && Object.keys(value as object).length === 0);
    if (advice !== undefined && isSet) problems.push(`options.${name} is not available; ${advice}`);
    else if (WITHOUT_EFFECT.includes(name) && isSet) notes.push(`options.${name} has no effect here; you can remove it`);
    else if (!KNOWN.includes(name))
      notes.push(`options.${name} is not an option of k6, and has no effect${didYouMean(name, KNOWN)}`);
  }
  const parsed = schema.safeParse(Object.fromEntries(given));
  problems.push(...(parsed.error?.issues ?? []).map(({ path, message }) => `options.${path.join('.')} ${message}`));
  const { policy, ttl } = parsed.data?.dns ?? {};
  if (policy?.includes('IPv6') === true)
    problems.push(`options.dns.policy is not available; ${RESOLVING}. Name an address in the option hosts`);
  else if ((policy ?? ttl) !== undefined) notes.push(`options.dns has no effect here, apart from select: ${RESOLVING}`);
  return parsed.data ?? defaultOptions();
}

export function defaultOptions(): ScriptOptions {
  return schema.parse({});
}
