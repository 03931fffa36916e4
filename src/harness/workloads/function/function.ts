import { z } from 'zod';
import { options } from '../../options/options.ts';
import { maxAnswerBytes } from '../request-options.ts';
import type { ValidFunction } from '../valid-requests.ts';
import type { WorkloadKind } from '../workload-kind.ts';

const schema = options({
  kind: z.literal('function'),
  run: z.custom((value) => typeof value === 'function', 'must be a function that returns a promise'),
  maxAnswerBytes,
});

export const userFunction: WorkloadKind<z.output<typeof schema>, ValidFunction> = {
  describes: 'workload',
  kind: 'function',
  summary: 'a function of your own for each operation, with steps and think time; its answers are not checked',
  schema,
  valid: () => ({ kind: 'function' }),
  operationNames: () => ['function'],
  hasFunctions: () => true,
  plan(_workload, { numberInLoad }) {
    let taken = 0;
    return { next: () => ({ kind: 'function', operation: 'function', iteration: numberInLoad(taken++) }) };
  },
};
