// Compares the calls that each worker makes for one accepted request.

import { sum } from '../../../../../runtime/sum.ts';
import { countLimit, selectLargest } from '../../../../compare/figures/count-rule.ts';
import type { CallName } from '../../../../links/call-report.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import type { WorkerCalls } from '../../../../survey/effects/worker-calls.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import type { CountSamples, ExplainedChange } from './count-samples.ts';

/** The calls of a worker are known only as totals, so there are no samples to compare. */
type CountChange = ExplainedChange & Pick<CountSamples, 'quantity'>;

export interface CountedWorker {
  /** The worker's name in ids and questions. */
  readonly id: string;
  readonly name: string;
  readonly requests: number;
  readonly changes: readonly CountChange[];
  readonly question: Question;
}

export function compareWorkers(scenario: string, base: WorkerCalls | undefined, head: WorkerCalls | undefined): CountedWorker[] {
  if (base === undefined || head === undefined) return [];
  const ongoing = new Set([...base.ongoing, ...head.ongoing].map(callKey));
  const ofBase = new Set(base.calls.map(callKey));
  const writes = [base, head].flatMap((side) => [...side.calls, ...side.ongoing.filter(({ isWrite }) => isWrite)]);
  return [...new Set(writes.map(({ from }) => from))].map((service): CountedWorker => {
    const name = `jobs of ${service}`;
    const id = makeId(scenario, name);
    const asked = { topic: 'worker', name: id, figure: 'counts' };
    const common = { id, name, requests: Math.min(base.requests, head.requests), changes: [] };
    const [before = [], after = []] = [base, head].map(({ calls }) =>
      calls.filter((each) => each.from === service && !ongoing.has(callKey(each))),
    );
    if (head.ongoing.some((each) => each.from === service && each.isWrite && ofBase.has(callKey(each)))) {
      const reason = `${service} finished its jobs in BASE, but was still working in HEAD`;
      const remedy = 'Raise `backgroundWork.drainTimeout` in the scenario, if its jobs are meant to take longer.';
      return { ...common, question: { ...asked, answer: 'not answered', reason, remedy } };
    }
    if (before.length === 0 || after.length === 0) {
      const reason = `no calls of ${service} began and ended with the requests in ${before.length === 0 ? 'BASE' : 'HEAD'}`;
      return { ...common, question: { ...asked, answer: 'outside the scope', reason } };
    }
    const changes = (['statement', 'call'] as const).flatMap((kind) => compareKind(kind, before, after));
    return { ...common, changes, question: { ...asked, answer: 'held' } };
  });
}

function compareKind(kind: CallName['kind'], before: WorkerCalls['calls'], after: WorkerCalls['calls']): CountChange[] {
  const named = new Map([...before, ...after].filter((each) => each.kind === kind).map((each) => [callKey(each), each]));
  const countIn = (calls: WorkerCalls['calls'], key: string): number =>
    calls.find((each) => callKey(each) === key)?.perRequest ?? 0;
  const causes = [...named].map(([key, { name, to }]): GateCause => ({
    kind,
    name,
    service: to,
    unit: 'calls',
    base: countIn(before, key),
    head: countIn(after, key),
  }));
  const create = (quantity: CountChange['quantity'], base: number, head: number): CountChange[] => [
    { quantity, base, head, isCertain: true, causes: selectLargest(causes, Math.sign(head - base)) },
  ];
  const [base, head] = [sum(causes, (each) => each.base), sum(causes, (each) => each.head)];
  if (base === head) return [];
  const loop = selectLargest(causes).find(
    (each) => each.base + Math.min(each.head - each.base, head - base) > countLimit(`repeated ${kind}s`, each.base),
  );
  return loop === undefined || head > countLimit(`${kind}s`, base)
    ? create(`${kind}s`, base, head)
    : create(`repeated ${kind}s`, loop.base, loop.head);
}
