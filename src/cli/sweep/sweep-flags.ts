// The flags of `windtunnel sweep`.

import { FORMATS as RUNNERS } from '../../harness/benchmarks/formats/registry.ts';
import { groupsFirst, type Invocation, type OptionSpecs } from '../command.ts';
import { FORMATS, SUBJECT_OPTIONS } from '../gate/gate-options.ts';
import { MAX_RATE_OPTIONS } from '../options/max-rate-options.ts';
import { RESULTS_OPTION } from '../options/measure-options.ts';

const { window: _window, restart: _restart, ...MEASURED } = SUBJECT_OPTIONS;

export const SWEEP_OPTIONS = groupsFirst(['Options', 'Result'], {
  vary: {
    multiple: true,
    placeholder: 'NAME=VALUE,...',
    description:
      'measure each value of an environment variable (POOL=1,3,10), or each version of Node or of an npm package (npm:node=24,26); repeat it for all combinations',
  },
  commits: { placeholder: 'REF..REF', description: 'measure both ends of this range, and each commit between them' },
  ...MAX_RATE_OPTIONS,
  ...MEASURED,
  prepare: {
    ...MEASURED.prepare,
    description: "run in a copy of the project for each variant, with its settings: 'npm run build'",
  },
  command: {
    ...MEASURED.command,
    description: `run this benchmark command for each variant, and compare the figures that it prints or writes to {output}. Formats: ${RUNNERS.map(({ name }) => name).join(', ')}`,
  },
  scenarios: { ...MEASURED.scenarios, description: "names or paths of scenarios to measure: 'steady,closed-loop'" },
  rounds: {
    placeholder: 'N',
    description: 'how often each variant is measured',
    defaultText: 'until the table is settled; 2 with --find-max-rate',
  },
  budget: { placeholder: 'DURATION', description: 'begin no further round after this time', defaultText: 'no limit' },
  format: { placeholder: 'FORMAT', description: `one of ${FORMATS.join(', ')}`, defaultText: 'text' },
  seed: { placeholder: 'N', description: 'seed for the order of the variants, and for the loads', defaultText: 'a fresh one' },
  results: RESULTS_OPTION,
} satisfies OptionSpecs);

export type SweepInvocation = Invocation<typeof SWEEP_OPTIONS>;
