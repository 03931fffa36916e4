// Passes each operation of a mix to the driver of the workload that was chosen for it.

import { known } from '../../../runtime/assert.ts';
import { withContext } from '../../../telemetry/current-context.ts';
import type { NumberedAction } from '../action.ts';
import { RequestTrace } from '../clients/request-trace.ts';
import type { Driver, DriverContext } from '../driver.ts';
import type { Answer } from '../operation.ts';
import type { AnyWorkloadKind } from '../workload-kind.ts';
import type { MixWorkload } from './inputs.ts';

interface Choice {
  readonly name: string;
  readonly kind: AnyWorkloadKind;
  readonly workload: unknown;
}

/** @throws ScenarioError */
export async function connectMix(
  choices: readonly Choice[],
  context: DriverContext,
  written: MixWorkload | undefined,
): Promise<Driver<NumberedAction>> {
  const connected = new Map<string, { readonly kind: AnyWorkloadKind; readonly driver: Driver<NumberedAction> }>();
  const close = async () => void (await Promise.all([...connected.values()].map(async ({ driver }) => driver.close?.())));
  try {
    for (const { name, kind, workload } of choices)
      connected.set(name, { kind, driver: await kind.connect(workload, context, written?.of[name]) });
  } catch (error) {
    await close();
    throw error;
  }
  const choiceOf = ({ operation }: NumberedAction) => known(connected.get(operation), 'the plan chooses among the choices');
  return {
    async invoke(operation, signal): Promise<Answer> {
      const { kind, driver } = choiceOf(operation);
      if (kind.requestSpan === undefined) return driver.invoke(operation, signal);
      // Pass a copy, because the http driver would replace the operation's name with the HTTP method.
      const send = () => driver.invoke({ ...operation }, signal);
      const trace = RequestTrace.begin(context.tracer, kind.requestSpan, operation.operation);
      const answer = await (trace === undefined ? send() : withContext(trace.context, send));
      trace?.end(answer.outcome === 'ok' ? undefined : answer.code, answer.exchange);
      return answer;
    },
    answerOfPausing: (operation) => choiceOf(operation).driver.answerOfPausing?.(operation),
    cutOff: (operation) => choiceOf(operation).driver.cutOff?.(operation),
    watchFailures(listener) {
      for (const [name, { driver }] of connected)
        driver.watchFailures?.(listener && ((operation, failure) => listener({ ...operation, operation: name }, failure)));
    },
    runsUserCode: [...connected.values()].some(({ driver }) => driver.runsUserCode === true),
    notes: () => [...connected.values()].flatMap(({ driver }) => driver.notes?.() ?? []),
    loadEnded: () => connected.forEach(({ driver }) => driver.loadEnded?.()),
    close,
  };
}
