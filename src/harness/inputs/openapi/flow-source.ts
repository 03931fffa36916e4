// Writes the source of a planned flow.

import { type Field, objectOf } from '../source/literals.ts';
import { quote } from '../source/scenario-source.ts';
import type { Credential } from './credentials.ts';
import { helperSources } from './helpers.ts';
import type { LoginCode } from './login/login-source.ts';
import { member } from './names.ts';
import type { ApiOperation } from './operations.ts';
import { PARAMETER } from './routes.ts';
import type { NamedFlow } from './split.ts';
import { type FlowStep, PHASES, type StepResult } from './steps.ts';

/** Longer arguments of a request are written on several lines. */
const MAX_ARGUMENTS_LENGTH = 80;
const NO_RESULT: StepResult = { fields: new Map() };

export interface FlowCode {
  /** Names that the module must import from the scenario API. */
  readonly imports: readonly string[];
  /** Statements for the top level of the module, after that import. */
  readonly declarations: string;
  /** A workload of the kind 'function', or a mix of those, as an expression. Its requests use paths. */
  readonly workload: string;
  /** Environment variables that must be set. */
  readonly variables: readonly string[];
  /** Environment variables that may be set. */
  readonly optionalVariables: readonly string[];
}

export interface FlowAccess {
  readonly login: LoginCode | undefined;
  /** Whether neither the document nor the user has named any credentials. */
  readonly asksForNothing: boolean;
  /** Returns the credentials that a step must read from variables. */
  readonly credentialsOf: (step: FlowStep) => readonly Credential[];
}

export function writeFlow(
  flows: readonly NamedFlow[],
  basePathOf: (operation: ApiOperation) => string,
  isTypeScript: boolean,
  { login, asksForNothing, credentialsOf }: FlowAccess,
): FlowCode {
  const steps = flows.flatMap((flow) => flow.steps);
  const variables = [...new Set(steps.flatMap(credentialsOf).flatMap((each) => each.variables))];
  const shared = findSharedHeaders(steps.map(credentialsOf));
  const isShared = ({ place }: Credential) => place === 'header' && shared.length > 0;
  const requestOf = (step: FlowStep) =>
    writeRequest(
      step,
      basePathOf(step.operation),
      credentialsOf(step).filter((each) => !isShared(each)),
    );
  const access = [
    ...shared.map(([name, source]) => `http.headers[${quote(name)}] = ${source};`),
    ...(login === undefined ? [] : [login.statement]),
    ...(!asksForNothing
      ? []
      : [
          '// The document asks for no credentials. If the service does, set this to the whole header.',
          "http.headers['authorization'] = process.env['API_AUTHORIZATION'];",
        ]),
  ];
  const sharesAccess = flows.length > 1 && access.length > 0;
  const authorize = `async function authorize(http${isTypeScript ? ": FlowContext['http']" : ''}) {\n${indent(access.join('\n'), 2)}\n}`;
  const choices = flows.map((flow): Field => [
    flow.name,
    writeFunction(sharesAccess ? ['await authorize(http);'] : access, writeSteps(flow.steps, requestOf), isTypeScript),
  ]);
  const mix = objectOf([
    ['kind', "'mix'"],
    ['order', "'sequential'"],
    ['of', objectOf(choices)],
  ]);
  const workload = (choices.length === 1 ? choices[0]?.[1] : undefined) ?? mix.replaceAll(/^ +$/gm, '');
  const declared = login?.declared ?? [];
  const { imports, sources } = helperSources(workload + authorize + (login?.declarations ?? ''), isTypeScript);
  return {
    imports: [...imports, ...(sharesAccess && isTypeScript ? ['type FlowContext'] : [])],
    declarations: [
      ...sources,
      ...(login === undefined ? [] : [login.declarations]),
      ...writeVariables(variables.filter((name) => !declared.includes(name))),
      ...(sharesAccess ? [authorize] : []),
    ].join('\n\n'),
    workload,
    variables: [...new Set([...(login?.isOptional === true ? [] : declared), ...variables])],
    optionalVariables: [...(login?.isOptional === true ? declared : []), ...(asksForNothing ? ['API_AUTHORIZATION'] : [])].concat(
      login?.tokenVariable ?? [],
    ),
  };
}

