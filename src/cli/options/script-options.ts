// The flags of `run` for k6 scripts, and -e, which scenarios can use too.

import { existsSync } from 'node:fs';
import { rememberTokens } from '../../runtime/secrets.ts';
import { findTokens } from '../../runtime/tokens.ts';
import { GIVEN_NAMES, givenNames } from '../../harness/k6/given-variables.ts';
import { isK6Script } from '../../harness/k6/recognise.ts';
import type { LoadOverrides } from '../../harness/scenario/load-overrides.ts';
import { firstGiven, grouped, type Invocation, list, type OptionSpec, wholeNumber } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

const MAX_ITERATIONS = 1_000_000_000;

export const ENV_OPTION = {
  short: 'e',
  multiple: true,
  placeholder: 'NAME=VALUE',
  description: 'set an environment variable, which a k6 script reads in __ENV; may be repeated',
} satisfies OptionSpec;

export const SCRIPT_OPTIONS = grouped('k6 scripts', {
  iterations: {
    short: 'i',
    placeholder: 'N',
    description: 'run the default function N times in all',
    defaultText: "the script's",
  },
  stage: {
    short: 's',
    multiple: true,
    placeholder: 'D:USERS',
    description: "ramp to this number of users within D, as in '30s:10'; may be repeated",
    defaultText: "the script's",
  },
  strict: { description: 'judge as in a scenario: also a late generator and unfinished iterations count' },
});

/** Adds the variables of -e to the environment. The error omits the argument, which may be a secret. @throws UsageError */
export function setVariables(invocation: Invocation<{ env: typeof ENV_OPTION }>, environment = process.env): void {
  for (const assignment of list(invocation, 'env')) {
    const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(assignment) ?? [];
    if (name === undefined) throw new UsageError('-e takes NAME=VALUE, with a name of letters, digits and _');
    environment[name] = value;
    rememberTokens(findTokens(value));
    environment[GIVEN_NAMES] = [...givenNames(environment), name].join();
  }
}

/**
 * Passes the flags for the size of the load to k6 scripts, in the variables that k6 defines for them. Every thread that loads a
 * script then sees the same options.
 * @throws UsageError
 */
export function passLoadToScripts(
  invocation: Invocation<typeof SCRIPT_OPTIONS>,
  { vus, durationMs }: LoadOverrides,
  environment = process.env,
): void {
  const { positionals } = invocation;
  const scripts = positionals.filter((path) => existsSync(path) && isK6Script(path));
  const given = firstGiven(invocation, ['iterations', 'stage', 'strict']);
  if (scripts.length === 0) {
    if (given !== undefined) throw new UsageError(`--${given} requires the path of a k6 script`);
    return;
  }
  const values = {
    K6_VUS: vus,
    K6_DURATION: durationMs === undefined ? undefined : `${durationMs}ms`,
    K6_ITERATIONS: wholeNumber(invocation, 'iterations', 1, MAX_ITERATIONS),
    K6_STAGES: list(invocation, 'stage').join() || undefined,
  };
  // As in k6, a flag for the length of the test replaces all variables for that.
  if ((values.K6_DURATION ?? values.K6_ITERATIONS ?? values.K6_STAGES) !== undefined)
    for (const name of ['K6_DURATION', 'K6_ITERATIONS', 'K6_STAGES'])
      if (!givenNames(environment).includes(name)) delete environment[name];
  for (const [name, value] of Object.entries(values)) {
    if (value === undefined) continue;
    environment[name] = String(value);
    environment[GIVEN_NAMES] = givenNames(environment)
      .filter((other) => other !== name)
      .join();
  }
}
