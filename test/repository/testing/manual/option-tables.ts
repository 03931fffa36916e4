// Makes tables of options. Names, types and meanings come from the types that users write against.
// Ranges and defaults come from the schemas. Where both say something, they must agree.

import { inspect, isDeepStrictEqual } from 'node:util';
import { runInThisContext } from 'node:vm';
import { type Type, TypeFlags } from 'typescript/sync';
import type { z } from 'zod';
import type { Declarations, Field } from './declarations.ts';
import { blocks, code, groupedTable, linkTo, prose } from './markdown.ts';
import { demandOf, innerOf, kindsOf, shapeOf } from './schemas.ts';

export interface Row {
  /** The option's name, after those of the options that contain it: 'tls.ca', 'stages[].target', 'services.*.command'. */
  readonly path: string;
  readonly type: string;
  readonly byDefault: string;
  readonly meaning: string;
  /** Interfaces that its functions receive or return. */
  readonly uses: readonly Type[];
}

interface FieldRow extends Field {
  /** Name of the interface that has the field. */
  readonly owner: string;
  readonly cells: readonly [name: string, type: string, meaning: string];
}

/** 'Default 3.' or 'Default: all.', up to the end of that sentence. */
const STATED_DEFAULT = /(?:^|\s)Default:?\s(.*?)\.(?=\s|$)/s;
const LITERAL = /^('[^']*'|-?[\d.]+|true|false|\{.*\}|\[.*\])$/;
/** A range at the end of a sentence. The column of types has the schema's. */
const STATED_RANGE = /(?:,|(?<!\d)\.) (?:an integer )?(?:>=? \d+|[\d,]+ to [\d,]+)(?=\.(?: |$))/;

export class OptionTables {
  /** Missing meanings, and comments or types that contradict their schema. */
  readonly problems = new Set<string>();
  readonly #source: Declarations;

  constructor(source: Declarations) {
    this.#source = source;
  }

