// The flags of `windtunnel gate`.

import { FORMATS as RUNNERS } from '../../harness/benchmarks/formats/registry.ts';
import { INJECTION_KINDS } from '../../harness/gate/subjects/benchmarks/injection.ts';
import { groupsFirst, type Invocation, type OptionSpecs } from '../command.ts';
import { INPUT_OPTIONS, SIZE_OPTIONS } from '../inputs/input-options.ts';
import { REPORTER_OPTION } from '../reports.ts';
import { BENCHMARKS_OPTION, RESULTS_OPTION } from '../options/measure-options.ts';
import { GROWTH_OPTIONS } from '../options/growth-options.ts';

export const FORMATS = ['text', 'json', 'markdown'] as const;
export const REPORTS = [...FORMATS, 'junit', 'html'] as const;

export const DEFAULT_GATES = 10;
/**
 * Default number of turns (repetitions over all benchmarks) of the validation. With ten benchmarks, two turns give 20 comparisons
 * with added work and 100 with unchanged work.
 */
export const DEFAULT_TURNS = 2;

/** The flags that choose what to measure. Every command that runs on the gate's engine takes them. */
export const SUBJECT_OPTIONS = {
  filter: { placeholder: 'PATTERN', description: "only benchmarks whose 'suite/name' contains it" },
  benchmarks: {
    ...BENCHMARKS_OPTION,
    description: `${BENCHMARKS_OPTION.description}; 'off': none`,
  },
  prepare: {
    placeholder: 'COMMAND',
    description: "run in the checkout of each commit before anything is measured: 'npm run build'",
    defaultText: 'none',
  },
  command: {
    placeholder: 'COMMAND',
    multiple: true,
    description: `run this benchmark command on both commits alternately, and compare the figures that it prints or writes to {output}. Formats: ${RUNNERS.map(({ name }) => name).join(', ')}`,
    defaultText: 'none',
  },
  scenarios: {
    placeholder: 'NAMES',
    description: "names or paths of scenarios to measure on both commits: 'steady,leader-crash,closed-loop'",
    defaultText: 'none',
  },
  window: {
    placeholder: 'DURATION',
    description: 'how long the load of a scenario lasts, for each commit in each round',
    defaultText: "1.6s to 5s, or the scenario's duration if the systems restart in every round",
  },
  restart: { description: 'start the systems of a scenario anew in every round, and run its whole load' },
  ...INPUT_OPTIONS,
  ...SIZE_OPTIONS,
} satisfies OptionSpecs;

export const GATE_OPTIONS = groupsFirst(['Options', 'Result'], {
  base: {
    placeholder: 'REF',
    description: "the commit, branch or tag to compare with; 'main...' is the commit at which your branch left main",
  },
  head: {
    placeholder: 'REF',
    description: 'the commit, branch or tag to judge',
    defaultText: 'the working tree, uncommitted changes included',
  },
  ...SUBJECT_OPTIONS,
  timed: {
    placeholder: 'NAMES',
    description:
      "time only these benchmarks, and only if no count or sized benchmark got worse: 'orders/total,cart/*'; 'auto': those that call the changed functions most, as many as --budget allows",
    multiple: true,
    defaultText: 'all',
  },
  all: { description: 'also measure the benchmarks and compose files that are not affected, and go on after a regression' },
  suites: {
    placeholder: 'own|head',
    description: "'own': each commit runs its own benchmark files; 'head': both run those of HEAD, even if BASE has none",
    defaultText: 'own',
  },
  'cpu-profile': {
    description:
      'profile all benchmarks and services that got slower, and save the profiles; without it, only three benchmarks are profiled',
  },
  instructions: {
    description:
      'count the instructions of synchronous benchmarks with valgrind instead of timing them: detects a change of 1%, even on a busy machine',
  },
  shard: {
    placeholder: 'I/N',
    description: 'measure only the I-th of N parts of the benchmarks and scenarios, split by their names: 2/4',
    defaultText: 'all',
  },
  ...GROWTH_OPTIONS,
  'counts-only': { description: 'compare only the counts of single requests and the costs of a cluster, and no times' },
  budget: {
    placeholder: 'DURATION',
    description: 'time limit for trial runs and measuring, without the set-up; the gate ends earlier when its verdict is certain',
    defaultText: 'as long as the measurements need, at least 10m; with --validate 10m, unless it counts instructions',
  },
  format: {
    placeholder: 'FORMAT',
    description: `one of ${FORMATS.join(', ')}; markdown is for a comment on a pull request`,
    defaultText: 'text',
  },
  strict: { description: 'exit with 96 if anything is undecided, even if it is at most 20% slower' },
  'min-change': {
    placeholder: 'SHARE|DURATION',
    description:
      'ignore smaller changes: a share (100% is a factor of 2), a duration for one request to a service (5ms), or both (20%,5ms)',
  },
  seed: {
    placeholder: 'N',
    description: 'seed for the order of rounds and samples',
    defaultText: 'a fresh one',
  },
  accepted: {
    placeholder: 'FILE',
    description: 'file that lists accepted slowdowns; it must exist',
    defaultText: 'results/accepted.json of the working tree',
  },
  inject: {
    placeholder: '[KIND:]SHARE',
    description: `make HEAD slower on purpose, to test the gate: 20% or tail:20%; KIND is one of ${INJECTION_KINDS.join(', ')}`,
  },
  validate: {
    description: 'measure how often the gate is right: compare HEAD with itself, and with a slowed copy',
  },
  gates: {
    placeholder: 'N',
    description: 'with --validate: number of gates for each condition',
    defaultText: `${DEFAULT_GATES}; with --instructions ${DEFAULT_TURNS}`,
  },
  from: {
    placeholder: 'PATH',
    description: 'with --validate: judge recorded validations again, from a file or a whole folder',
  },
  results: RESULTS_OPTION,
  reporter: {
    ...REPORTER_OPTION,
    group: 'Result',
    description: `make a report: ${REPORTS.join(', ')}; use - as FILE to print it; may be repeated`,
  },
} satisfies OptionSpecs);

export type GateInvocation = Invocation<typeof GATE_OPTIONS>;

export type SubjectInvocation = Invocation<typeof SUBJECT_OPTIONS>;
