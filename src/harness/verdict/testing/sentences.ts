import { describeReason } from '../../report/text/verdict/reason-sentences.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { decide } from '../decide.ts';

/** Returns each reason as its exit code and its sentence. */
export function decideInWords(scenario: ScenarioResult): string[] {
  return decide(scenario).map((reason) => `${reason.exitCode} ${describeReason(reason, scenario)}`);
}
