import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { known } from '../../../runtime/assert.ts';
import { sum } from '../../../runtime/sum.ts';
import { Kinds, options, positive } from '../../options/options.ts';
import type { NumberedAction } from '../action.ts';
import { userFunction } from '../function/function.ts';
import { grpc } from '../grpc/grpc.ts';
import { http } from '../http/http.ts';
import type { AnyWorkloadKind, WorkloadKind } from '../workload-kind.ts';
import type { MixWorkload } from './inputs.ts';

export const MAX_CHOICES = 100;

const kinds = new Kinds<AnyWorkloadKind>('workload', [http, grpc, userFunction]);

interface ValidChoice {
  readonly weight: number;
  readonly workload: { readonly kind: string };
}

export interface ValidMix {
  readonly kind: 'mix';
  readonly of: Readonly<Record<string, ValidChoice>>;
  readonly order?: 'sequential';
}

const choice = deferred(() =>
  kinds.schema(
    'kind',
    ({ schema }) => options({ ...(schema.shape as z.ZodRawShape), weight: positive().default(1) }),
    "a workload such as { kind: 'http', url: '/items', weight: 3 }",
  ),
);

const schema = deferred(() =>
  options({
    kind: z.literal('mix'),
    of: z
      .record(z.string(), choice, 'must be an object with a name for each choice')
      .refine(
        (all) => Object.keys(all).length > 0 && Object.keys(all).length <= MAX_CHOICES,
        `must have 1 to ${MAX_CHOICES} choices`,
      ),
    order: z.enum(['random', 'sequential'], "must be 'random' or 'sequential'").optional(),
  }),
);

function choicesOf({ of }: ValidMix) {
  return Object.entries(of).map(([name, { weight, workload }]) => ({ name, weight, workload, kind: kinds.named(workload.kind) }));
}

export const mix: WorkloadKind<MixWorkload, z.output<typeof schema>, ValidMix, NumberedAction> = {
  describes: 'workload',
  kind: 'mix',
  summary: 'named requests or flows, chosen at random by weight',
  schema,
  valid: ({ of, order }) => ({
    kind: 'mix',
    ...(order === 'sequential' && { order }),
    of: Object.fromEntries(
      Object.entries(of).map(([name, { weight, ...input }]) => [
        name,
        { weight: weight as number, workload: kinds.named(input['kind'] as string).valid(input) as ValidChoice['workload'] },
      ]),
    ),
  }),
  operationNames: ({ of }) => Object.keys(of),
  choices: ({ of }) => Object.keys(of),
  hasFunctions: (all) => choicesOf(all).some(({ kind, workload }) => kind.hasFunctions(workload)),
  isFlow: (all) => choicesOf(all).some(({ kind, workload }) => kind.isFlow?.(workload) === true),
  problems: (path, all, system) =>
    choicesOf(all).flatMap(({ name, weight, kind, workload }) => [
      ...(all.order === 'sequential' && weight !== 1
        ? [`${path}.of.${name}.weight cannot be used with order: 'sequential'`]
        : []),
      ...(kind.problems?.(`${path}.of.${name}`, workload, system) ?? []),
    ]),
  async checkFiles(load, all) {
    for (const { kind, workload } of choicesOf(all)) await kind.checkFiles?.(load, workload);
  },
  needs: (all) => choicesOf(all).flatMap(({ kind, workload }) => kind.needs?.(workload) ?? []),
  files: {
    paths: async (all) =>
      (await Promise.all(choicesOf(all).map(async ({ kind, workload }) => kind.files?.paths(workload) ?? []))).flat(),
    moved: (all, place) => ({
      ...all,
      of: Object.fromEntries(
        choicesOf(all).map(({ name, weight, kind, workload }) => [
          name,
          { weight, workload: (kind.files?.moved(workload, place) ?? workload) as ValidChoice['workload'] },
        ]),
      ),
    }),
  },
  secretOptions: [...http.secretOptions, ...grpc.secretOptions],
  mayOnlyRead: true,
  errorCodes: () => undefined,
  requestSpan: undefined,
  plan(all, context) {
    const choices = choicesOf(all).map(({ name, weight, kind, workload }) => {
      const { isRead = false } = kind.plan(workload, context).next(0) as NumberedAction;
      return { name, weight, isRead };
    });
    const total = sum(choices, ({ weight }) => weight);
    let taken = 0;
    return {
      next(user) {
        const iteration = context.iterationInLoad(taken++);
        let left = all.order === 'sequential' ? iteration % total : context.random.float() * total;
        const { name, isRead } =
          choices.find(({ weight }) => (left -= weight) < 0) ?? known(choices.at(-1), 'a mix has a choice');
        return { operation: name, isRead, iteration, user: context.numberInLoad(user) };
      },
    };
  },
  connect: async (all, context, written) => (await import('./driver.ts')).connectMix(choicesOf(all), context, written),
};
