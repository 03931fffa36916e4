// Suggests what to run next.

import { metricNameOf } from '../../../result/metric-names.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { hasHiddenValues } from '../../../result/storage/secrets.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import { quoteShellWord } from '../../../../runtime/shell-word.ts';

export interface NextStep {
  readonly command: string;
  readonly why: string;
}

/** Returns at most three commands. */
export function nextSteps(run: Run): NextStep[] {
  return stepsAfter(run).map(({ command, why }) => ({
    command,
    why: hasHiddenValues([command]) ? `${why}, with your values in place of ***` : why,
  }));
}

function stepsAfter(run: Run): NextStep[] {
  const steps: NextStep[] = [];
  const find = (is: (scenario: ScenarioResult) => boolean) => run.scenarios.find(is);
  const again = (scenario: ScenarioResult, why: string) => {
    const command = runAgain(run, scenario);
    // If several reasons suggest the same command, show it once, with the first and most serious reason.
    if (!steps.some((step) => step.command === command)) steps.push({ command, why: why + withVariables(run, scenario) });
  };
  if (run.exit.code === EXIT.interrupted) steps.push({ command: commandLine(run.command), why: 'from the beginning' });
  const violated = find(({ verdicts }) => verdicts.correct === 'violated' || verdicts.nodes === 'violated');
  if (violated !== undefined) again(violated, 'the same operations again');
  const broken = find(({ status }) => status === 'failed');
  if (broken !== undefined) again(broken, 'after fixing the cause');
  const invalid = find(({ verdicts, status }) => status === 'complete' && verdicts.fast === 'invalid');
  if (invalid !== undefined) again(invalid, 'after fixing the INVALID reasons');
  const undecided = find(
    ({ verdicts, status }) => status === 'complete' && (verdicts.fast === 'unknown' || verdicts.correct === 'unknown'),
  );
  if (undecided !== undefined) {
    // A longer run helps only with undecided checks and with thresholds on times that have no value.
    const needsTime = undecided.thresholds.every(
      (each) => each.undecided !== true || (each.observed === undefined && /_time$|^first_byte$/.test(metricNameOf(each.metric))),
    );
    again(undecided, needsTime ? 'with a longer duration, for more evidence' : 'after following the notes under the thresholds');
  }
  const slow = find(({ verdicts }) => verdicts.fast === 'failed');
  if (slow !== undefined) again(slow, 'the same load again');
  const benchmark = run.microbenchmarks.find(({ status }) => status === 'failed');
  if (benchmark !== undefined)
    steps.push({ command: `npx --no-install windtunnel micro ${benchmark.id}`, why: 'only the one that failed' });
  return steps.length > 0 ? steps.slice(0, 3) : afterSuccess(run);
}

function afterSuccess(run: Run): NextStep[] {
  const last = run.scenarios.at(-1);
  const steps: NextStep[] = [];
  if (run.profile === 'quick') steps.push({ command: 'npm run bench -- --preset full', why: 'longer, with tighter intervals' });
  if (last === undefined)
    steps.push({ command: 'npx --no-install windtunnel bench', why: "also load Windtunnel's own reference system" });
  else steps.push({ command: runAgain(run, last), why: `one scenario, the same operations${withVariables(run, last)}` });
  return steps;
}

/** Reminds the user to set the same environment variables. Results store only their names, because values may be secret. */
function withVariables({ command }: Run, { variables = [] }: ScenarioResult): string {
  // A header flag sets its variable anew.
  const setsHeaders = command.some((arg) => /^(-H|--header\b)/.test(arg));
  const needed = variables.filter((name) => !(setsHeaders && name.startsWith('HEADER_')));
  return needed.length === 0 ? '' : `, with the same ${needed.join(', ')} in the environment`;
}

/**
 * Commands that can be repeated with the same flags. After any other command, the suggestion is to repeat one scenario with
 * `run`.
 */
const REPEATABLE: readonly (string | undefined)[] = ['run', 'http', 'grpc'];

/** Returns a command that repeats a scenario with the same seed. */
export function runAgain(
  { command: [name = '', ...args] }: Pick<Run, 'command'>,
  scenario: Pick<ScenarioResult, 'name' | 'seed'>,
): string {
  const same = REPEATABLE.includes(name) ? [name, ...withoutSeedAndFile(args)] : ['run', scenario.name];
  return commandLine([...same, '--seed', String(scenario.seed)]);
}

/** Returns a windtunnel command that can be pasted into a shell. */
export function commandLine(args: readonly string[]): string {
  return ['npx --no-install windtunnel', ...args.map(quoteShellWord)].join(' ');
}

/** Removes --seed and --write with their values. The file that --write created exists now, so that flag would fail. */
function withoutSeedAndFile(args: readonly string[]): string[] {
  return args.filter((arg, at) => !/^--(seed|write)(=|$)/.test(arg) && !/^--(seed|write)$/.test(args[at - 1] ?? ''));
}
