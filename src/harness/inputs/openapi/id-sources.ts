// Finds the earlier request that provides an id.

import { quote } from '../source/scenario-source.ts';
import { asObject, asText } from './document.ts';
import { findIdField, findItemField, findList, hasIdName, type IdField, isExactField, type WantedId } from './id-fields.ts';
import { lastNoun, member, normalize, singular, splitWords } from './names.ts';
import type { ApiOperation } from './operations.ts';
import { nounOf, routeOf } from './routes.ts';
import { parsePointer } from './schemas.ts';
import type { FlowStep, IdBinding, PlanContext } from './steps.ts';
import { isIdName } from './values.ts';

/** Number of operations that are tried as the creator of one kind of object. */
const MAX_CANDIDATES = 10;

export class IdSources {
  readonly #context: PlanContext;
  /** The `links` of all creating responses, by the id of the target operation and the name of its parameter. */
  readonly #links = new Map<string, { readonly from: ApiOperation; readonly keys: readonly string[] }>();

  constructor(context: PlanContext) {
    this.#context = context;
    for (const from of context.operations.filter((each) => context.routes.isCreator(each)))
      for (const { operationId, parameters } of Object.values(asObject(from.response.definition['links'])).map(asObject))
        for (const [name, value] of Object.entries(asObject(parameters)))
          if (typeof operationId === 'string' && asText(value).startsWith('$response.body#/'))
            this.#links.set(`${operationId} ${name.replace(/^path\./, '')}`, { from, keys: parsePointer(asText(value)) });
  }