function writeFunction(access: readonly string[], requests: readonly string[], isTypeScript: boolean): string {
  const statements = [
    ...access,
    '// A request that fails skips only those that need its result. The iteration fails at its end.',
    `const errors${isTypeScript ? ': unknown[]' : ''} = [];`,
    `const keepGoing = (error${isTypeScript ? ': unknown' : ''}) => void errors.push(error);`,
    ...requests,
    '',
    'if (errors.length > 0) throw errors[0];',
  ].join('\n');
  return `{\n  kind: 'function',\n  async run({ http }) {\n${indent(statements, 4)}\n  },\n}`;
}

export function indent(source: string, spaces: number): string {
  return source
    .split('\n')
    .map((line) => (line === '' ? '' : ' '.repeat(spaces) + line))
    .join('\n');
}

export function writeVariables(variables: readonly string[]): string[] {
  return variables.map(
    (name) =>
      `const ${name} = process.env['${name}'] ?? '';\nif (${name} === '') throw new Error('set the environment variable ${name}');`,
  );
}

/** Returns the headers with credentials, if all steps that have any have the same. */
function findSharedHeaders(byStep: readonly (readonly Credential[])[]): Credential['field'][] {
  const all = byStep.map((credentials) => credentials.filter(({ place }) => place === 'header').map(({ field }) => field));
  const distinct = new Map(all.filter((fields) => fields.length > 0).map((fields) => [fields.join(), fields]));
  return distinct.size === 1 ? [...distinct.values()].flat() : [];
}

function writeSteps(steps: readonly FlowStep[], requestOf: (step: FlowStep) => string): string[] {
  const blocks: { condition: string; lines: string[] }[] = [];
  const lastCreation = steps.findLastIndex((step) => step.phase === 'Create');
  const results = findUsedResults(steps, requestOf);
  let phase = -1;
  for (const [at, step] of steps.entries()) {
    const isPreparation = step.phase === 'Read' && at < lastCreation;
    if (!isPreparation && PHASES.indexOf(step.phase) > phase) {
      phase = PHASES.indexOf(step.phase);
      blocks.push({ condition: '', lines: ['', `// ${step.phase}`] });
    }
    const request = requestOf(step);
    // Name each result that the request reads, so that TypeScript knows that it is defined. The others follow from those.
    const isImplied = (need: FlowStep) => [...step.needs].some((other) => other.needs.has(need));
    const needed = [...step.needs].filter(
      (need) => !isImplied(need) || new RegExp(`\\b${need.result.variable}[.[}]`).test(request),
    );
    const fields = needed.flatMap((need) => {
      const kept = results.get(need) ?? NO_RESULT;
      return kept.fields.size < 2 ? [] : listUsedFields(kept, request).map(([name]) => kept.variable + member(name));
    });
    const condition = [...needed.map(({ result }) => result.variable), ...fields.map((each) => `${each} !== undefined`)].join(
      ' && ',
    );
    const result = results.get(step) ?? NO_RESULT;
    const chosenId = step.chosenId ?? step.lookup?.marker;
    if (chosenId !== undefined) blocks.push({ condition: '', lines: [`const ${chosenId.variable} = ${chosenId.source};`] });
    const reader = writeReader(step, results, requestOf);
    const call =
      reader === ''
        ? `await http${request}.catch(keepGoing)`
        : `await http\n${indent(`${request}\n${reader}\n.catch(keepGoing)`, 2)}`;
    const last = blocks.at(-1);
    if (result.variable !== undefined)
      blocks.push({
        condition: '',
        lines: [`const ${result.variable} = ${condition === '' ? call : `${condition} && (${call})`};`],
      });
    else if (last?.condition === condition) last.lines.push(`${call};`);
    else blocks.push({ condition, lines: [`${call};`] });
  }
  return blocks.flatMap(({ condition, lines }) =>
    condition === '' ? lines : [`if (${condition}) {`, indent(lines.join('\n'), 2), '}'],
  );
}

/** Returns the part of each result that these steps use, so that a value which only other steps need cannot stop them. */
function findUsedResults(steps: readonly FlowStep[], requestOf: (step: FlowStep) => string): Map<FlowStep, StepResult> {
  const requests = steps.map(requestOf).join('\n');
  const needed = new Set(steps.flatMap(({ needs }) => [...needs]));
  return new Map([...needed].map((step) => [step, { ...step.result, fields: new Map(listUsedFields(step.result, requests)) }]));
}

