// Generates the tables of kinds in docs/ from the registries. UPDATE_DOCS=1 writes them.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import type { z } from 'zod';
import { executors } from './harness/executors/registry.ts';
import { faultKinds } from './harness/faults/registry.ts';
import { loadScenarios } from './harness/scenario/discover.ts';
import { compose, containers, etcd, external, kubernetes, processes, reference } from './harness/scenario/scenario.ts';
import { impossibleOn } from './harness/scenario/system-consistency.ts';
import type { AnyWorkloadKind } from './harness/workloads/workload-kind.ts';
import { workloadKinds } from './harness/workloads/registry.ts';
import { factsOf, systemKinds, systemSchema } from './harness/systems/registry.ts';

const ROOT = resolve(import.meta.dirname, '..');
const FAULTS = join(ROOT, 'docs/guides/faults.md');

const service = { count: 1, role: async () => 'leader' as const };
/** Systems that together have every feature, such as roles and process ids. */
const SYSTEMS = [
  reference(),
  reference({ containers: { netAdmin: true } }),
  reference({ compose: true }),
  etcd(),
  processes({ api: { ...service, command: ['api'] } }),
  containers({ api: { ...service, image: 'api', port: 80 } }),
  compose('compose.yml', { api: 80 }),
  external({ services: { api: ['127.0.0.1:80'] }, processes: { api: 4711 } }),
  kubernetes({ services: { api: { labels: { app: 'api' } } }, chaosMesh: true }),
].map((system) => systemSchema.parse(system));

const SUBJECTS = { members: 'members', member: 'one member', links: 'links' };

function tableOf(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  return [line(heads), `|${heads.map(() => '---').join('|')}|`, ...rows.map(line)].join('\n');
}

function optionsOf(shape: z.ZodRawShape): string {
  const names = Object.entries(shape).map(([name, schema]) => ({ name, isRequired: !isOptional(schema) }));
  const sorted = [...names.filter(({ isRequired }) => isRequired), ...names.filter(({ isRequired }) => !isRequired)];
  return sorted.map(({ name, isRequired }) => (isRequired ? `**\`${name}\`**` : `\`${name}\``)).join(', ');
}

/** Lists the functions that a client must have, then the optional ones. */
function functionsOf({ checked }: AnyWorkloadKind): string {
  const operations = Object.values(checked?.operations ?? {});
  return [
    ...operations.map(
      ({ usage, isOptional: may }) => `\`${(may === true ? usage.replace('(', '?(') : usage).replace(' or ', '` or `')}\``,
    ),
    ...Object.keys(checked?.preparations ?? {}).map((name) => `\`${name}?\``),
  ].join(', ');
}

function workloadOptions({ schema }: AnyWorkloadKind): string {
  const { kind: _kind, client: _client, ...own } = schema.shape as Record<string, z.ZodType>;
  return optionsOf(own);
}

const isOptional = (schema: z.core.$ZodType) => (schema as z.ZodType).safeParse(undefined).success;

const TABLES = {
  faults: () =>
    tableOf(
      ['fault', 'on', 'what happens', 'options', 'proven by'],
      faultKinds.all().map(({ kind, befalls, needs, summary, options, provenBy }) => {
        const subject = befalls === undefined ? (needs.includes('links') ? 'links' : 'the system') : SUBJECTS[befalls];
        return [`\`${kind}\``, subject, summary, optionsOf(options), provenBy];
      }),
    ),
  systems: () =>
    tableOf(
      ['fault', ...SYSTEMS.map((system) => `\`${factsOf(system).name}\``)],
      faultKinds
        .all()
        .map(({ kind }) => [
          `\`${kind}\``,
          ...SYSTEMS.map((system) => (impossibleOn(system, kind) === undefined ? 'yes' : 'no')),
        ]),
    ),
  kinds: () =>
    tableOf(
      ['system', 'what it is'],
      systemKinds.all().map(({ kind, summary }) => [`\`${kind}\``, summary]),
    ),
  executors: () =>
    tableOf(
      ['executor', 'when operations start', 'options'],
      executors.all().map(({ kind, summary, options }) => [`\`${kind}\``, summary, optionsOf(options)]),
    ),
  workloads: () =>
    tableOf(
      ['workload', 'what it does', 'functions of a client', 'options'],
      workloadKinds
        .all()
        .flatMap((each) => (each.checked ? [[`\`${each.kind}\``, each.summary, functionsOf(each), workloadOptions(each)]] : [])),
    ),
  'other-workloads': () =>
    tableOf(
      ['workload', 'what it does', 'options'],
      workloadKinds.all().flatMap((each) => (each.checked ? [] : [[`\`${each.kind}\``, each.summary, workloadOptions(each)]])),
    ),
};

test.each([
  ['docs/guides/faults.md', ['faults', 'systems']],
  ['docs/guides/your-own-system.md', ['kinds']],
  ['docs/reference/executors.md', ['executors']],
  ['docs/guides/correctness.md', ['workloads', 'other-workloads']],
] as const)('the tables of %s are those of the registry', (file, names) => {
  const path = join(ROOT, file);
  const page = readFileSync(path, 'utf8');
  const made = names.reduce((text, name) => {
    const [begin, end] = [`<!-- ${name} -->`, `<!-- /${name} -->`];
    const [before, after] = [text.indexOf(begin), text.indexOf(end)];
    expect(before, `${begin} in ${file}`).toBeGreaterThan(-1);
    expect(after, `${end} in ${file}`).toBeGreaterThan(before);
    return `${text.slice(0, before + begin.length)}\n${TABLES[name]()}\n${text.slice(after)}`;
  }, page);
  if (process.env['UPDATE_DOCS'] === '1') writeFileSync(path, made);
  else expect(page, `${file} is made anew by UPDATE_DOCS=1 npm run unit -- src/kinds.test.ts`).toBe(made);
});

test('the fault of its own that docs/guides/faults.md shows works', async () => {
  const [, source = ''] = /```ts\n(import[^]*?)```/.exec(readFileSync(FAULTS, 'utf8')) ?? [];
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-own-fault-'));
  try {
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    const path = join(folder, 'cold-cache.ts');
    writeFileSync(path, source.replace('@windtunnel/harness/scenario', join(ROOT, 'src/harness/scenario/scenario.ts')));
    const [scenario] = await loadScenarios([path], folder);
    expect(scenario?.faults).toEqual([{ kind: 'evict-cache', target: 'all', atMs: 10_000, durationMs: 1_000 }]);
    expect(faultKinds.named('evict-cache').summary).toBe('the cache of a member is emptied');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
