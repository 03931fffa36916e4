// Generates the parts of all pages in docs/reference except cli.md. Each part is named like its marker in the page.

import type { Type } from 'typescript/sync';
import type { z } from 'zod';
import { executors } from '../../../../src/harness/workloads/executors/registry.ts';
import { faultKinds } from '../../../../src/harness/faults/kinds/registry.ts';
import type { Descriptor } from '../../../../src/harness/options/options.ts';
import { MEANINGS } from '../../../../src/harness/report/page/traces/part-meanings.ts';
import { REPORTERS } from '../../../../src/harness/report/formats/registry.ts';
import { METRICS } from '../../../../src/harness/scenario/thresholds.ts';
import { scenario } from '../../../../src/harness/scenario/validate.ts';
import { systemKinds } from '../../../../src/harness/systems/registry.ts';
import { workloadKinds } from '../../../../src/harness/workloads/registry.ts';
import type { AnyWorkloadKind } from '../../../../src/harness/workloads/workload-kind.ts';
import { known } from '../../../../src/runtime/assert.ts';
import type { Declarations, Field } from './declarations.ts';
import { faultSupport } from './fault-support.ts';
import { blocks, code, groupedTable, linkTo, prose, sentence, table } from './markdown.ts';
import { optionTable, OptionTables, type Row } from './option-tables.ts';
import { describeOptions, type Section } from './shared-options.ts';
import { innerOf, kindsOf, shapeOf } from './schemas.ts';

const API = 'src/harness/scenario/scenario.ts';
const THRESHOLDS = 'src/harness/scenario/thresholds.ts';

type Parts = Record<string, string>;

const SUBJECTS = { members: 'members', member: 'one member', links: 'traffic' };
/** The parts of a request's time that only the reference cluster has. */
const CLUSTER_PARTS = /^(?:server|mailbox|append|fsync|peer .*|quorum|apply|read.*)$/;
const VICTIMS: readonly string[] = ['target', 'links', 'between'];

export class Pages {
  readonly #source: Declarations;
  readonly #tables: OptionTables;

  constructor(source: Declarations) {
    this.#source = source;
    this.#tables = new OptionTables(source);
  }

