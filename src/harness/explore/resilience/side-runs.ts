// Plays the runs that a row needs beside its own, to tell a weakness from what only looks like one. They add to the evidence of
// the row's run, and cannot confirm a weakness themselves.

import { amplifies, whyNotCounted } from './detectors/amplifies.ts';
import { JOB_MARGIN_MS } from './detectors/dies.ts';
import { type EvidenceContext, gatherEvidence, type RowEvidence } from './evidence.ts';
import { playHealthy } from './healthy-runs.ts';
import { findSuspects, showsUse } from './hidden-use.ts';
import { findLastingInSideRun, type JudgedRun, judgeRun, spoiledRun } from './judge.ts';
import type { RowPlan } from './row-plan.ts';
import { planRow, type Row, rowId } from './rows.ts';
import type { ResilienceSession } from './session.ts';
import { rowVariant } from './variant.ts';
import { findCollapsed } from './overload.ts';

/** Duration of the control run after the warm-up. */
const CONTROL_MS = 20_000;

export class SideRuns {
  readonly #row: Row;
  readonly #folder: string;
  readonly #session: ResilienceSession;
  readonly #context: EvidenceContext;
  readonly #triedAlone = new Set<string>();
  readonly #failedAlone = new Set<string>();

  /** @param folder the row's folder */
  constructor(row: Row, folder: string, session: ResilienceSession, context: EvidenceContext) {
    this.#row = row;
    this.#folder = folder;
    this.#session = session;
    this.#context = context;
  }

  /** Judges a run, with the side runs that its detectors ask for. @param number of the row's run, from 1 */
  async judge(given: RowEvidence, plan: RowPlan, number: number): Promise<JudgedRun> {
    const [row, session, { knowledge }] = [this.#row, this.#session, this.#context];
    let evidence = given;
    const { needs } = judgeRun(evidence);
    // A longer run may explain why a link is unused, and asks for the control run again if it does not.
    const canWait = needs.includes('watchesLongest') && evidence.casualties.length === 0;
    if (needs.includes('control') && !canWait) {
      await this.#playControl(evidence, `healthy/run-${number}`);
      evidence = { ...evidence, control: knowledge.control };
    }
    if (needs.includes('counted')) {
      session.onProgress(`once more: with a link that counts the connections of ${row.from}`);
      evidence = { ...evidence, counted: await this.#playCounting(plan, `counted/run-${number}`) };
    }
    if (needs.includes('endures')) {
      await this.#playUndisturbed(plan, `healthy/run-${number}`);
      if (knowledge.endures === undefined) return { ...spoiledRun('the run without the failure gave no result'), needs };
      evidence = { ...evidence, endures: knowledge.endures };
    }
    for (const suspect of findSuspects(judgeRun(evidence)).filter(({ name }) => !this.#triedAlone.has(name))) {
      this.#triedAlone.add(suspect.name);
      session.onProgress(`once more: ${suspect.name} alone, in case a cache hides that it uses ${row.to}`);
      const seen = await this.#playCounting(plan, `alone-${this.#triedAlone.size}/run-${number}`, suspect.load);
      if (seen === undefined || !showsUse(suspect, seen)) continue;
      knowledge.addUsed(suspect.name, row);
      this.#failedAlone.add(suspect.name);
    }
    const operations = evidence.operations.map((each) => ({
      ...each,
      whyUnused: knowledge.whyUnused(each, row),
      unusedPart: this.#failedAlone.has(each.name) ? undefined : each.unusedPart,
    }));
    const run = judgeRun({ ...evidence, operations });
    const isCleared = needs.includes('counted') && !run.detected.some(({ detector }) => detector === amplifies);
    const uncounted = isCleared ? whyNotCounted(evidence.counted) : undefined;
    if (uncounted !== undefined) return { ...run, problem: run.problem ?? uncounted };
    const mayRelapse = !evidence.isWatchedLongest && findLastingInSideRun(run).length > 0;
    return mayRelapse ? { ...run, needs: [...run.needs, 'watchesLongest'] } : run;
  }

  async #playControl({ warmupMs, casualties }: RowEvidence, folder: string): Promise<void> {
    const [session, { knowledge }] = [this.#session, this.#context];
    if (session.signal.aborted) return;
    session.onProgress('once more: without the failure, to compare');
    const durationMs = Math.ceil(Math.max(warmupMs + CONTROL_MS, ...casualties.map(({ atMs }) => atMs + JOB_MARGIN_MS)));
    const played = await playHealthy(session, { durationMs }, `${this.#folder}/${folder}`, this.#context.survey.effects);
    if ('problem' in played) return;
    // Another row may have played a longer one meanwhile.
    if (durationMs >= (knowledge.control?.durationMs ?? 0))
      knowledge.control = { durationMs, traffic: played.details.traffic, ledger: played.result.ledger };
    knowledge.addExits(played.details.exits);
  }

  /** A system whose data grows may lose its capacity without any failure. */
  async #playUndisturbed(plan: RowPlan, folder: string): Promise<void> {
    const [row, session, context] = [this.#row, this.#session, this.#context];
    if (session.signal.aborted) return;
    session.onProgress('once more: the same load without the failure, to compare');
    const calm = { ...plan, faults: [], kinds: [], load: { ...plan.load, changes: [] } };
    // With retries, a stall of this machine could be a trigger too.
    const patient = { ...calm, load: { ...calm.load, giveUpMs: undefined } };
    const variant = rowVariant(session.target, rowId(row), patient, { ...context.survey, effects: [] });
    const played = await session.play(variant, `${this.#folder}/${folder}`, plan.durationMs);
    const evidence = 'problem' in played ? undefined : gatherEvidence(row, calm, played, context);
    context.knowledge.endures = evidence && findCollapsed(evidence).length === 0;
  }

  /** Plays the row so that the link counts every connection that the caller tries. */
  async #playCounting({ limits, extras }: RowPlan, folder: string, onlyLoad?: string): Promise<RowEvidence | undefined> {
    const [row, session, context] = [this.#row, this.#session, this.#context];
    if (session.signal.aborted) return undefined;
    const { survey } = context;
    const shortest = { ...extras, watchesLonger: false, watchesLongest: false, failsTwice: false };
    const countsAttempts = row.failure.actsOn === 'dependency' && !survey.isOnPackets;
    const plan = planRow(row, survey, limits, { ...shortest, countsAttempts });
    const variant = rowVariant(session.target, rowId(row), plan, { ...survey, effects: [] }, onlyLoad);
    const played = await session.play(variant, `${this.#folder}/${folder}`, plan.durationMs);
    return 'problem' in played ? undefined : gatherEvidence(row, plan, played, context);
  }
}
