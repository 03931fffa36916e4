// Chooses the value of each path parameter of an operation.

import { asList, asText } from './document.ts';
import { findIdField, type WantedId } from './id-fields.ts';
import type { IdSources } from './id-sources.ts';
import { lastNoun, normalize, singular } from './names.ts';
import type { ApiOperation } from './operations.ts';
import { isRead, nounOf, PARAMETER, routeOf, withoutLookup } from './routes.ts';
import { TOO_SHORT } from './scalars.ts';
import { LeftOutError } from './schemas.ts';
import type { ChosenId, IdBinding, PlanContext } from './steps.ts';
import { plainRules } from './value-rules.ts';
import { findExample, isIdName, ValueWriter } from './values.ts';

/** The path parameters of one operation. */
export class PathIds {
  /** In the order of the path. */
  readonly bindings: IdBinding[] = [];
  /** Set if the operation creates an object under an id of the flow's choice, as PUT /buckets/{name} does. */
  chosenId: ChosenId | undefined;
  readonly #operation: ApiOperation;
  readonly #context: PlanContext;
  readonly #ids: IdSources;

  /** @throws LeftOutError if a parameter has no value */
  constructor(operation: ApiOperation, context: PlanContext, ids: IdSources) {
    this.#operation = operation;
    this.#context = context;
    this.#ids = ids;
    const { path } = operation;
    const { routes } = context;
    // Adjacent parameters may name one object together, as in /repos/{owner}/{repo}.
    for (const { 0: group, index } of path.matchAll(/\{[^{}]*\}(\/\{[^{}]*\})*/g)) {
      const start = path.slice(0, index);
      const matches = [...group.matchAll(PARAMETER)];
      const wanted = matches.map(([, name = '']) => routes.describeId(operation, name, nounOf(start)));
      const parents = this.bindings.flatMap(({ step }) => step ?? []);
      const hasCreator = wanted.length === 1 && routes.findCreator(routeOf(start)) !== undefined;
      const reader = routes.find('GET', routeOf(start + group));
      const isUnread = reader === undefined && routes.find('GET', routeOf(start)) === undefined;
      const sameNoun = hasCreator ? undefined : ids.fromSameNoun(wanted, reader, parents, isUnread);
      for (const [at, id] of wanted.entries()) {
        const collection = start + group.slice(0, matches[at]?.index);
        this.bindings.push(
          this.#fromUser(id, collection) ??
            (wanted.length > 1 ? sameNoun?.[at] : undefined) ??
            this.#fromLookup(id, collection) ??
            this.#bind(id, collection, sameNoun?.[at]),
        );
      }
    }
  }

  /** The user may name the parameter alone, or with its path, as in '/users/{id}'. */
  #fromUser({ name }: WantedId, collection: string): IdBinding | undefined {
    const source = [`${collection}{${name}}`, name].flatMap((key) => this.#context.given.find(key, 'string') ?? [])[0];
    return source === undefined ? undefined : { use: () => source, isOwned: false };
  }

