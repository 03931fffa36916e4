// Writes a plan as a scenario file.

import { dirname, relative } from 'node:path';
import { inspect } from 'node:util';
import { known } from '../../../runtime/assert.ts';
import { isBuiltIn } from '../../faults/registry.ts';
import type { HuntTarget } from './choices.ts';
import { variantOf } from './search-space.ts';
import type { Plan } from './plan.ts';

/**
 * Returns the source of a scenario file for a plan.
 * @param file path of the new file, from which the hunted scenario is imported
 * @param heading lines for a comment at the top
 */
export function sourceOf(target: HuntTarget, plan: Plan, file: string, heading: readonly string[] = []): string {
  const { name, module } = target.valid;
  const path = relative(dirname(file), known(module, 'a hunted scenario is a module'));
  const { faults = [], loads = {}, ...rest } = variantOf(target, plan);
  const ownKinds = [...new Set(plan.faults.map(({ fault }) => fault.kind))].filter((kind) => !isBuiltIn(kind));
  const options = {
    basedOn: path.startsWith('../') ? path : `./${path}`,
    name: name.endsWith('-hunted') ? name : `${name}-hunted`,
    description: `A case that windtunnel hunt made of ${name}, for the seed ${plan.seed}.`,
    ...rest,
  };
  return [
    // A line break in a system's response must not end the comment.
    ...heading.flatMap((sentence) => sentence.split(/[\n\r\u2028\u2029]/)).map((line) => `// ${line}`.trimEnd()),
    ...(heading.length > 0 ? [''] : []),
    "import type { Variant } from '@windtunnel/harness/scenario';",
    '',
    'export default {',
    ...Object.entries(options).map(([option, value]) => `  ${option}: ${literal(value)},`),
    '  loads: {',
    ...Object.entries(loads).map(([load, changes]) => `    ${/^\w+$/.test(load) ? load : literal(load)}: ${literal(changes)},`),
    '  },',
    ...(faults.length === 0 ? ['  faults: [],'] : ['  faults: [', ...faults.map((fault) => `    ${literal(fault)},`), '  ],']),
    `} satisfies Variant${ownKinds.length === 0 ? '' : `<${ownKinds.map(literal).join(' | ')}>`};`,
    '',
  ].join('\n');
}

function literal(value: unknown): string {
  return inspect(value, { depth: null, breakLength: Infinity, compact: true, maxArrayLength: null, maxStringLength: null });
}
