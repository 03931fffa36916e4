// Builds the load of `windtunnel http` and `windtunnel grpc` from their flags.

import { perSecondOf, type Rate, readAmount, readRate } from '../../runtime/amount.ts';
import { attempt } from '../../runtime/attempt.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { plural } from '../../runtime/numbers.ts';
import type { GrpcWorkload, HttpWorkload, Load } from '../../harness/scenario/scenario.ts';
import { firstGiven, grouped, type Invocation, list, type OptionName, type OptionSpecs, text, wholeNumber } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

export const DEFAULT_RATE = 100;
export const DEFAULT_DURATION = '20s';
export const DEFAULT_VUS = 10;
export const DEFAULT_TIMEOUT = '10s';
/** Limits concurrent requests for --rate without --vus, because each request may need a connection. */
const MAX_VUS = 10_000;

export const LOAD_SHAPE_OPTIONS = grouped('Load', {
  rate: {
    placeholder: 'N[/s|/min]',
    description: "start N requests a second, however long responses take: '200', '1k', '100/min'",
    defaultText: `${DEFAULT_RATE}, without --vus and --iterations`,
  },
  vus: {
    short: 'c',
    placeholder: 'N',
    description: 'N users, who send the next request after the last response; with --rate, the limit on concurrent requests',
  },
  duration: {
    placeholder: 'D',
    description: "how long the load lasts: '30s', '5m'",
    defaultText: DEFAULT_DURATION,
  },
  stage: {
    multiple: true,
    placeholder: 'D:N[/s]',
    description: "go to N users, or N/s requests, within D: '30s:50', '1m:1k/s'; may be repeated; starts from --vus or --rate",
  },
  iterations: {
    short: 'n',
    placeholder: 'N',
    description: `send N requests in all, by ${DEFAULT_VUS} users or --vus`,
  },
  timeout: {
    placeholder: 'D',
    description: 'a request without a response after D has failed',
    defaultText: DEFAULT_TIMEOUT,
  },
  warmup: {
    placeholder: 'D',
    description: "length of the warm-up, which is measured separately; '0s' measures a cold start",
    defaultText: '2s or less, and longer while response times fall; none with --iterations',
  },
});

export interface DescribedLoad {
  readonly load: Load;
  /** A description of the load, such as '100 requests a second for 20s'. */
  readonly how: string;
}

/** Makes an open loop for --rate, a closed one for --vus or --iterations. @throws UsageError */
export function loadOf(
  workload: HttpWorkload | GrpcWorkload,
  invocation: Invocation<typeof LOAD_SHAPE_OPTIONS>,
  timeout: string,
  defaultRate = DEFAULT_RATE,
): DescribedLoad {
  const vus = countOf(invocation, 'vus', 100_000);
  const iterations = countOf(invocation, 'iterations', 1_000_000_000);
  const duration = durationOf(invocation, 'duration');
  // Set the graceful stop to the timeout, so that the last requests are not cut off early.
  const rest = { gracefulStop: timeout, workload };
  if (invocation.options['stage'] !== undefined) return rampOf(invocation, vus, rest);
  if (iterations !== undefined) {
    if (invocation.options['rate'] !== undefined)
      throw new UsageError('--iterations sends as fast as responses arrive; with --rate, use --duration to end the load');
    const users = Math.min(vus ?? DEFAULT_VUS, iterations);
    return {
      load: {
        executor: 'shared-iterations',
        vus: users,
        iterations,
        ...(duration !== undefined && { maxDuration: duration }),
        ...rest,
      },
      how: `${plural(iterations, 'request')} by ${plural(users, 'user')}, each sending the next one after the last response`,
    };
  }
  const lasting = duration ?? DEFAULT_DURATION;
  if (vus !== undefined && invocation.options['rate'] === undefined)
    return {
      load: { executor: 'constant-vus', vus, duration: lasting, ...rest },
      how: `${plural(vus, 'user')} for ${lasting}, each sending the next request after the last response`,
    };
  const rate = rateOf(text(invocation, 'rate') ?? String(defaultRate));
  const { amount, per = '1s' } = rate;
  return {
    load: {
      executor: 'constant-arrival-rate',
      rate: amount,
      ...(per !== '1s' && { timeUnit: per }),
      duration: lasting,
      preAllocatedVUs: vus ?? usersFor(perSecondOf(rate), timeout),
      ...rest,
    },
    how: `${amount} requests ${TIME_WORDS[per] ?? `every ${per}`} for ${lasting}`,
  };
}