function listUsedFields({ variable, fields }: StepResult, source: string): [string, string][] {
  return [...fields].filter(([name]) =>
    source
      .split(variable + member(name))
      .slice(1)
      .some((rest) => !/^[\w$]/.test(rest)),
  );
}

function writeReader(step: FlowStep, results: ReadonlyMap<FlowStep, StepResult>, requestOf: (step: FlowStep) => string): string {
  const { operation, lookup, updates } = step;
  const { fields, firstItem } = results.get(step) ?? NO_RESULT;
  if (firstItem !== undefined) return `.then((reply) => ${firstItem})`;
  // A new title often gives the object a new slug.
  const slug = updates && results.get(updates)?.fields.get('slug');
  if (slug !== undefined && fields.size === 0) {
    const kept = `${updates?.result.variable}.slug`;
    return `.then((reply) => (${kept} = ${slug} ?? ${kept}))`;
  }
  const fallback = lookup === undefined ? '' : ` ?? (await http${requestOf(lookup.list)}.then((list) => ${lookup.idSource}))`;
  const kept = [...fields].map(([name, source]): Field => {
    const args = `${source}${name === 'id' ? fallback : ''}, ${quote(`the ${name} from ${operation.name}`)}`;
    return [name, fields.size === 1 ? `required(${args})` : `valueOrError(${args}, errors)`];
  });
  return kept.length === 0 ? '' : `.then(${lookup === undefined ? '' : 'async '}(reply) => (${objectOf(kept)}))`;
}

/** Returns source such as `.get('/notes', { ... })`. */
function writeRequest(step: FlowStep, basePath: string, credentials: readonly Credential[]): string {
  const { name, method, statuses, promisedTypes } = step.operation;
  const secretsIn = (place: string) => credentials.filter((each) => each.place === place).map(({ field }) => field);
  const cookies = [...step.cookies, ...secretsIn('cookie').map(([, source]) => source)];
  const query = [...step.query, ...secretsIn('query')];
  const headers: Field[] = [
    ...step.headers,
    ...secretsIn('header'),
    ...(cookies.length === 0 ? [] : [['cookie', cookies.join(" + '; ' + ")] as const]),
  ];
  const redirect = statuses.some((status) => status.startsWith('2'))
    ? undefined
    : statuses.find((status) => /^30[12378]$/.test(status));
  const options: (Field | undefined)[] = [
    ['name', quote(name)],
    query.length > 0 ? ['query', objectOf(query)] : undefined,
    headers.length > 0 ? ['headers', objectOf(headers)] : undefined,
    step.body,
    redirect === undefined ? undefined : ['expect', `['2xx', ${redirect}]`],
    writeExpectedTypes(promisedTypes),
  ];
  const start = ['GET', 'PUT', 'POST', 'PATCH', 'DELETE'].includes(method) ? `${method.toLowerCase()}(` : `request('${method}', `;
  const path = writePath(basePath, step);
  const object = objectOf(options.filter((option) => option !== undefined));
  const isLong = !object.includes('\n') && path.length + object.length > MAX_ARGUMENTS_LENGTH;
  return `.${start}${path}, ${isLong ? `{\n  ${object.slice(2, -2)},\n}` : object})`;
}

/** Documents write application/octet-stream for a file of any type, and application/text, which does not exist, for any text. */
function writeExpectedTypes(types: readonly string[]): Field | undefined {
  if (types.length === 0 || types.some((type) => !type.includes('/') || /^\*\/\*|octet-stream|^application\/text$/.test(type)))
    return undefined;
  const list = types.map((type) => quote(type)).join(', ');
  return ['expectType', types.length === 1 ? list : `[${list}]`];
}

function writePath(basePath: string, { operation, pathValues }: FlowStep): string {
  if (pathValues.length === 0) return quote(basePath + operation.path);
  const escape = (text: string) => text.replaceAll(/[`$\\]/g, '\\$&');
  const parts = operation.path
    .split(PARAMETER)
    .map((part, at) => (at % 2 === 0 ? escape(part) : `\${${pathValues[(at - 1) / 2]}}`));
  return `path\`${escape(basePath)}${parts.join('')}\``;
}
