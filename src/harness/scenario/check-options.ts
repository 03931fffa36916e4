import { z } from 'zod';
import type { ValidCheck } from '../workloads/checks.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { options, text } from '../options/options.ts';
import type { ScenarioData } from './valid-scenario.ts';
import { workloadKind } from '../workloads/registry.ts';

const isFunction = (value: unknown) => typeof value === 'function';
const model = options(
  {
    workload: text('the kind of a workload').optional(),
    init: z.unknown(),
    step: z.custom(isFunction, 'must be a function (state, operation) => state'),
  },
  'a function of the history, or a model { init, step }',
);

const check = z.unknown().transform((input, context): ValidCheck => {
  if (typeof input === 'function') return { kind: 'function' };
  const parsed = model.safeParse(input, { reportInput: true });
  if (parsed.success) return { kind: 'model', workload: parsed.data.workload };
  context.issues.push(...(parsed.error.issues as typeof context.issues));
  return z.NEVER;
});

export const checks = z.record(z.string(), check, 'must be an object with a name for each check');

export function checkProblems({ checks: all, loads }: Pick<ScenarioData, 'checks' | 'loads'>): string[] {
  const kinds = Object.values(loads).flatMap(({ workload: { kind } }) => (workloadKind(kind).checked ? [kind] : []));
  const known = [...new Set<string>(kinds)];
  return Object.entries(all).flatMap(([name, check]) => {
    const path = `checks.${name}`;
    if (!/^[A-Za-z][\w-]*$/.test(name))
      return [`checks must be named with letters, digits, '-' and '_', beginning with a letter, not '${name}'`];
    if (known.length === 0)
      return [
        `${path} needs recorded operations, which only checked workloads such as 'registers' provide. Add a load with such a workload, or remove the check`,
      ];
    if (check.kind !== 'model') return [];
    if (check.workload === undefined)
      return known.length === 1 ? [] : [`${path}.workload must name the workload to check: ${known.join(' or ')}`];
    if (known.includes(check.workload)) return [];
    return [`${path}.workload must be ${known.join(' or ')}, not '${check.workload}'${didYouMean(check.workload, known)}`];
  });
}
