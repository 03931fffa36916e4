// Scenarios as subjects of a sweep. A setting may change the scenario's own file, so each measurement is a `windtunnel run` with
// the variant's environment.

import { mkdir } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { raisedTimeoutMs } from '../../../runtime/step-timeout.ts';
import { environmentForTree } from '../../../runtime/tree-path.ts';
import { listPrintedNotes, runInChild } from '../../run/run-file.ts';
import type { SweptScenario } from '../sweep-options.ts';
import { readRunOfVariant, type ScenarioMeasure } from './run-reading.ts';
import { failureOf, type SubjectContext, type SweepSubject } from './sweep-subject.ts';

const LOOKS = [3, 5, 8];

/** A search takes minutes, and confirms its own answer. The second round runs in the opposite order. */
const SEARCH_LOOKS = [2];

/** A run counts as hung if it outlasts its load by this much. The limit leaves time to build images, and to search for a rate. */
const MAX_OVERRUN_MS = 30 * 60_000;

export function listScenarioSubjects(context: SubjectContext): SweepSubject[] {
  return context.scenarios.map((scenario, at) => makeSubject(scenario, at, context));
}

function makeSubject({ name, args, loadMs }: SweptScenario, position: number, context: SubjectContext): SweepSubject {
  const { findsMaxRate, resultFolder, seed, clock, signal } = context;
  let measure: ScenarioMeasure | undefined = findsMaxRate ? 'highest rate' : undefined;
  const printed = new Set<string>();
  return {
    figure: { kind: 'scenario', name, measure: measure ?? 'mean', unit: 'ms', better: 'lower' },
    looks: findsMaxRate ? SEARCH_LOOKS : LOOKS,
    async measure(side, round) {
      const path = join('runs', `scenario-${position + 1}-variant-${side.variant + 1}-round-${round + 1}`);
      const folder = join(resultFolder, path);
      await mkdir(folder, { recursive: true });
      const run = await runInChild(args, {
        folder,
        // The variants of a round get the same arrivals and keys.
        seed: (seed + round) % Number.MAX_SAFE_INTEGER,
        timeoutMs: loadMs + raisedTimeoutMs(MAX_OVERRUN_MS),
        cwd: side.project,
        env: { ...environmentForTree(side.project, side.checkout), ...side.variables },
        clock,
        signal,
      });
      // A note may say that the system writes to a server outside the run. Later rounds would only repeat it with other numbers.
      const notes = round === 0 ? [...listPrintedNotes(run), ...(run.result?.scenarios[0]?.notes ?? [])] : [];
      for (const note of notes) {
        if (!printed.has(note)) context.onNote(note);
        printed.add(note);
      }
      if (run.problem !== undefined) {
        signal.throwIfAborted();
        return [failureOf(side, run.problem)];
      }
      const reading = readRunOfVariant(run.result, name, measure);
      // A violation is certain even in a run that was cut short.
      if (reading.problem?.kind !== 'violation') signal.throwIfAborted();
      // All variants must be ranked by one figure, even if a setting changes the kind of load.
      if (reading.figure !== undefined) measure ??= reading.figure.measure === 'throughput' ? 'throughput' : 'mean';
      // Paths in the result's folder stay valid if that folder is moved.
      const problem = reading.problem && {
        ...reading.problem,
        reason: reading.problem.reason.replaceAll(join(resultFolder, sep), ''),
      };
      return [{ ...reading, problem, variant: side.variant, report: join(path, 'report.html') }];
    },
  };
}
