// Describes the outcome of a rising load.

import { formatRate } from '../../../../runtime/numbers.ts';
import type { Saturation } from '../../../result/schema.ts';

/** Names the knee (the highest rate that the system sustained), or says why it is unknown. */
export function kneeWords({ outcome, knee = 0, steps }: Saturation): string {
  const rate = `${formatRate(knee)}/s`;
  const first = formatRate(Math.min(...steps.map((step) => step.rate)));
  const machine = steps.find((step) => step.rate > knee && step.machine !== undefined)?.machine ?? 'the machine was busy';
  const words: Record<Saturation['outcome'], string> = {
    found: `${rate}: the highest step that held`,
    'not-reached': `not reached: the highest step, ${rate}, still held; let the steps go higher`,
    'generator-limited':
      knee === 0
        ? 'unknown: the load generator could not keep up, before any step had passed'
        : `at least ${rate}: at higher rates the load generator could not keep up`,
    'machine-limited':
      knee === 0 ? `unknown: ${machine}, before any step had passed` : `at least ${rate}: at higher rates ${machine}`,
    'below-first-step': `below ${first}/s: no step held; begin with lower rates`,
    'not-measured': 'unknown: no step was run to its end',
  };
  return words[outcome];
}
