import type { MemberFailure } from '../../../result/schema.ts';
import { REMEDIES } from '../advice/remedies.ts';
import { judgeCallerExit } from '../caller-exits.ts';
import type { Detection, Scope, Suspicion, WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { mayBeJob } from '../jobs.ts';
import { failuresAmong } from '../operations.ts';

/** The control run must outlast a member's end by this much, to show that the member does not end by itself. */
export const JOB_MARGIN_MS = 5_000;

export const dies: WeaknessDetector = {
  kind: 'dies',
  harm: 'lasting-outage',
  remedy: REMEDIES.idleErrors,
  explains: [
    'spreads',
    'stale-connections',
    'no-recovery',
    'stays-overloaded',
    'hangs',
    'needs-optional',
    'amplifies',
    'leaks',
    'multiplies-delay',
    'drops-requests',
  ],
  excuses: ['unproven'],
  causes: (effect, evidence) => deathsIn(evidence).some((death) => reaches(death, effect, evidence)),
  names(reason, _, evidence) {
    const casualty = reason.kind === 'casualty' ? evidence.result.casualties?.[reason.casualty] : undefined;
    return casualty !== undefined && (deathsIn(evidence).includes(casualty) || isFailedRestart(casualty, evidence));
  },
  detect(evidence): (Detection | Suspicion)[] {
    const { row, survey, members, control } = evidence;
    const ended = deathsIn(evidence);
    const [first] = ended;
    if (first === undefined) return [];
    const names = [...new Set(ended.map(({ member }) => member))];
    const isInDoubt = ended.some(
      ({ member, atMs }) => mayBeJob(member, survey, members) && (control?.durationMs ?? 0) < atMs + JOB_MARGIN_MS,
    );
    return [
      {
        label: `dies: ${names.join(', ')}`,
        sentence: `\`${names.join('`, `')}\` ${names.length === 1 ? 'dies' : 'die'} ${describeFailure(row)}.`,
        evidence: describeDeath(first),
        quotesLog: true,
        certainty: 'certain',
        thresholds: {},
      },
      ...(isInDoubt ? [{ needs: 'control' } as const] : []),
    ];
  },
};

export function describeDeath({ reason, lastLines }: MemberFailure): string[] {
  const lastError = lastLines.findLast(
    (line) => /error|exception|panic|fatal/i.test(line) && !/^\s+at |^Emitted 'error' event/.test(line),
  );
  return [reason, ...(lastError === undefined ? [] : [`it printed: ${lastError.trim()}`])];
}

function deathsIn(evidence: RowEvidence): MemberFailure[] {
  return evidence.casualties.filter(
    (each) => each.what === 'ended' && each.atMs >= evidence.fault.startMs && judgeCallerExit(each, evidence) === undefined,
  );
}

/** Whether the member has died of the failure, and its restart policy could not bring it back. That is a part of its death. */
export function isFailedRestart({ member, what, atMs }: MemberFailure, evidence: RowEvidence): boolean {
  return what === 'not-started' && deathsIn(evidence).some((death) => death.member === member && death.atMs <= atMs);
}

/** A death explains only what depends on the member, and only until the member is back. */
export function reaches(
  death: MemberFailure,
  { kind, operation, service }: Scope & { readonly kind: string },
  evidence: RowEvidence,
): boolean {
  const { survey, members, result, operations, assertions, recoveryMs } = evidence;
  const dead = members.find(({ id }) => id === death.member)?.service ?? death.member;
  // A service that the load reaches may be the source of all other services' work.
  const loads = operation === undefined ? operations.map(({ load }) => load) : [operation.load];
  if (service !== dead && !loads.some((load) => survey.servicesOf(load).has(dead))) return false;
  const last = result.roles.findLast(({ node }) => node === death.member);
  if (kind !== 'no-recovery' || last === undefined || last.role === 'down') return true;
  const own = [...operations, ...assertions].find(({ name }) => name === operation?.name);
  return own !== undefined && failuresAmong(own.after).every(({ startMs }) => startMs < last.atMs + recoveryMs);
}
