// Tests rows: runs each until it can be decided, and keeps what the runs show about the system's times.

import { known } from '../../../runtime/assert.ts';
import type { MatrixRow, Weakness } from '../../result/documents/resilience.ts';
import type { Variant } from '../../scenario/scenario.ts';
import { describeCell } from './cells.ts';
import { LONGER_RUNS, type LongerRun } from './detector.ts';
import { missingWatchMs, whyCold } from './doubts.ts';
import { type EvidenceContext, gatherEvidence, type RowEvidence } from './evidence.ts';
import { decideRow, type Detected, type JudgedRun, spoiledRun } from './judge.ts';
import { hasReport } from './player.ts';
import { notesOnRow } from './row-notes.ts';
import { helperKey, planRow, restartsMembers, type Row, rowId, type RowPlan, rowSubject, rowWords } from './rows.ts';
import { matchesOperation, matchesWords, namesOf } from './selector.ts';
import type { ResilienceSession } from './session.ts';
import { SideRuns } from './side-runs.ts';
import { withMargin } from './start-time.ts';
import { rowVariant } from './variant.ts';

/** Time that a member gets to start again, until a run has shown that it needs longer. */
const COMEBACK_MS = { process: 500, container: 4_000 };
/** The warm-up grows by this much if the system was not working properly when the fault began. */
const MORE_WARMUP_MS = 15_000;

/** How the next run of a row differs from its first. */
interface Lessons {
  readonly wanted: Set<LongerRun>;
  readonly idleHelpers: Set<string>;
  warmupMs: number;
}

export class RowTester {
  readonly notes = new Set<string>();
  readonly #session: ResilienceSession;
  readonly #context: EvidenceContext;
  /** Time that the system needs after its members count as ready. */
  readonly #startMs: number;
  /** For each service, the time that it needed to start again. */
  readonly #comebacks = new Map<string, number>();
  #warmupMs: number;

  constructor(session: ResilienceSession, context: EvidenceContext, startMs: number) {
    this.#session = session;
    this.#context = context;
    this.#startMs = withMargin(startMs);
    this.#warmupMs = Math.max(session.target.warmupMs, this.#startMs);
  }

