// Builds the options of the gate's engine that all of its commands share.

import { join } from 'node:path';
import type { GateOptions } from '../../harness/gate/gate-options.ts';
import { findLoadOfBase } from '../../harness/gate/subjects/scenarios/loads/load-of-base.ts';
import { systemClock } from '../../runtime/clock.ts';
import { freshSeed } from '../../runtime/random.ts';
import { flag, text, wholeNumber } from '../command.ts';
import { recordCommand } from '../recorded-command.ts';
import type { SubjectInvocation } from './gate-options.ts';
import type { ProgressDisplay } from './gate-progress.ts';
import type { LoadedSubjects } from './load-subjects.ts';
import { asGateInvocation, type ChosenSubjects, windowMs } from './read-subjects.ts';

export interface OptionSources {
  readonly subjects: ChosenSubjects;
  readonly loaded: LoadedSubjects;
  readonly progress: ProgressDisplay;
  readonly signal: AbortSignal;
  /** Removes the modules that are generated for BASE's load. */
  readonly cleanup: AsyncDisposableStack;
}

/**
 * Returns everything but the two commits. Reads `SUBJECT_OPTIONS` and --seed. All other options have the gate's defaults.
 * @throws UsageError
 */
export function buildGateOptions(invocation: SubjectInvocation, sources: OptionSources): Omit<GateOptions, 'base' | 'head'> {
  const { subjects, loaded, progress, signal, cleanup } = sources;
  const { inputs, loadedInputs, scenarios, resize } = loaded;
  return {
    ...subjects,
    checkout: process.cwd(),
    filter: text(invocation, 'filter'),
    prepare: text(invocation, 'prepare'),
    scenarios,
    turnMs: windowMs(invocation),
    restart: flag(invocation, 'restart'),
    planWithout: async (requests) => loadedInputs.planWithout?.(requests).then((scenario) => scenario && resize(scenario)),
    findLoadOfBase: (scenario, trees) =>
      findLoadOfBase(inputs, scenario, trees, cleanup).then((ofBase) => ofBase && resize(ofBase)),
    isLoadUnversioned: inputs.kind === 'described' && (inputs.traffic?.kind === 'url' || inputs.traffic?.kind === 'openapi'),
    injection: undefined,
    budgetMs: undefined,
    seed: wholeNumber(asGateInvocation(invocation), 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
    strict: false,
    acceptedPath: join(process.cwd(), 'results', 'accepted.json'),
    thresholdsPath: join(process.cwd(), 'results', 'thresholds.json'),
    shareSuites: false,
    profile: false,
    clock: systemClock,
    signal,
    onProgress: progress.update,
    onNote: progress.note,
    command: recordCommand(invocation),
  };
}