  /** Follows a link that the document declares. */
  fromLink({ definition }: ApiOperation, name: string, collection: string): IdBinding | undefined {
    const link = this.#links.get(`${asText(definition['operationId'])} ${name}`);
    const step = this.#context.plan(link?.from);
    if (link === undefined || step === undefined) return undefined;
    // A link may also lead to an object that existed before, such as the author of a new note.
    const isOwned = nounOf(collection) === nounOf(link.from.path) || link.keys.join() === 'id';
    const source = `reply.json()${link.keys.map((key) => member(key, true)).join('')}`;
    return { ...this.#keep(step, name, source, isOwned), isExact: true };
  }

  /** Takes the id of what a step created: from its response, from its request, or else from wherever the response has one. */
  fromCreator(step: FlowStep | undefined, wanted: WantedId, mayGuess: boolean): IdBinding | undefined {
    if (step === undefined) return undefined;
    const { operation, chosenId } = step;
    const find = (id: WantedId) => findIdField(this.#context.schemas, operation.response.schema, id);
    const field = find(wanted);
    if (field !== undefined) {
      const key = (field.keys[0] === wanted.name ? field.keys[0] : field.keys.at(-1)) ?? '';
      // The `customerId` of a new order names an object that existed before.
      const stem = normalize(key).replace(/(uu|u)?id$/, '');
      const isForeign = isIdName(key) && !wanted.noun.endsWith(stem) && find({ ...wanted, name: 'id' }) !== undefined;
      return { ...this.#keep(step, key, readSource(field), !isForeign), isExact: isExactField(field, wanted) };
    }
    if (!mayGuess) return undefined;
    if (chosenId !== undefined) return this.fromChosenId(step);
    const { name } = this.#context.routes.findItemId(operation) ?? wanted;
    const source = `idOf(reply${name === 'id' ? '' : `, ${quote(name)}`})`;
    return { ...this.#keep(step, 'id', source, true), isExact: hasIdName('id', wanted) };
  }

  fromChosenId(step: FlowStep | undefined): IdBinding | undefined {
    const variable = step?.chosenId?.variable;
    if (step === undefined || variable === undefined) return undefined;
    return { step, isOwned: true, use: () => (this.#variableOf(step), variable) };
  }

  /**
   * Finds a creator at another path, as POST /user/repos is for /repos/{owner}/{repo}. Equal names do not prove that the ids are
   * of one kind, so the object counts as owned only if `reader` responds with the creator's schema.
   * @param parents the steps that the creator must also build on
   * @param isUnread whether neither the object nor its collection can be read at this path. Then the only creator of such objects
   * counts too, if it is nested and they have no path below it, as with POST /books/{id}/reviews and DELETE /reviews/{id}
   */
  fromSameNoun(
    wanted: readonly WantedId[],
    reader: ApiOperation | undefined,
    parents: readonly FlowStep[],
    isUnread: boolean,
  ): IdBinding[] | undefined {
    const { routes, plan } = this.#context;
    const creators = routes.listCreators(wanted[0]?.noun ?? '').slice(0, MAX_CANDIDATES);
    const isSame = (creator: ApiOperation) =>
      routes.haveSameResponse(reader, creator) ||
      (isUnread && creators.length === 1 && creator.path.includes('{') && routes.findItemId(creator) === undefined);
    for (const creator of [...creators.filter(isSame), ...creators.filter((each) => !isSame(each))]) {
      const step = plan(creator);
      const bindings = wanted.flatMap((each) => this.fromCreator(step, each, false) ?? []);
      if (bindings.length === wanted.length && parents.every((parent) => step?.needs.has(parent)))
        return bindings.map((each) => ({ ...each, isOwned: each.isOwned && isSame(creator) }));
    }
    return undefined;
  }

  /** Finds the object that a name such as 'userId' or 'username' refers to. @param user the operation that needs it */
  fromName(name: string, type: string, user: ApiOperation): IdBinding | undefined {
    const { routes, plan } = this.#context;
    const noun = name === 'email' ? 'user' : singular(normalize(name).replace(/(uuid|id|name|slug|key)$/, ''));
    for (const creator of routes.listCreators(noun).slice(0, MAX_CANDIDATES)) {
      // A parent cannot wait for its own child.
      if (routeOf(creator.path).startsWith(`${routeOf(user.path)}/{}`)) continue;
      const found = this.fromCreator(
        plan(creator),
        { name, type, noun },
        name !== 'email' && routes.findItemId(creator) !== undefined,
      );
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Takes the id of an item of a collection that the flow cannot add to. */
  fromList(collection: string, wanted: WantedId): IdBinding | undefined {
    const { routes, schemas, plan } = this.#context;
    for (const operation of routes.findLists(collection).slice(0, MAX_CANDIDATES)) {
      const list = findList(schemas, operation.response.schema);
      if (list === undefined) continue;
      const field = findItemField(schemas, list.items, wanted);
      const keys = schemas.flatten(list.items).type === 'string' ? [] : field?.keys;
      const step = keys && plan(operation);
      if (keys === undefined || step === undefined) continue;
      const items = `reply.json()${list.keys.map((key) => member(key, true)).join('')}`;
      const source = `${this.#pickerOf(collection)}(${[items, ...keys.slice(0, 1).map(quote)].join(', ')})`;
      return { ...this.#keepItem(step, source, keys), isExact: field !== undefined && isExactField(field, wanted) };
    }
    return undefined;
  }

  /** Like `fromList`, for a collection whose items the document does not describe. */
  fromUndocumentedList(collection: string, { name, noun }: WantedId): IdBinding | undefined {
    const { routes, schemas, plan } = this.#context;
    const operation = routes.find('GET', routeOf(collection));
    const list = findList(schemas, operation?.response.schema);
    const items = list && schemas.flatten(list.items);
    if (routeOf(collection).endsWith('}') || items?.type === 'string' || (items?.properties.size ?? 0) > 0) return undefined;
    const step = plan(operation);
    const usual = isIdName(name) || name === 'pk' ? ['id', '_id', 'uuid', noun] : ['slug', 'key', 'name', 'id'];
    const fields = [...new Set([name, ...usual])].map(quote).join(', ');
    return step && this.#keepItem(step, `listedId(reply, [${fields}], ${this.#pickerOf(collection)})`, ['id']);
  }

  /** Returns the name of the helper that chooses an item of the collection. */
  #pickerOf(collection: string): string {
    return this.#context.deletedNouns.has(nounOf(collection)) ? 'lastingItem' : 'pickItem';
  }

  #keepItem(step: FlowStep, source: string, keys: readonly string[]): IdBinding {
    const use = () => {
      step.result.firstItem = source;
      return this.#variableOf(step) + keys.map((key, at) => member(key, at > 0)).join('');
    };
    return { step, isOwned: false, use };
  }

  #keep(step: FlowStep, name: string, source: string, isOwned: boolean): IdBinding {
    const use = () => {
      const { fields } = step.result;
      let key = name.replace(/^__proto__$/, 'id');
      while ((fields.get(key) ?? source) !== source) key += '_';
      fields.set(key, source);
      return this.#variableOf(step) + member(key);
    };
    return { step, isOwned, use };
  }

  #variableOf({ result, operation, needs, chosenId }: FlowStep): string {
    const parent = [...needs].at(-1)?.operation.path ?? '';
    const isAmbiguous = this.#context.routes.listCreators(nounOf(operation.path)).length > 1;
    const words = [...(isAmbiguous ? [parent] : []), operation.path].map((path) =>
      singular(splitWords(lastNoun(path)).join(' ')),
    );
    // A POST and a PUT may each create an object in one collection.
    const isSecond = chosenId === undefined && this.#context.names.has(words.join(' ')) && operation.method === 'POST';
    return (result.variable ??= this.#context.names.take([...(isSecond ? ['posted'] : []), ...words].join(' ')));
  }
}

function readSource({ keys, schema }: IdField): string {
  const options = schema.keywords['format'] === 'int64' ? '{ bigint: true }' : '';
  return `reply.json(${options})${keys.map((key) => member(key, true)).join('')}`;
}
