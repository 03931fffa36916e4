import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { known } from '../../../runtime/assert.ts';
import { options } from '../../options/options.ts';
import { maxAnswerBytes } from '../request-options.ts';
import type { NumberedAction } from '../action.ts';
import { numbered, type WorkloadKind } from '../workload-kind.ts';
import type { FunctionWorkload } from './inputs.ts';

const schema = deferred(() =>
  options({
    kind: z.literal('function'),
    run: z.custom((value) => typeof value === 'function', 'must be a function that returns a promise'),
    maxAnswerBytes,
  }),
);

export const userFunction: WorkloadKind<FunctionWorkload, unknown, Pick<FunctionWorkload, 'kind'>, NumberedAction> = {
  describes: 'workload',
  kind: 'function',
  summary: 'a user flow: a function of your own for each operation, with HTTP and gRPC clients, checks and think time',
  schema,
  valid: () => ({ kind: 'function' }),
  operationNames: () => ['function'],
  hasFunctions: () => true,
  isFlow: () => true,
  mayOnlyRead: true,
  files: undefined,
  secretOptions: [],
  errorCodes: () => undefined,
  requestSpan: undefined,
  plan: (_workload, context) => numbered({ operation: 'function' }, context),
  async connect(_workload, context, written) {
    // Load the SQL driver now. Otherwise the first `execute` would load it in the middle of the measurement.
    if (context.store?.protocol === 'sql') await import('../sql/driver.ts');
    const { FunctionDriver } = await import('./driver.ts');
    const clients = await (await import('../clients/clients.ts')).connectClients(context);
    return new FunctionDriver(known(written, `the load ${context.load} has a function`), context, clients);
  },
};
