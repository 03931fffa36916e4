// Writes a variant of a scenario as the source of a module.

import { dirname, relative } from 'node:path';
import { inspect } from 'node:util';
import { isBuiltIn } from '../faults/kinds/registry.ts';
import type { Variant } from '../scenario/scenario.ts';

/**
 * Returns the source of a scenario file.
 * @param variant its `basedOn` is an absolute path
 * @param file path of the new file, from which the base scenario is imported
 * @param heading lines for a comment at the top
 * @param kinds the kinds of the variant's faults
 */
export function variantSource(
  variant: Variant<string>,
  file: string,
  heading: readonly string[],
  kinds: readonly string[] = [],
): string {
  const { basedOn, faults = [], loads = {}, ...rest } = variant;
  const path = relative(dirname(file), basedOn);
  const ownKinds = [...new Set(kinds)].filter((kind) => !isBuiltIn(kind));
  const options = { basedOn: path.startsWith('../') ? path : `./${path}`, ...rest };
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