  /** Such a field may not be unique, so the object does not count as the flow's own. */
  #fromLookup(wanted: WantedId, collection: string): IdBinding | undefined {
    const { routes, plan } = this.#context;
    const parent = withoutLookup(collection, wanted.name);
    if (parent === collection || !isRead(this.#operation) || routes.findCreator(routeOf(collection)) !== undefined)
      return undefined;
    const id = { ...wanted, noun: nounOf(parent) };
    const found = this.#ids.fromCreator(plan(routes.findCreator(routeOf(parent))), id, false) ?? this.#ids.fromList(parent, id);
    return found && { ...found, isOwned: false };
  }

  /** @param collection the path before the parameter */
  #bind(wanted: WantedId, collection: string, sameNoun: IdBinding | undefined): IdBinding {
    const { name } = wanted;
    const { schemas, routes, plan } = this.#context;
    const linked = this.#ids.fromLink(this.#operation, name, collection);
    if (linked !== undefined) return linked;

    const parameter = this.#operation.parameters.find((each) => each.name === name && each.place === 'path');
    const schema = schemas.flatten(parameter?.schema);
    const { keywords } = schema;
    const example = parameter?.example ?? findExample(keywords) ?? keywords['default'] ?? asList(keywords['enum'])[0];
    const fromExample = (isOwned: boolean): IdBinding => {
      const source = new ValueWriter(plainRules(this.#context)).write(name, parameter?.schema, example);
      return { use: () => source, isOwned };
    };
    // A choice such as {format} names no other object than the path before it does.
    if ('enum' in keywords) return fromExample(this.bindings.at(-1)?.isOwned ?? false);

    const creator = routes.findCreator(routeOf(collection));
    const fromUpsert = () => this.#fromUpsert(wanted, collection, () => this.#context.scalars.unique(name, schema, example));
    const found =
      creator === undefined
        ? ((sameNoun?.isOwned === true ? sameNoun : undefined) ?? this.#fromName(wanted) ?? fromUpsert() ?? sameNoun)
        : ((this.#prefersUpsert(creator, wanted, collection) ? fromUpsert() : undefined) ??
          this.#ids.fromCreator(plan(creator), wanted, true));
    const listed = found ?? this.#ids.fromList(collection, wanted);
    if (listed !== undefined) return listed;
    if (example !== undefined || asText(keywords['format']).startsWith('date')) return fromExample(false);
    const guessed = this.#ids.fromUndocumentedList(collection, wanted);
    if (guessed !== undefined) return guessed;
    if (creator !== undefined)
      throw new LeftOutError(
        `{${name}} comes from ${creator.name}, which is left out; give an existing id with --param`,
        'each needs an id from an operation that is left out; give an existing id with --param',
      );
    throw new LeftOutError(
      `no operation creates or lists {${name}}, and it has no example; give one with --param`,
      'each has a parameter that no operation creates or lists; give it with --param',
    );
  }

  /** A name such as {userId} tells the kind of the object. Under /users it says no more than {id} does. */
  #fromName({ name, type, noun }: WantedId): IdBinding | undefined {
    const named = normalize(name).startsWith(noun) ? undefined : this.#ids.fromName(name, type, this.#operation);
    return named && { ...named, isOwned: named.isOwned && this.bindings.every((each) => each.isOwned) };
  }

  /** An id that the flow chooses is more certain than one that it must look for in an undocumented response. */
  #prefersUpsert(creator: ApiOperation, wanted: WantedId, collection: string): boolean {
    const { routes, schemas } = this.#context;
    const put = routes.find('PUT', `${routeOf(collection)}/{}`);
    const isDocumented = [creator.response.schema, creator.body?.schema].some(
      (schema) => findIdField(schemas, schema, wanted) !== undefined,
    );
    return !isDocumented && put?.statuses.includes('201') === true && put.statuses.includes('200');
  }

  #fromUpsert({ name, type }: WantedId, collection: string, makeUnique: () => string | undefined): IdBinding | undefined {
    const { routes, names, plan } = this.#context;
    const route = `${routeOf(collection)}/{}`;
    const upsert = [routes.find('POST', route), routes.find('PUT', route)].find((each) => each && mayCreate(each, name));
    if (upsert === undefined || type === 'integer' || type === 'number') return undefined;
    if (upsert !== this.#operation) return this.#ids.fromChosenId(plan(upsert));
    const source = makeUnique();
    if (source === undefined || TOO_SHORT.test(source)) return undefined;
    const variable = names.take(`new ${singular(lastNoun(collection))} id`);
    this.chosenId = { variable, source };
    return { use: () => variable, isOwned: true };
  }
}

/** Whether a PUT or POST to /things/{name} creates the thing. One to /things/{id} must say so, because it usually updates. */
function mayCreate({ statuses, definition, method }: ApiOperation, name: string): boolean {
  const text = `${asText(definition['summary'])} ${asText(definition['operationId'])}`;
  if (statuses.includes('201') || /create|upsert|\b(add|store|set|put)\b/i.test(text)) return true;
  return method === 'PUT' && !isIdName(name) && !/update/i.test(text);
}
