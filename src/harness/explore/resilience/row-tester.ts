// Tests rows: runs each until it can be decided, and keeps what the runs show about the system's times.

import { known } from '../../../runtime/assert.ts';
import type { MatrixRow, Weakness } from '../../result/documents/resilience.ts';
import type { Variant } from '../../scenario/scenario.ts';
import { KnownDrivers } from './advice/known-drivers.ts';
import { describeLoggedError } from './advice/member-evidence.ts';
import { describeCell } from './cells.ts';
import { LONGER_RUNS, type LongerRun } from './detector.ts';
import { machineState, missingWatchMs, whyCold, whyMismeasured } from './doubts.ts';
import { type EvidenceContext, gatherEvidence, type RowEvidence } from './evidence.ts';
import { decideRow, type Detected, type JudgedRun, type RowDecision, spoiledRun } from './judge.ts';
import { NewExceptions } from './new-exceptions.ts';
import { hasReport, type PlayOutcome } from './player.ts';
import { notesOnRow } from './row-notes.ts';
import type { RowPlan } from './row-plan.ts';
import { helperKey, planRow, restartsMembers, type Row, rowId, rowSubject, rowWords } from './rows.ts';
import { matchesOperation, matchesWords, namesOf } from './selector.ts';
import type { ResilienceSession } from './session.ts';
import { SideRuns } from './side-runs.ts';
import { withMargin } from './start-time.ts';
import { rowVariant } from './variant.ts';
import type { LoadRates } from './load/load-rates.ts';

/** Time that a member gets to start again, until a run has shown that it needs longer. */
const COMEBACK_MS = { process: 500, container: 4_000 };
/** Shortest warm-up of a load that rises above its rate in the survey. */
const RAMP_MS = 4_000;
/** The warm-up grows by this much if the system was not working properly when the fault began. */
const MORE_WARMUP_MS = 15_000;

/** How the next run of a row differs from its first. */
interface Lessons {
  readonly wanted: Set<LongerRun>;
  readonly idleHelpers: Set<string>;
  warmupMs: number;
  missedPremise: boolean;
}

/** A run that the rows of a group judge in turn. */
export interface SharedRun {
  readonly plan: RowPlan;
  readonly played: PlayOutcome;
  readonly folder: string;
}

export interface RowSurroundings {
  /** The runs of earlier rows with the same faults. The row adds its own. */
  readonly shared: SharedRun[];
  /** Resolves when the rows have ended whose results are needed to judge this one. */
  readonly earlier: Promise<unknown>;
  readonly onProgress: (line: string) => void;
}

export interface TestedRow {
  readonly result: MatrixRow;
  /** Whether the row has a problem that other runs on the machine may have caused. */
  readonly mayBeCrowded?: boolean;
}

export class RowTester {
  readonly notes = new Set<string>();
  readonly drivers = new KnownDrivers();
  readonly exceptions: NewExceptions;
  readonly #session: ResilienceSession;
  readonly #context: EvidenceContext;
  readonly #rates: LoadRates;
  /** Time that the system needs after its members count as ready. */
  readonly #startMs: number;
  /** Time that stopped members needed to start again, by `comebackKey`. */
  readonly #comebacks = new Map<string, number>();
  /** Number of runs so far, by the folder of a row. */
  readonly #runCounts = new Map<string, number>();
  #warmupMs: number;
  #hasReported = false;

  constructor(session: ResilienceSession, context: EvidenceContext, rates: LoadRates) {
    this.exceptions = new NewExceptions(context.survey.logPatterns);
    this.#rates = rates;
    this.#session = session;
    this.#context = context;
    this.#startMs = withMargin(context.survey.startMs);
    this.#warmupMs = Math.max(session.target.warmupMs, this.#startMs, context.survey.workStartMs);
  }