  /** The problems with the options of the pages that were made so far. */
  get problems(): string[] {
    return [...this.#tables.problems];
  }

  scenario(): Parts {
    const rows = this.#scenarioRows();
    const below = (option: string): Row[] => rows.filter(({ path }) => path.startsWith(`${option}.`));
    const part = (option: string, type: string): string => blocks(this.#commentOf(type), optionTable(below(option)));
    // Flows get the same clients as `setup` does. Their interfaces are described once, in workloads.md.
    const workloads = this.#workloadSections();
    const ofWorkloads = this.#tables.usedBy(workloads.flatMap((section) => section.rows));
    const own = [...this.#tables.usedBy(rows)].flatMap(([name, type]) => (ofWorkloads.has(name) ? [] : [type]));
    const types = [...ofWorkloads.keys()].reduce(
      (text, name) => text.replaceAll(linkTo(name), linkTo(name).replace('(#', '(workloads.md#')),
      blocks(...this.#interfaces(own, '###', [...ofWorkloads.values()])),
    );
    const clients = workloads.map((section) => ({
      ...section,
      page: 'workloads.md',
      rows: section.rows.map((row) => ({ ...row, path: `clients.${section.name}.${row.path}` })),
    }));
    return {
      options: describeOptions(
        rows.filter(({ path }) => !/^(nemesis|saturation|checks|thresholds)\./.test(path)),
        clients,
      ),
      nemesis: part('nemesis', 'Nemesis'),
      saturation: part('saturation', 'Saturation'),
      function: blocks(this.#commentOf('CheckFunction'), this.#commentOf('CheckAnswer')),
      model: part('checks', 'SequentialModel'),
      types,
    };
  }

  thresholds(): Parts {
    const metrics = this.#source.fieldsOf(this.#source.exported(THRESHOLDS, 'METRICS'));
    const tags = this.#source.fieldsOf(this.#source.exported(THRESHOLDS, 'ThresholdTags'));
    const written = new Set<string>(Object.values(METRICS).flatMap((metric) => metric.tags));
    const meanings = (owner: string, fields: readonly Field[]): Row[] =>
      this.#tables
        .rows(
          owner,
          fields.map((field) => ({ ...field, isOptional: false })),
          undefined,
        )
        .filter(({ path }) => !path.includes('.'));
    return {
      options: optionTable(
        this.#scenarioRows()
          .filter(({ path }) => path.startsWith('thresholds.'))
          .map((row) => ({ ...row, path: row.path.replace(/.*\./, '') })),
      ),
      metrics: table(
        ['metric', 'aggregations', 'tags', 'meaning'],
        metrics.map(({ name, comment }) => {
          if (comment === '') this.#tables.problems.add(`the metric ${name} has no meaning: give it a doc comment`);
          const { aggregations, tags: own } = METRICS[name as keyof typeof METRICS];
          return [
            code(name),
            aggregations.map((each) => code(each === 'p' ? 'p(N)' : each)).join(', '),
            own.map(code).join(', '),
            prose(comment),
          ];
        }),
      ),
      tags: table(
        ['tag', 'value', 'meaning'],
        meanings(
          'tags',
          tags.filter(({ name }) => written.has(name)),
        ).map(({ path, type, meaning }) => [code(path), type.replaceAll("'", ''), meaning]),
      ),
    };
  }

  executors(): Parts {
    const loads = this.#source.exported(API, 'Load');
    const all = executors.all().map((kind) => {
      const rows = this.#kindRows(
        kind,
        this.#source.variant(loads, 'executor', kind.kind),
        innerOf(shapeOf(scenario)?.['loads']),
      );
      const isOwn = ({ path }: Row): boolean => outermost(path) in kind.options;
      const only = kind.workloads === undefined ? '' : `It runs only the workload ${kind.workloads.map(code).join(', ')}.`;
      const text = `${prose(sentence(kind.summary))} ${only}`.trim();
      return { name: kind.kind, text, rows: rows.filter(isOwn), common: rows.filter((row) => !isOwn(row)) };
    });
    return {
      overview: `The executors are ${all.map(({ name }) => linkTo(name)).join(', ')}.`,
      common: optionTable(all[0]?.common ?? []),
      kinds: this.#sections(all),
    };
  }

  workloads(): Parts {
    const sections = this.#workloadSections();
    const clients = sections.flatMap(({ name, rows }) =>
      rows.filter(({ path }) => path === 'client').map(({ byDefault }) => [linkTo(name), byDefault]),
    );
    const isCommon = ({ path }: Row): boolean => path === 'client' || path.startsWith('mix.');
    const byPurpose = Map.groupBy(sections, ({ rows }) =>
      rows.some(({ path }) => path === 'client')
        ? '[check what a system promises](../guides/correctness.md#checked-workloads)'
        : 'send your own queries, requests and flows',
    );
    return {
      overview: table(
        ['to', 'workloads'],
        [...byPurpose].map(([purpose, some]) => [purpose, some.map(({ name }) => linkTo(name)).join(', ')]),
      ),
      clients: groupedTable(['workload', 'default of `client`'], clients),
      kinds: this.#sections(sections.map((section) => ({ ...section, isCommon }))),
    };
  }

  faults(): Parts {
    const faults = this.#source.exported(API, 'Fault');
    const all = faultKinds.all().map((kind) => {
      const rows = this.#kindRows(kind, this.#source.variant(faults, 'kind', kind.kind), innerOf(shapeOf(scenario)?.['faults']));
      const [own, shared] = [true, false].map((is) => rows.filter(({ path }) => outermost(path) in kind.options === is)) as [
        Row[],
        Row[],
      ];
      const victims = shared.filter(({ path }) => VICTIMS.includes(path));
      return {
        name: kind.kind,
        text: `${prose(sentence(kind.summary))} Proof: ${prose(firstSentence(kind.provenBy))}.`,
        rows: own,
        times: shared.filter((row) => !victims.includes(row)),
        victims,
      };
    });
    const widest = all.toSorted((a, b) => b.victims.length - a.victims.length)[0];
    const template = this.#source.variant(this.#source.exported(API, 'FaultTemplate'), 'kind', widest?.name ?? '');
    const drawn = this.#kindRows(
      faultKinds.named(widest?.name ?? ''),
      template,
      innerOf(shapeOf(shapeOf(scenario)?.['nemesis'])?.['mix']),
    );
    const bySubject = Map.groupBy(faultKinds.all(), ({ befalls, needs }) =>
      befalls === undefined ? (needs.includes('network') ? SUBJECTS.links : 'the system') : SUBJECTS[befalls],
    );
    return {
      overview: table(
        ['acts on', 'faults'],
        [...bySubject].map(([subject, kinds]) => [subject, kinds.map(({ kind }) => linkTo(kind)).join(', ')]),
      ),
      common: optionTable(widest?.times ?? []),
      drawn: optionTable(
        drawn.filter(({ path }) => ![...(widest?.victims ?? []), ...(widest?.rows ?? [])].some((row) => row.path === path)),
      ),
      targets: table(
        ['option', 'meaning'],
        (widest?.victims ?? []).map(({ path, meaning }) => [code(path), meaning]),
      ),
      links: groupedTable(
        ['fault', 'default of `links`'],
        all.flatMap(({ name, victims }) =>
          victims.filter(({ path }) => path === 'links').map(({ byDefault }) => [linkTo(name), byDefault]),
        ),
      ),
      support: faultSupport(),
      kinds: this.#sections(all),
    };
  }

  systems(): Parts {
    const sections = this.#systemSections();
    const elsewhere = {
      text: 'Starts the services of a compose file. [Containers and compose files](containers.md#compose) has its options.',
      rows: [],
    };
    return {
      overview: `The functions are ${sections.map(({ name }) => linkTo(name)).join(', ')}.`,
      kinds: this.#sections(sections.map((section) => (section.name === 'compose' ? { ...section, ...elsewhere } : section))),
    };
  }

  /** The options of `compose()` stand beside the rules for compose files. */
  containers(): Parts {
    const sections = this.#systemSections();
    const at = sections.findIndex(({ name }) => name === 'compose');
    const { text, rows } = known(sections[at], 'the system compose()');
    const earlier = sections.slice(0, at).map((section) => ({ ...section, page: 'systems.md' }));
    return { compose: blocks(text, describeOptions(rows, earlier)) };
  }

  #systemSections(): Section[] {
    const source = this.#source;
    const functions = [...source.exportsOf(API)].flatMap(([name, symbol]) => {
      const signature = symbol.valueDeclaration && source.signatureOf(source.typeOf(symbol));
      if (signature === undefined) return [];
      return [{ name, symbol, signature, results: source.alternatives(source.checker.getReturnTypeOfSignature(signature)) }];
    });
    return systemKinds.all().map((kind) => {
      const { name, symbol, signature, results } = known(
        functions.find((each) => source.variant(each.results, 'kind', kind.kind).length > 0),
        `${API} exports a function that makes the system ${kind.kind}`,
      );
      // An option that is a parameter of its own has its meaning in the function's comment.
      const parameters = new Map(signature.getParameters().map((each) => [each.name, source.commentOf(each)]));
      const fields = source.fieldsOf(results).map((field) => ({
        ...field,
        comment: field.comment || (parameters.get(field.name) ? sentence(parameters.get(field.name) ?? '') : ''),
      }));
      const args = [...parameters.keys()].map((each) => (fields.some((field) => field.name === each) ? each : '{ ... }'));
      const text = blocks(code(`${name}(${args.join(', ')})`), prose(source.commentOf(symbol) || sentence(kind.summary)));
      return { name, text, rows: this.#tables.rows(`system ${kind.kind}`, fields, kind.schema) };
    });
  }

  results(): Parts {
    const rows = REPORTERS.map(({ name, makes, defaultFile }) => [
      code(name),
      makes,
      defaultFile === undefined ? 'standard output' : `${code(defaultFile)} beside the result`,
    ]);
    return { reporters: table(['NAME', 'makes', 'without FILE'], rows) };
  }

  glossary(): Parts {
    const all = Object.entries(MEANINGS);
    const isOfCluster = ([part]: readonly string[]): boolean => CLUSTER_PARTS.test(part ?? '');
    const names = all.filter(isOfCluster).map(([part]) => `*${part}*`);
    const general = all.filter((each) => !isOfCluster(each));
    const others = `The reference cluster also has ${names.join(', ')}, which the HTML report explains.`;
    return { parts: blocks(table(['part', 'time spent'], general), others) };
  }

  #workloadSections(): Section[] {
    const inputs = this.#source.exported(API, 'Workload');
    const load = kindsOf(innerOf(shapeOf(scenario)?.['loads']))?.('constant-vus');
    return workloadKinds.all().map((kind): Section => {
      const types = this.#source.variant(inputs, 'kind', kind.kind);
      const text = this.#source.commentOf(types[0]?.getSymbol()) || sentence(kind.summary);
      const rows = this.#kindRows(kind, types, shapeOf(load)?.['workload']).map((row) =>
        row.path === 'client' ? { ...row, byDefault: describeDefaultClient(kind) } : row,
      );
      return { name: kind.kind, text: prose(text), rows };
    });
  }

  #scenarioRows(): Row[] {
    return this.#tables.rows('scenario', this.#source.fieldsOf(this.#source.exported(API, 'Scenario')), scenario);
  }