const TIME_WORDS: Readonly<Record<string, string>> = { '1s': 'a second', '1m': 'a minute', '1h': 'an hour' };

/**
 * Builds the load for --stage. By default, a stage's target is a number of users, as in k6. Targets are request rates if any
 * target has a unit, or if --rate is given.
 */
function rampOf(
  invocation: Invocation<typeof LOAD_SHAPE_OPTIONS>,
  vus: number | undefined,
  rest: Pick<Load, 'workload'> & { gracefulStop: string },
): DescribedLoad {
  const other = firstGiven(invocation, ['duration', 'iterations']);
  if (other !== undefined) throw new UsageError(`--${other} cannot be used with --stage: the stages say how long the load lasts`);
  const given = list(invocation, 'stage')
    .flatMap((word) => word.split(','))
    .map(stageOf);
  const start = text(invocation, 'rate');
  const isRate = start !== undefined || given.some(({ target }) => target.per !== undefined);
  const stages = given.map(({ duration, target }) => ({ duration, target: perSecondOf(target) }));
  const course = stages.map(({ duration, target }) => `to ${Number(target.toPrecision(6))} in ${duration}`).join(', ');
  if (!isRate) {
    const load = { executor: 'ramping-vus', startVUs: vus ?? 1, stages, gracefulRampDown: rest.gracefulStop, ...rest } as const;
    return { load, how: `from ${plural(load.startVUs, 'user')} ${course}` };
  }
  const startRate = start === undefined ? 0 : perSecondOf(rateOf(start));
  const preAllocatedVUs = vus ?? usersFor(Math.max(startRate, ...stages.map(({ target }) => target)), rest.gracefulStop);
  return {
    load: { executor: 'ramping-arrival-rate', startRate, stages, preAllocatedVUs, ...rest },
    how: `from ${Number(startRate.toPrecision(6))} requests a second ${course}`,
  };
}

function stageOf(word: string): { readonly duration: string; readonly target: Rate } {
  const [duration = '', amount = '', ...more] = word.split(':').map((part) => part.trim());
  const target = readRate(amount);
  if (target !== undefined && more.length === 0 && attempt(() => parseDuration(duration)) !== undefined)
    return { duration, target };
  throw new UsageError(`--stage takes a time and a target, such as 30s:50 for users or 30s:200/s for requests, not '${word}'`);
}

/** Returns the users needed to sustain a rate if every request takes the whole timeout, plus 1 s for late timers. */
function usersFor(perSecond: number, timeout: string): number {
  return Math.max(1, Math.min(MAX_VUS, Math.ceil((perSecond * (parseDuration(timeout) + 1_000)) / 1_000)));
}

/** Parses a count such as '500' or '10k'. */
export function countOf<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  name: OptionName<Specs, string>,
  most: number,
): number | undefined {
  const amount = readAmount(text(invocation, name) ?? '');
  const isValid = amount !== undefined && Number.isInteger(amount) && amount >= 1 && amount <= most;
  return isValid ? amount : wholeNumber(invocation, name, 1, most);
}

export function rateOf(word: string): Rate {
  const rate = readRate(word);
  if (rate !== undefined && rate.amount > 0) return rate;
  throw new UsageError(`--rate takes a number of requests a second above 0 such as 200, 1k or 30/min, not '${word}'`);
}

/**
 * Validates a duration flag and returns it as typed, for the generated scenario.
 * @throws UsageError
 */
export function durationOf<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  name: OptionName<Specs, string>,
): string | undefined {
  const word = text(invocation, name)?.trim();
  if (word === undefined) return undefined;
  try {
    if (parseDuration(word) > 0 || name === 'warmup') return word;
  } catch {
    // Fall through to the error below. The value is usually a bare number, which is refused because tools disagree on its unit.
  }
  throw new UsageError(`--${name} takes a time such as '500ms', '30s' or '5m', not '${word}'`);
}