  /** Returns the plan of a row's next run. The failure begins when the operations work, and all jobs have ended. */
  plan(row: Row, { wanted, idleHelpers, warmupMs }: Lessons = this.#noLessons()): RowPlan {
    const { target } = this.#session;
    const { survey, knowledge } = this.#context;
    const hasContainers = target.valid.system.kind !== 'processes';
    const limits = {
      timeoutMs: target.timeoutMs,
      // A member that counts as ready too early does so after a restart too.
      recoveryMs: target.recoveryMs + (restartsMembers(row) ? this.#startMs : 0),
      warmupMs: Math.max(warmupMs, ...[...knowledge.jobs.values()].map(withMargin)),
    };
    return planRow(row, survey, limits, {
      flowMs: survey.flowMs,
      hasContainers,
      comebackMs: this.#comebacks.get(row.to) ?? COMEBACK_MS[hasContainers ? 'container' : 'process'] + this.#startMs,
      watchesLonger: wanted.has('watchesLonger'),
      watchesLongest: wanted.has('watchesLongest'),
      failsTwice: wanted.has('failsTwice'),
      idleHelpers,
    });
  }

  async test(row: Row): Promise<MatrixRow> {
    const [session, context] = [this.#session, this.#context];
    const { knowledge, survey } = context;
    const folder = encodeURIComponent(rowWords(row).join('--'));
    const sideRuns = new SideRuns(row, folder, session, context);
    const lessons = this.#noLessons();
    const runs: JudgedRun[] = [];
    const folders = new Map<JudgedRun, string>();
    for (let number = 1; ; number++) {
      const [plan, knownJobs] = [this.plan(row, lessons), knowledge.jobs.size];
      const variant = rowVariant(session.target, rowId(row), plan, survey);
      const runFolder = `${folder}/run-${number}`;
      const played = await session.play(variant, runFolder, plan.durationMs);
      const evidence = 'problem' in played ? undefined : gatherEvidence(row, plan, played, context);
      const run =
        evidence === undefined
          ? spoiledRun('problem' in played ? played.problem : 'the fault did not begin')
          : await sideRuns.judge(evidence, plan, number);
      if (session.signal.aborted && ('problem' in played || run.needs.length > 0))
        return untestedRow(row, 'it was interrupted', [...folders.values()]);
      if (knowledge.isJob(row.from)) return untestedRow(row, describeJob(row.from), []);
      if (knowledge.jobs.size > knownJobs && evidence?.casualties.some(({ member }) => knowledge.isJob(member)) === true) {
        session.onProgress(`  once more: after ${[...knowledge.jobs.keys()].join(', ')} has ended`);
        continue;
      }
      runs.push(run);
      if (hasReport(played)) folders.set(run, runFolder);
      this.#learn(run, plan, lessons);
      const decision = decideRow(
        runs,
        [...lessons.wanted].some((need) => !plan.extras[need] || run.problem !== undefined),
      );
      if ('again' in decision) {
        session.onProgress(`  once more: ${decision.again}`);
        continue;
      }
      const { run: shown, problem } = decision;
      const shownLast = [...folders].toSorted(([a], [b]) => Number(a === shown) - Number(b === shown)).map(([, path]) => path);
      if (problem !== undefined && decision.weaknesses.length === 0) return untestedRow(row, problem, shownLast);
      const shownEvidence = known(shown?.evidence, 'a decided row has a run with evidence');
      for (const note of notesOnRow(shownEvidence, runs, decision.weaknesses)) this.notes.add(note);
      const weaknesses = await this.#describe(decision.weaknesses, row, variant, folder);
      return { ...testedRow(row, shownEvidence, weaknesses), ...(problem !== undefined && { problem }), runs: shownLast };
    }
  }

  #noLessons(): Lessons {
    return { wanted: new Set(), idleHelpers: new Set(), warmupMs: this.#warmupMs };
  }

  #learn({ evidence, needs }: JudgedRun, plan: RowPlan, lessons: Lessons): void {
    for (const need of LONGER_RUNS) if (needs.includes(need)) lessons.wanted.add(need);
    if (evidence === undefined) return;
    const { row, fault, result } = evidence;
    if (missingWatchMs(evidence) > 0) this.#comebacks.set(row.to, withMargin(fault.endMs - fault.startMs - plan.failureMs));
    for (const each of result.faults)
      if (!plan.kinds.includes(each.kind) && !each.proof.proven) lessons.idleHelpers.add(helperKey(each));
    // Later rows keep a longer warm-up only if it has helped.
    if (whyCold(evidence) === undefined) this.#warmupMs = lessons.warmupMs;
    else lessons.warmupMs = plan.limits.warmupMs + MORE_WARMUP_MS;
  }

  async #describe(all: readonly Detected[], row: Row, variant: Variant<string>, folder: string): Promise<Weakness[]> {
    const session = this.#session;
    const weaknesses: Weakness[] = [];
    for (const each of all) {
      const { detector, operation, label, sentence, evidence, remedy = detector.remedy } = each;
      const { kind } = detector;
      const number = weaknesses.filter((other) => other.kind === kind).length + 1;
      const file = `${folder}/${kind}${number === 1 ? '' : `-${number}`}.scenario.ts`;
      const thresholds = { ...variant.thresholds, ...each.thresholds };
      weaknesses.push({
        kind,
        ...(operation && { operation: operation.name }),
        label,
        sentence,
        evidence: [...evidence],
        remedy,
        isAccepted: session.accept.some(
          (selector) => matchesWords(selector, [kind, ...namesOf(row)]) && matchesOperation(selector, operation),
        ),
        repeat: await session.writeRepeat({ ...variant, thresholds }, file, row, each),
      });
    }
    return weaknesses;
  }
}

export function describeJob(name: string): string {
  return `\`${name}\` is a job: it ends with exit code 0 without any fault`;
}

function testedRow(row: Row, evidence: RowEvidence, weaknesses: Weakness[]): MatrixRow {
  const labelsOf = (name: string) => weaknesses.filter(({ operation }) => operation === name).map(({ label }) => label);
  return {
    id: rowId(row),
    subject: rowSubject(row),
    failure: row.failure.name,
    outcome: weaknesses.length === 0 ? 'passed' : weaknesses.every(({ isAccepted }) => isAccepted) ? 'accepted' : 'weak',
    cells: [...evidence.operations, ...evidence.assertions].map((each) => describeCell(each, evidence, labelsOf(each.name))),
    weaknesses,
    runs: [],
  };
}

export function untestedRow(row: Row, problem: string, runs: string[]): MatrixRow {
  return {
    id: rowId(row),
    subject: rowSubject(row),
    failure: row.failure.name,
    outcome: 'untested',
    problem,
    cells: [],
    weaknesses: [],
    runs,
  };
}