  /** @param schema accepts every kind of that registry */
  #kindRows({ describes, kind }: Descriptor, types: readonly Type[], schema: z.ZodType | undefined): Row[] {
    if (types.length === 0) this.#tables.problems.add(`${describes} ${kind} is missing from the types of ${API}`);
    const schemaOf = known(kindsOf(schema), `the scenario's schema has a place for a ${describes}`);
    return this.#tables.rows(`${describes} ${kind}`, this.#source.fieldsOf(types), schemaOf(kind));
  }

  #commentOf(type: string): string {
    return prose(this.#source.commentOf(this.#source.exportsOf(API).get(type)));
  }

  #interfaces(types: Iterable<Type>, level: string, ofPage: readonly Type[] = []): string[] {
    return [...types].map((type) => this.#tables.interfaceSection(type, level, ofPage));
  }

  /** An interface that one kind uses follows its options. Those that several use come last. */
  #sections(sections: readonly Section[]): string {
    const used = sections.map(({ rows }) => this.#tables.usedBy(rows));
    const shared = new Map(used.flatMap((all) => [...all]).filter(([name]) => used.filter((all) => all.has(name)).length > 1));
    const unshared = used.map((all) => [...all].flatMap(([name, type]) => (shared.has(name) ? [] : [type])));
    const ofPage = [...unshared.flat(), ...shared.values()];
    return blocks(
      ...sections.flatMap(({ name, text, rows, isCommon }, at) => {
        const own = unshared[at] ?? [];
        const shown = rows.filter((row) => isCommon?.(row) !== true);
        return [`## ${code(name)}`, text, describeOptions(shown, sections.slice(0, at)), ...this.#interfaces(own, '###', ofPage)];
      }),
      ...(shared.size === 0 ? [] : ['## Shared types', ...this.#interfaces(shared.values(), '###', ofPage)]),
    );
  }
}

/** Further sentences of a fault's proof concern only the reference cluster. */
function firstSentence(text: string): string {
  return text.replace(/\. .*/s, '');
}

function outermost(path: string): string {
  return path.replace(/[.[].*/, '');
}

/** All checked workloads share the comment of `client`, but only some have built-in clients. */
function describeDefaultClient({ checked }: AnyWorkloadKind): string {
  const systems = [checked?.sql && 'the reference cluster', checked?.etcd && 'etcd'].filter((name) => name !== undefined);
  return systems.length === 0 ? '**required**' : `a built-in client, for ${systems.join(' and ')}`;
}