  /**
   * Returns a row for each option, followed by those inside it.
   * @param owner names the options in problems
   */
  rows(owner: string, fields: readonly Field[], schema: z.ZodType | undefined, prefix = ''): Row[] {
    const shape = shapeOf(schema);
    for (const name of Object.keys(shape ?? {}))
      if (!fields.some((field) => field.name === name)) this.problems.add(`${owner}: ${prefix}${name} is missing from the type`);
    const options = fields.filter(
      ({ name, types }) => types.length > 0 && (prefix !== '' || !['kind', 'executor'].includes(name)),
    );
    const place = ({ name }: Field): number => Object.keys(shape ?? {}).indexOf(name) >>> 0;
    return options
      .toSorted((a, b) => Number(a.isOptional) - Number(b.isOptional) || place(a) - place(b))
      .flatMap((field) => {
        const [path, own] = [prefix + field.name, shape?.[field.name]];
        if (shape !== undefined && own === undefined) this.problems.add(`${owner}: ${path} is missing from the schema`);
        if (prefix === 'mix.') return [weightRow(field.name, own)];
        const row: Row = {
          path,
          type: this.#describeType(field.types, own),
          byDefault: this.#defaultOf(`${owner}: ${path}`, field, own),
          meaning: this.#meaningOf(`${owner}: ${path}`, field.comment.replace(STATED_DEFAULT, ''), own),
          uses: field.types
            .flatMap((type) => this.#source.alternatives(this.#source.valueOf(type) ?? type))
            .flatMap((type) => (this.#source.signatureOf(type) ? this.#interfacesIn(type) : [])),
        };
        return [row, ...this.#inside(owner, field.types, own, path)];
      });
  }

  /**
   * Returns a heading and a table of fields for an interface that a function receives or returns.
   * @param ofPage the interfaces of the page. If one of them describes several of the fields, those are only named.
   */
  interfaceSection(type: Type, level: string, ofPage: readonly Type[]): string {
    const name = this.#source.interfaceOf(type) ?? '';
    const bases = this.#basesOf(type);
    const fields = this.#fieldRows(type);
    const described = ofPage.flatMap((each) => this.#fieldRows(each));
    const shared = [...Map.groupBy(fields, (field) => findOriginal(field, described).owner)].filter(
      ([owner, same]) => owner !== name && same.length > 1,
    );
    const rows = fields.filter((field) => !shared.some(([, same]) => same.includes(field))).map(({ cells }) => cells);
    const links = shared.map(([owner, same]) => `${same.map(({ cells }) => cells[0]).join(', ')} as in ${linkTo(owner)}`);
    return blocks(
      `${level} ${code(name)}`,
      prose(this.#source.commentOf(type.getSymbol())),
      bases.length === 0
        ? ''
        : `${code(name)} has all the fields of ${this.#linksTo(bases)}${fields.length === 0 ? '.' : ', and these:'}`,
      rows.length === 0 ? '' : groupedTable(['field', 'type', 'meaning'], rows),
      links.length === 0 ? '' : `This type also has ${links.join('; ')}.`,
    );
  }

  /** The interfaces that rows use, and those that these use, by name. */
  usedBy(rows: readonly Row[]): Map<string, Type> {
    const found = new Map<string, Type>();
    const visit = (type: Type): void => {
      const name = this.#source.interfaceOf(type) ?? '';
      if (found.has(name)) return;
      found.set(name, type);
      this.#basesOf(type).forEach(visit);
      for (const { types } of this.#source.fieldsOf([type])) types.flatMap((each) => this.#interfacesIn(each)).forEach(visit);
    };
    rows.flatMap(({ uses }) => uses).forEach(visit);
    return found;
  }

  /** Leaves out inherited fields, unless the type gives them another meaning or default. */
  #fieldRows(type: Type): FieldRow[] {
    const source = this.#source;
    const inherited = new Map(source.fieldsOf(this.#basesOf(type)).map(({ name, comment }) => [name, comment]));
    const own = source.fieldsOf([type]).filter(({ name, comment }) => inherited.get(name) !== comment);
    return own.map((field) => {
      const { name, types, isOptional, comment } = field;
      const owner = source.interfaceOf(type) ?? '';
      const links = this.#linksTo(types);
      const isFunction = types.some((each) => source.signatureOf(each));
      const isList = types.every((each) => source.elementOf(each) !== undefined);
      const shown = !isFunction && links !== '' ? `${isList ? 'list of ' : ''}${links}` : this.#describeType(types, undefined);
      const cells = [
        code(isOptional ? `${name}?` : name),
        isFunction || shown === 'object' ? code(shorten(types.map((each) => source.printType(each)).join(' | '))) : shown,
        `${prose(comment)}${isFunction && links !== '' ? ` See ${links}.` : ''}`.trim(),
      ] as const;
      return { ...field, owner, cells };
    });
  }

  #basesOf(type: Type): Type[] {
    return type.isClassOrInterface() ? this.#source.checker.getBaseTypes(type).flatMap((base) => this.#interfacesIn(base)) : [];
  }

  #linksTo(types: readonly (Type | undefined)[]): string {
    const names = types.flatMap((each) => this.#interfacesIn(each)).map((each) => this.#source.interfaceOf(each) ?? '');
    return [...new Set(names)].map(linkTo).join(' and ');
  }

  #inside(owner: string, types: readonly Type[], schema: z.ZodType | undefined, path: string): Row[] {
    // Systems, loads, workloads and faults have pages of their own.
    if (kindsOf(schema) !== undefined || types.length === 0) return [];
    const source = this.#source;
    const objects = types.filter((type) => source.hasOwnFields(type));
    const elements = types.flatMap((type) => source.alternatives(source.elementOf(type)));
    const values = types.flatMap((type) => source.alternatives(source.valueOf(type)));
    return [
      ...(objects.length === 0 ? [] : this.rows(owner, source.fieldsOf(objects), schema, `${path}.`)),
      ...this.#inside(owner, elements, innerOf(schema), `${path}[]`),
      ...this.#inside(owner, values, innerOf(schema), `${path}.*`),
    ];
  }

  #meaningOf(what: string, comment: string, schema: z.ZodType | undefined): string {
    const whole = prose(comment).replaceAll('\n\n', ' ');
    if (!/[a-z]{3}/.test(whole.replace(/^[\d,]+ to [\d,]+\./, '')))
      this.problems.add(`${what} has no meaning: give it a doc comment`);
    return /\d/.test(demandOf(schema) ?? '') ? whole.replace(STATED_RANGE, '') : whole;
  }

  #defaultOf(what: string, { comment, isOptional }: Field, schema: z.ZodType | undefined): string {
    if (!isOptional) return '**required**';
    const stated = STATED_DEFAULT.exec(comment)?.[1]?.replaceAll(/\s+/g, ' ');
    const actual = schema?.safeParse(undefined).data;
    if (stated !== undefined && LITERAL.test(stated)) {
      const written = schema?.safeParse(runInThisContext(`(${stated})`));
      if (written?.success === false || (actual !== undefined && !isDeepStrictEqual(written?.data, actual)))
        this.problems.add(`${what}: the comment says that the default is ${stated}, but the schema has ${inspect(actual)}`);
      return code(stated);
    }
    if (actual === undefined || typeof actual === 'object') return prose(stated ?? '');
    const isDuration = typeof actual === 'number' && actual > 0 && demandOf(schema)?.startsWith('duration') === true;
    return code(inspect(isDuration ? `${actual}ms` : actual));
  }

  /** Describes a type in words, with the range of a number. */
  #describeType(types: readonly Type[], schema: z.ZodType | undefined): string {
    const source = this.#source;
    const demand = demandOf(schema) ?? '';
    if (kindsOf(schema) !== undefined) return demand || 'object';
    const isNumber = types.length === 1 && types.every(({ flags }) => flags & TypeFlags.Number);
    if (/^(duration|size)/.test(demand) || (isNumber && demand !== '')) return demand;
    const isAnyText = types.some((type) => type.flags & (TypeFlags.String | TypeFlags.TemplateLiteral) || isOpenText(type));
    const several = (type: Type): string => pluralizeType(this.#describeType(source.alternatives(type), innerOf(schema)));
    const describeOne = (type: Type): string => {
      if (type.flags & TypeFlags.StringLike || isOpenText(type)) return isAnyText ? 'string' : code(source.printType(type));
      if (type.flags & (TypeFlags.Unknown | TypeFlags.Any)) return 'anything';
      if (type.flags & TypeFlags.Number) return 'number';
      const [element, value, signature] = [source.elementOf(type), source.valueOf(type), source.signatureOf(type)];
      if (element !== undefined) return `list of ${several(element)}`;
      if (value !== undefined) return value.flags & TypeFlags.Unknown ? 'object' : `map of ${several(value)}`;
      if (type.isTypeReference() && source.checker.isTupleType(type)) {
        const all = source.checker.getTypeArguments(type);
        return `list of ${all.length} ${pluralizeType(
          this.#describeType(
            all.flatMap((each) => source.alternatives(each)),
            undefined,
          ),
        )}`;
      }
      if (signature === undefined) return source.hasOwnFields(type) ? 'object' : code(source.printType(type));
      const takes = this.#linksTo(source.parametersOf(signature));
      const gives = this.#linksTo([source.checker.getReturnTypeOfSignature(signature)]);
      return `function${takes && ` of ${takes}`}${gives && ` that returns ${gives}`}`;
    };
    const each = new Set(types.map(describeOne));
    if (each.has('`true`') && each.delete('`false`') && each.delete('`true`')) each.add('boolean');
    const isNested = [...each].some((text) => text.includes(' or '));
    return isNested ? [...each].join(', or ') : new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(each);
  }

  /** Finds our interfaces in a type: in its alternatives, arguments, parameters and results. */
  #interfacesIn(type: Type | undefined): Type[] {
    const source = this.#source;
    if (type === undefined) return [];
    if (type.isUnionType() || type.isIntersectionType()) return type.getTypes().flatMap((each) => this.#interfacesIn(each));
    if (source.interfaceOf(type) !== undefined) return [type];
    const signature = source.signatureOf(type);
    const parts =
      signature === undefined
        ? type.isTypeReference()
          ? source.checker.getTypeArguments(type)
          : []
        : [...source.parametersOf(signature), source.checker.getReturnTypeOfSignature(signature)];
    return parts.flatMap((each) => this.#interfacesIn(each));
  }
}

/** Finds the first description of a field. A required field is preferred, because its optional copy may have lost its type. */
function findOriginal(field: FieldRow, described: readonly FieldRow[]): FieldRow {
  if (field.comment === '') return field;
  const same = described.filter(
    ({ name, comment, cells }) =>
      name === field.name && comment === field.comment && [cells[1], 'anything'].includes(field.cells[1]),
  );
  return same.find(({ isOptional }) => !isOptional) ?? same[0] ?? field;
}

/** Writes `object` for the maps that a function takes, such as its tags. */
function shorten(type: string): string {
  return type.replaceAll(/(?<=(?:tags|request)\?: )[^]*?(?=\) =>|, options)/g, (all) =>
    all.includes('[]') ? 'object | object[]' : 'object',
  );
}

/** The comment of `mix` covers its weights. */
function weightRow(operation: string, schema: z.ZodType | undefined): Row {
  const byDefault = `${code(inspect(schema?.safeParse(undefined).data))} if you give ${code('mix')}`;
  return {
    path: `mix.${operation}`,
    type: demandOf(schema) ?? '',
    byDefault,
    meaning: 'Weight of that operation.',
    uses: [],
  };
}

/** Puts each alternative of a type's description into the plural: 'strings, or lists of numbers'. */
export function pluralizeType(text: string): string {
  const short = text.replaceAll(/(?<=function)( (of|that returns|and) \[.*?\))+/g, '');
  return short.replaceAll(/(?<=^|, | or )(?!or )(whole number|[a-z]+)(?<!s|anything)\b/g, '$1s');
}

/** `string & {}`, which lets editors suggest some texts and allows all. */
function isOpenText(type: Type): boolean {
  return type.isIntersectionType() && type.getTypes().some(({ flags }) => flags & TypeFlags.String);
}

export function optionTable(rows: readonly Row[]): string {
  const cells = rows.map(({ path, type, byDefault, meaning }) => [code(path), type, byDefault, meaning]);
  return rows.length === 0 ? '' : groupedTable(['option', 'type', 'default', 'meaning'], cells);
}
