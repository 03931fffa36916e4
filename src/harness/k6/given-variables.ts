// The variables that the flag -e has given to a script. Unlike those of the environment, they set no options, as in k6, and
// agents get them too.

import { SECRET_K6_VARIABLE } from '../../runtime/secret-names.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** The variable that lists their names, so that every thread of a run knows them. */
export const GIVEN_NAMES = 'WINDTUNNEL_GIVEN_VARIABLES';

/** The variable that has the `ScriptFlags` as JSON, so that every thread of a run knows them. */
export const SCRIPT_FLAGS = 'WINDTUNNEL_SCRIPT_FLAGS';

/** The command-line settings of a script, besides the size of its load. */
export interface ScriptFlags {
  /** The values of flags, under the names of their variables, such as K6_RPS. The script does not see them in `__ENV`. */
  readonly variables?: Environment;
  readonly tags?: Readonly<Record<string, string>>;
  /** The options of --config, which the script's own override. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** The copy of a script that came from standard input. */
  readonly stdinPath?: string | undefined;
}

export function scriptFlagsOf(environment: Environment): ScriptFlags {
  return JSON.parse(environment[SCRIPT_FLAGS] ?? '{}') as ScriptFlags;
}

export function givenNames(environment: Environment): string[] {
  return environment[GIVEN_NAMES]?.match(/\w+/g) ?? [];
}

/** Returns the variables that set options of a script, such as K6_VUS. */
export function optionVariables(environment: Environment): Environment {
  const given = givenNames(environment);
  const set = Object.entries(environment).filter(([name]) => name.startsWith('K6_') && !given.includes(name));
  return { ...Object.fromEntries(set), ...scriptFlagsOf(environment).variables };
}

/** Returns the variables that an agent needs to read the same options and addresses from a script as the run. */
export function variablesForAgents(environment: Environment): Environment {
  const given = givenNames(environment);
  // Other variables of k6, such as K6_CLOUD_TOKEN, may be secrets that the script does not need.
  const options = Object.entries(optionVariables(environment)).filter(([name]) => !SECRET_K6_VARIABLE.test(name));
  return Object.fromEntries([
    ...options,
    ...given.map((name) => [name, environment[name]] as const),
    [GIVEN_NAMES, given.join()],
    ...(SCRIPT_FLAGS in environment ? [[SCRIPT_FLAGS, environment[SCRIPT_FLAGS]] as const] : []),
  ]);
}
