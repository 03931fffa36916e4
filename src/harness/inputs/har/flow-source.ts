// Generates a scenario module with one flow from a browser recording.

import { type FlowCode, indent } from '../openapi/flow-source.ts';
import { quote } from '../source/scenario-source.ts';
import { findRecordedForms, type RecordedForm } from './recorded-forms.ts';
import type { Recording, Visit } from './recording.ts';
import { requestSource } from './request-source.ts';
import { ResponseIndex } from './response-index.ts';
import { StepNames } from './step-names.ts';
import { SentValues, Values } from './values.ts';

/** Range of generated pauses. Shorter gaps are the browser's own work and are dropped; longer ones are capped. */
const SHORTEST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 10_000;
const MAX_HOSTS = 5;

export interface FlowSource {
  readonly source: string;
  /** Names of the environment variables that replace the recorded secrets. */
  readonly variables: readonly string[];
}

/**
 * Generates source code that is valid as both TypeScript and JavaScript.
 * @param module import path of `defineScenario`
 */
export function flowSource(recording: Recording, name: string, module: string): FlowSource {
  const { origin, visits, recorded, otherHosts } = recording;
  const { imports, declarations, workload, variables } = writeRecordedFlow(recording);
  const hosts = `${otherHosts.slice(0, MAX_HOSTS).join(', ')}${otherHosts.length > MAX_HOSTS ? ' and more' : ''}`;
  const source = [
    `// Made from a browser's recording: ${visits.length} of its ${recorded} requests. Static files are left out, and`,
    '// `http` keeps cookies and follows redirects by itself. Read it before you commit it.',
    ...(hosts === '' ? [] : [`// Other sites are left out too: ${hosts}.`]),
    '',
    `import { ${['defineScenario', 'external', ...imports].join(', ')} } from ${quote(module)};`,
    '',
    ...(declarations === '' ? [] : [declarations]),
    'export default defineScenario({',
    `  name: ${quote(name)},`,
    "  description: 'Users repeat a visit that a browser has recorded.',",
    '  system: external(),',
    '  clients: {',
    '    http: {',
    `      baseUrl: ${quote(origin)},`,
    "      // Some frameworks refuse a form without the header 'origin'.",
    `      headers: { origin: ${quote(origin)}, 'accept-encoding': 'gzip, deflate, br' },`,
    "      timeout: '10s',",
    "      connectionsPer: 'iteration',",
    '      // A redirect to another origin is followed only if that origin is listed here.',
    `      redirectOrigins: [${recording.redirectOrigins.map(quote).join(', ')}],`,
    '    },',
    '  },',
    '  loads: {',
    '    visitors: {',
    "      executor: 'per-vu-iterations',",
    '      vus: 1,',
    '      iterations: 3,',
    `${indent(`workload: ${workload}`, 6)},`,
    '    },',
    '  },',
    '});',
    '',
  ].join('\n');
  return { source, variables };
}

/** Writes the flow alone, for any scenario. @param preamble statements that begin each iteration */
export function writeRecordedFlow(
  recording: Recording,
  preamble: readonly string[] = [],
): Pick<FlowCode, 'imports' | 'declarations' | 'workload' | 'variables'> {
  const { visits } = recording;
  const forms = findRecordedForms(visits);
  // Generate the code three times. The first pass lists the values to search for in the responses. The second collects secrets,
  // because a value may first be sent under a harmless name, and only later be recognised as a secret.
  const sent = new SentValues(visits);
  statementsOf(recording, forms, sent);
  const responses = new ResponseIndex(visits, sent.all);
  const draft = new Values(visits, responses);
  statementsOf(recording, forms, draft);
  const values = new Values(visits, responses, draft.variables.keys());
  const statements = statementsOf(recording, forms, values);
  const variables = [...values.variables.values()];
  const parameters = [
    'http',
    ...(preamble.some((line) => line.includes('httpEndpoints')) ? ['httpEndpoints'] : []),
    ...(statements.some((line) => line.startsWith('await pause(')) ? ['pause'] : []),
  ];
  const body = [...preamble, '// Every iteration is a new visitor.', 'http.cookies.clear();', ...statements].join('\n');
  return {
    imports: [...values.imports].sort(),
    declarations: secretLines(variables).join('\n'),
    workload: `{\n  kind: 'function',\n  async run({ ${parameters.join(', ')} }) {\n${indent(body, 4)}\n  },\n}`,
    variables,
  };
}

function statementsOf({ origin, visits }: Recording, forms: ReadonlyMap<Visit, RecordedForm>, values: Values): string[] {
  const names = new StepNames(visits);
  const calls = visits.map((visit) => {
    const call = requestSource(visit, forms.get(visit), origin, values, names);
    values.answered(visit);
    return call;
  });
  return visits.flatMap((visit, at) => {
    const reply = values.replies.get(visit);
    const seconds = Math.round(Math.min(visit.idleMs, LONGEST_PAUSE_MS) / 100) / 10;
    const pause = visit.idleMs < SHORTEST_PAUSE_MS ? [] : [`await pause('${seconds}s');`, ''];
    return [...pause, `${reply === undefined ? '' : `const ${reply} = `}await ${calls[at]};`];
  });
}

function secretLines(variables: readonly string[]): string[] {
  if (variables.length === 0) return [];
  return [
    "// These values of the recording may be secret. For many accounts, take them from the load's `data`.",
    ...variables.map((variable) => `const ${variable} = process.env['${variable}'];`),
    `if (${variables.map((variable) => `!${variable}`).join(' || ')})`,
    `  throw new Error('set the environment ${variables.length === 1 ? 'variable' : 'variables'} ${variables.join(', ')}');`,
    '',
  ];
}
