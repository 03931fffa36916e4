// One user on this thread, for trying a scenario's requests without generators. It sends them as the survey does, but without pauses.

import { freshSeed, Random } from '../../runtime/random.ts';
import { abortable } from '../../runtime/wait.ts';
import { connectDrivers, type RunAddresses } from '../load/generators/connect.ts';
import { SingleRounds, type SingleStep } from '../load/generators/single-rounds.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import type { SurveyOptions } from './survey.ts';

export interface RoundFailure {
  readonly code?: string | undefined;
  readonly message?: string | undefined;
  /** Whether a connection to a server outside the run was blocked meanwhile. */
  readonly wasBlocked?: boolean;
}

export interface PlayedRound {
  readonly requests: readonly {
    readonly name: string;
    readonly durationMs: number;
    readonly failure: RoundFailure | undefined;
  }[];
  /** The failure of the first iteration that failed as a whole. */
  readonly failure: RoundFailure | undefined;
}

export interface SingleUser extends AsyncDisposable {
  /** Runs each load once, or each choice of a mix, with one request at a time. @throws the signal's reason */
  readonly playRound: () => Promise<PlayedRound>;
}

/** Connects to a started system. The scenario's own system and hooks are not used. Rejects like `connectDrivers`. */
export async function connectSingleUser(
  scenario: ValidScenario,
  addresses: RunAddresses,
  { clock, signal, outsideGuard }: Pick<SurveyOptions, 'clock' | 'signal' | 'outsideGuard'>,
): Promise<SingleUser> {
  rememberScenarioSecrets(scenario);
  const [rounds, random] = [new SingleRounds(clock), new Random(freshSeed())];
  const intercepted = rounds.intercept({ request() {}, sample() {} });
  const drivers = await connectDrivers({ ...addresses, ...intercepted, scenario, clock, random, setup: { value: undefined } });
  const players = { drivers, started: new Map<string, number>(), generators: 1, random };
  return {
    async playRound() {
      const steps: (SingleStep & { readonly blocked: Pick<RoundFailure, 'wasBlocked'> })[] = [];
      await outsideGuard?.take();
      while (steps.at(-1)?.isRoundOver !== true) {
        const step = await abortable(rounds.step({ originMs: 0, keepsThinkTime: true }, players), signal);
        steps.push({ ...step, blocked: (await outsideGuard?.take())?.length ? { wasBlocked: true } : {} });
      }
      return {
        requests: steps.flatMap(({ requests, blocked }) =>
          requests.map(({ operation, outcome, code, message, sentMs, atMs }) => ({
            name: operation,
            durationMs: atMs - sentMs,
            failure: outcome === 'ok' ? undefined : { code, message, ...blocked },
          })),
        ),
        failure: steps.flatMap(({ failures, blocked }) => failures.map((failure) => ({ ...failure, ...blocked })))[0],
      };
    },
    [Symbol.asyncDispose]: () => drivers.close(),
  };
}
