// Writes the scenario for an OpenAPI document that comes without a system.

import { quote } from '../source/scenario-source.ts';
import { indent, writeVariables } from './flow-source.ts';
import type { OpenApiFlow } from './openapi-flow.ts';

/** @param module import path of `defineScenario` */
export function writeScenario(
  { imports, declarations, workload, origin, leftOut }: OpenApiFlow,
  name: string,
  module: string,
): string {
  const top = [declarations, ...(origin === undefined ? writeVariables(['API_URL']) : [])].filter((source) => source !== '');
  return [
    '// Made from an OpenAPI document. Each iteration creates its own objects, reads and updates them, and deletes them.',
    '',
    `import { ${['defineScenario', 'external', ...imports].join(', ')} } from ${quote(module)};`,
    ...(declarations.startsWith('import') ? [] : ['']),
    ...top.map((source) => `${source}\n`),
    'export default defineScenario({',
    `  name: ${quote(name)},`,
    "  description: 'Users call the operations of an OpenAPI document.',",
    '  system: external(),',
    '  // API_URL is the scheme, host and port. The requests have the whole path.',
    `  clients: { http: { baseUrl: ${origin === undefined ? 'API_URL' : `process.env['API_URL'] ?? ${quote(origin)}`}, timeout: '10s', redirectOrigins: [] } },`,
    '  loads: {',
    '    users: {',
    "      executor: 'per-vu-iterations',",
    '      vus: 1,',
    '      iterations: 3,',
    `${indent(`workload: ${workload}`, 6)},`,
    '    },',
    '  },',
    '});',
    ...(leftOut.length === 0
      ? []
      : ['', '// Left out:', ...leftOut.map(({ operation, reason }) => `// - ${operation}: ${reason}`)]),
    '',
  ].join('\n');
}