  /** Returns the plan of a row's next run. The failure begins when the operations work, and all jobs have ended. */
  plan(row: Row, { wanted, idleHelpers, warmupMs, missedPremise }: Lessons = this.#noLessons()): RowPlan {
    const { target } = this.#session;
    const { survey, knowledge } = this.#context;
    const hasContainers = target.valid.system.kind !== 'processes';
    const rates = this.#rates.of(row.failure.loadLevel);
    const limits = {
      timeoutMs: target.timeoutMs,
      // A member that counts as ready too early does so after a restart too.
      recoveryMs: target.recoveryMs + (restartsMembers(row) ? this.#startMs : 0),
      warmupMs: Math.max(
        warmupMs,
        Object.keys(rates).length > 0 ? this.#startMs + RAMP_MS : 0,
        ...[...knowledge.jobs.values()].map(withMargin),
      ),
    };
    const usualMs = Math.max(
      COMEBACK_MS[hasContainers ? 'container' : 'process'],
      Math.ceil(survey.startMsOf(row.to) / 100) * 100,
    );
    const extras = {
      flowMs: survey.flowMs,
      comebackMs: usualMs + (row.failure.recovery?.startSlackMs ?? 0) + this.#startMs,
      watchesLonger: wanted.has('watchesLonger'),
      watchesLongest: wanted.has('watchesLongest'),
      failsTwice: wanted.has('failsTwice'),
      idleHelpers,
      rates,
      missedPremise,
    };
    const usual = planRow(row, survey, limits, extras);
    const comebackMs = this.#comebacks.get(comebackKey(row, usual));
    return comebackMs === undefined ? usual : planRow(row, survey, limits, { ...extras, comebackMs });
  }

  async test(row: Row, { shared, earlier, onProgress }: RowSurroundings): Promise<TestedRow> {
    const [session, context] = [{ ...this.#session, onProgress }, this.#context];
    const { knowledge } = context;
    const folder = folderOf(row);
    const sideRuns = new SideRuns(row, folder, session, context);
    const lessons = this.#noLessons();
    const runs: JudgedRun[] = [];
    const sources = new Map<JudgedRun, SharedRun>();
    const unjudged = [...shared];
    for (;;) {
      const knownJobs = knowledge.jobs.size;
      const number = (this.#runCounts.get(folder) ?? 0) + 1;
      this.#runCounts.set(folder, number);
      const source = takeFitting(unjudged, lessons) ?? (await this.#play(row, lessons, `${folder}/run-${number}`));
      const { plan, played } = source;
      await earlier;
      const evidence = 'problem' in played ? undefined : gatherEvidence(row, plan, played, context);
      const run =
        evidence === undefined
          ? spoiledRun('problem' in played ? played.problem : 'the fault did not begin')
          : await sideRuns.judge(evidence, plan, number);
      if (session.signal.aborted && ('problem' in played || run.needs.length > 0)) {
        // A weakness that earlier runs have confirmed may have been printed already.
        const { weaknesses } = decideRow(runs, undefined);
        const shown = runs.findLast(({ detected }) => detected.length > 0);
        return { result: await this.#conclude(row, { run: shown, weaknesses, problem: 'it was interrupted' }, sources, plan) };
      }
      if (knowledge.isJob(row.from)) return { result: untestedRow(row, describeJob(row.from), []) };
      if (knowledge.jobs.size > knownJobs && evidence?.casualties.some(({ member }) => knowledge.isJob(member)) === true) {
        onProgress(`once more: after ${[...knowledge.jobs.keys()].join(', ')} has ended`);
        continue;
      }
      runs.push(run);
      sources.set(run, source);
      if (!shared.includes(source)) shared.push(source);
      this.#learn(run, plan, lessons);
      const decision = decideRow(
        runs,
        [...lessons.wanted].find((need) => !plan.extras[need] || run.problem !== undefined),
      );
      this.#reportFirst(row, decision.weaknesses);
      if (!('again' in decision)) {
        const result = await this.#conclude(row, decision, sources, plan);
        return { result, mayBeCrowded: result.problem !== undefined && runs.some(looksCrowded) };
      }
      if (unjudged.length === 0) onProgress(`once more: ${decision.again}`);
    }
  }

  /** Prints the first weakness at once, although its row may need further runs. */
  #reportFirst(row: Row, weaknesses: readonly Detected[]): void {
    const first = weaknesses.find((each) => !this.#isAccepted(each, row));
    if (this.#hasReported || first === undefined) return;
    this.#hasReported = true;
    this.#session.onProgress(`first weakness, in ${rowId(row)}: ${first.sentence}`);
  }

  #isAccepted({ detector, operation }: Detected, row: Row): boolean {
    return this.#session.accept.some(
      (selector) => matchesWords(selector, [detector.kind, ...namesOf(row)]) && matchesOperation(selector, operation),
    );
  }

  async #play(row: Row, lessons: Lessons, folder: string): Promise<SharedRun> {
    const plan = this.plan(row, lessons);
    const variant = rowVariant(this.#session.target, rowId(row), plan, this.#context.survey);
    return { plan, folder, played: await this.#session.play(variant, folder, plan.durationMs) };
  }

  /** @param plan that of the last run */
  async #conclude(
    row: Row,
    { run: shown, weaknesses: detected, problem }: Exclude<RowDecision, { readonly again: string }>,
    sources: ReadonlyMap<JudgedRun, SharedRun>,
    plan: RowPlan,
  ): Promise<MatrixRow> {
    const shownLast = [...sources].toSorted(([a], [b]) => Number(a === shown) - Number(b === shown)).map(([, source]) => source);
    const runs = foldersOf(shownLast);
    for (const run of sources.keys()) if (run.evidence !== undefined) this.exceptions.add(run.evidence);
    if (problem !== undefined && detected.length === 0) return untestedRow(row, problem, runs);
    const evidence = known(shown?.evidence, 'a decided row has a run with evidence');
    for (const note of notesOnRow(evidence, [...sources.keys()], detected)) this.notes.add(note);
    const variant = rowVariant(this.#session.target, rowId(row), plan, this.#context.survey);
    this.drivers.add(evidence);
    const weaknesses = await this.#describe(detected, evidence, variant, folderOf(row));
    const links = shownLast.at(-1)?.played.links ?? [];
    return {
      ...testedRow(row, evidence, weaknesses),
      ...(problem !== undefined && { problem }),
      runs,
      ...(links.length > 0 && { links: [...links] }),
    };
  }

  #noLessons(): Lessons {
    return { wanted: new Set(), idleHelpers: new Set(), warmupMs: this.#warmupMs, missedPremise: false };
  }

  #learn({ evidence, needs }: JudgedRun, plan: RowPlan, lessons: Lessons): void {
    for (const need of LONGER_RUNS) if (needs.includes(need)) lessons.wanted.add(need);
    if (evidence === undefined) return;
    const { row, fault, result } = evidence;
    lessons.missedPremise ||= row.failure.whyUntested?.(evidence) !== undefined;
    if (missingWatchMs(evidence) > 0)
      this.#comebacks.set(comebackKey(row, plan), withMargin(fault.endMs - fault.startMs - plan.failureMs));
    for (const each of result.faults)
      if (!plan.kinds.includes(each.kind) && !each.proof.proven) lessons.idleHelpers.add(helperKey(each));
    // Later rows keep a longer warm-up only if it has helped.
    if (whyCold(evidence) === undefined) this.#warmupMs = Math.max(this.#warmupMs, lessons.warmupMs);
    else lessons.warmupMs = plan.limits.warmupMs + MORE_WARMUP_MS;
  }

  async #describe(all: readonly Detected[], run: RowEvidence, variant: Variant<string>, folder: string): Promise<Weakness[]> {
    const [session, { row, fault }] = [this.#session, run];
    const weaknesses: Weakness[] = [];
    for (const each of all) {
      const { detector, operation, label, sentence, evidence, remedy = detector.remedy } = each;
      const { kind, harm } = detector;
      const logged = each.quotesLog ? [] : describeLoggedError(run, detector.watchesAfterwards ? fault.endMs : fault.startMs);
      const number = weaknesses.filter((other) => other.kind === kind).length + 1;
      const file = `${folder}/${kind}${number === 1 ? '' : `-${number}`}.scenario.ts`;
      const thresholds = { ...variant.thresholds, ...each.thresholds };
      weaknesses.push({
        kind,
        ...(operation && { operation: operation.name }),
        label,
        sentence,
        evidence: [...evidence, ...logged],
        remedy: row.failure.remedyFor?.(kind) ?? remedy,
        harm,
        isAccepted: this.#isAccepted(each, row),
        repeat: await session.writeRepeat({ ...variant, thresholds }, file, row, each),
      });
    }
    return weaknesses;
  }
}

function folderOf(row: Row): string {
  return encodeURIComponent(rowWords(row).join('--'));
}

function foldersOf(runs: readonly SharedRun[]): string[] {
  return runs.filter(({ played }) => hasReport(played)).map(({ folder }) => folder);
}

/** Removes the first run that is as long as the row needs, and those before it. Removes all if there is none. */
function takeFitting(runs: SharedRun[], { wanted }: Lessons): SharedRun | undefined {
  const at = runs.findIndex(({ plan }) => [...wanted].every((need) => plan.extras[need]));
  return runs.splice(0, at < 0 ? runs.length : at + 1)[at];
}

/** A dependency needs the same time in all rows that restart it alone. */
function comebackKey(row: Row, { stopped }: RowPlan): string {
  return stopped.length > 1 || row.failure.actsOn === 'system' ? `failure test ${rowId(row)}` : row.to;
}

/** Whether the system did not start or work before the fault, or the machine was busy. */
function looksCrowded({ evidence, problem }: JudgedRun): boolean {
  if (problem === undefined) return false;
  if (evidence === undefined || whyCold(evidence) !== undefined) return true;
  const { casualties, fault } = evidence;
  const hasFailedStart = casualties.some(({ what, atMs }) => what === 'not-started' || atMs < fault.startMs);
  return (
    hasFailedStart ||
    whyMismeasured(evidence) !== undefined ||
    machineState(evidence, Infinity) === 'overloaded' ||
    missingWatchMs(evidence) > 0
  );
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
    imitates: row.failure.imitates?.(evidence),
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
