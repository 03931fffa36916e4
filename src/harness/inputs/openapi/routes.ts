// Judges operations by their paths: which create objects, which only read, and which must not be called.

import { attempt } from '../../../runtime/attempt.ts';
import { asText } from './document.ts';
import { findIdField, type WantedId } from './id-fields.ts';
import { lastNoun, normalize, singular, splitWords } from './names.ts';
import type { ApiOperation } from './operations.ts';
import type { Schemas } from './schemas.ts';

export const PARAMETER = /\{([^{}]*)\}/g;

const DISRUPTIVE =
  /^(shutdown|restart|reboot|reload|stop|kill|quit|reset|purge|clear|flush|wipe|truncate|drop|destroy|delete|remove|revoke|restore|import|migrate|logout|signout)(all)?$/;
const READING =
  /^(search|query|find|filter|paginate|lookup|count|list|get|validate|check|preview|render|calculate|convert|echo|predict)$/;
const LIST_ENDING = /\/(search|query|find|filter|list|all)$/;
const NOT_A_COLLECTION = /^(settings|preferences|options|configs?|credentials|permissions|login|signin|password)$/;

/** Returns '/notes/{}' for '/notes/{id}/'. */
export function routeOf(path: string): string {
  return path.replaceAll(PARAMETER, '{}').replace(/\/$/, '');
}

export function nounOf(path: string): string {
  return singular(normalize(lastNoun(path)));
}

/** Returns '/notes/' for the start of '/notes/by-slug/{slug}' or '/notes/slug/{slug}', which find a note by another field. */
export function withoutLookup(collection: string, parameter: string): string {
  const [, parent = '', segment = ''] = /^(.*[^}]\/)([^/{}]+)\/$/.exec(collection) ?? [];
  const field = normalize(segment).replace(/^by/, '');
  const noun = normalize(lastNoun(parent));
  return singular(noun) !== noun && [field, singular(noun) + field].includes(normalize(parameter)) ? parent : collection;
}

/** Returns the words of the path's last segment. None if that is a parameter. */
export function lastSegmentWords({ path }: ApiOperation): string[] {
  return splitWords(routeOf(path).split('/').at(-1) ?? '');
}

/** Whether the path ends in a verb such as 'reset'. Some services offer those by GET. */
export function isDisruptive(operation: ApiOperation): boolean {
  const words = lastSegmentWords(operation);
  return [words.join(''), words[0], words.at(-1)].some((word) => DISRUPTIVE.test(word ?? ''));
}

/** Whether the path may be that of a login. The operation is one only if it also takes a password. */
export function isLoginPath({ path }: ApiOperation): boolean {
  const text = splitWords(path).join(' ');
  return (
    !/regist|sign ?up|reset|change|refresh/.test(text) &&
    /\b(log ?in|sign ?in)\b|\b(auth(enticate|entication)?|tokens?|sessions?|jwt)( create| pair| obtain)?$/.test(text)
  );
}

/** Whether the operation needs a token from an e-mail or another site, or would change the flow's own login. */
export function managesLogin({ path, method }: ApiOperation): boolean {
  const text = splitWords(path).join(' ');
  if (/\b(o?auth2?|login) (\w+ )?(google|github|facebook|apple|twitter|callback)\b/.test(text)) return true;
  if (method === 'GET' || path.includes('{')) return false;
  return /^refresh$|\b(refresh tokens?|(tokens?|auth|jwt) refresh|(change|reset|forgot|update) password|password (change|reset)|(verify|confirm) email|email (verify|confirm))\b/.test(
    text,
  );
}

/** Whether a path names the user who is logged in. */
export function isOwnProfile(path: string): boolean {
  return /^[^{]*\/(me|user|profile|account|whoami)\/?$/.test(path);
}

export function isProfileUpdate({ method, path }: ApiOperation): boolean {
  return (method === 'PUT' || method === 'PATCH') && isOwnProfile(path);
}

export function isRead(operation: ApiOperation): boolean {
  if (operation.method !== 'POST') return !['PUT', 'PATCH', 'DELETE'].includes(operation.method);
  if (operation.body === undefined && /^(test|verify|validate|check),token$/.test(lastSegmentWords(operation).join()))
    return true;
  return READING.test(lastSegmentWords(operation).at(-1) ?? '') && !operation.statuses.includes('201');
}

export function isDelete(operation: ApiOperation): boolean {
  return operation.method === 'DELETE' || /^(delete|remove|destroy)$/.test(lastSegmentWords(operation).at(-1) ?? '');
}

export class Routes {
  readonly #schemas: Schemas;
  readonly #byRoute: ReadonlyMap<string, readonly ApiOperation[]>;
  /** The parameter that follows each collection, as {id} follows '/notes'. */
  readonly #itemIds = new Map<string, WantedId>();
  readonly #creatorsByNoun: ReadonlyMap<string, readonly ApiOperation[]>;
  readonly #listsByNoun: ReadonlyMap<string, readonly ApiOperation[]>;

  constructor(operations: readonly ApiOperation[], schemas: Schemas) {
    this.#schemas = schemas;
    this.#byRoute = Map.groupBy(operations, ({ path }) => routeOf(path));
    for (const operation of operations.toSorted((a, b) => a.path.length - b.path.length))
      for (const { index, 1: name = '' } of operation.path.matchAll(PARAMETER)) {
        const collection = operation.path.slice(0, index);
        this.#itemIds.set(routeOf(collection), this.describeId(operation, name, nounOf(collection)));
      }
    this.#listsByNoun = Map.groupBy(
      operations.filter((each) => isRead(each) && /^(GET|POST)$/.test(each.method) && !routeOf(each.path).endsWith('}')),
      ({ path }) => nounOf(routeOf(path).replace(LIST_ENDING, '')),
    );
    const creators = operations.filter((each) => this.isCreator(each));
    const depth = ({ path }: ApiOperation) => path.split('{').length * 100 + path.split('/').length;
    this.#creatorsByNoun = Map.groupBy(
      creators.toSorted((a, b) => depth(a) - depth(b)),
      ({ path }) => nounOf(path),
    );
  }

  find(method: string, route: string): ApiOperation | undefined {
    return this.#byRoute.get(route)?.find((each) => each.method === method);
  }

  /** Returns the POST that adds to a collection. */
  findCreator(collection: string): ApiOperation | undefined {
    return ['', '/new', '/create', '/add']
      .flatMap((ending) => this.find('POST', collection + ending) ?? [])
      .find((each) => this.isCreator(each));
  }

  /** Returns the operations that create a kind of object, those with the fewest parents first. */
  listCreators(noun: string): readonly ApiOperation[] {
    return this.#creatorsByNoun.get(noun) ?? [];
  }

  /**
   * Returns the operations that may list a collection. Those at its own path come first, such as POST /notes/search. Then follow
   * those for the same kind of object and the same parents, such as GET /admin/notes.
   */
  findLists(collection: string): ApiOperation[] {
    const route = routeOf(collection).replace(/(\/\{\})+$/, '');
    const parentsOf = (path: string): string => routeOf(path).replace(/[^}]*$/, '');
    const isOwn = ({ path }: ApiOperation): boolean => routeOf(path).replace(LIST_ENDING, '') === route;
    const lists = (this.#listsByNoun.get(nounOf(route)) ?? []).filter(({ path }) => parentsOf(path) === parentsOf(route));
    const exact = this.find('GET', routeOf(collection));
    return [...new Set([...(exact === undefined ? [] : [exact]), ...lists.filter(isOwn), ...lists])];
  }

  /** Returns the parameter by which other operations name the object that a POST creates. */
  findItemId({ path }: ApiOperation): WantedId | undefined {
    return this.#itemIds.get(routeOf(path).replace(/\/(new|create|add)$/, ''));
  }

  describeId({ parameters }: ApiOperation, name: string, noun: string): WantedId {
    const schema = parameters.find((each) => each.name === name && each.place === 'path')?.schema;
    const flat = attempt(() => this.#schemas.flatten(schema));
    return { name, noun, type: flat?.type ?? '', format: asText(flat?.keywords['format']) };
  }

  isCreator(operation: ApiOperation): boolean {
    const { method, path, statuses, body, response } = operation;
    const word = lastSegmentWords(operation).at(-1) ?? '';
    if (method !== 'POST' || routeOf(path).endsWith('}') || isRead(operation) || isDisruptive(operation)) return false;
    if (statuses.includes('201')) return true;
    if (NOT_A_COLLECTION.test(word)) return false;
    if (this.findItemId(operation) !== undefined || /^(new|create|register)$/.test(word)) return true;
    if (body === undefined) return false;
    // A path in the singular that can also be read, such as '/profile', is one object that exists already.
    const returnsId = findIdField(this.#schemas, response.schema, { name: 'id', type: '', noun: nounOf(path) }) !== undefined;
    return singular(word) !== word || (returnsId && this.find('GET', routeOf(path)) === undefined);
  }

  /** Whether both operations respond with the same named schema. */
  haveSameResponse(a: ApiOperation | undefined, b: ApiOperation): boolean {
    if (a?.response.schema === undefined) return false;
    return attempt(() => this.#schemas.resolve(a.response.schema) === this.#schemas.resolve(b.response.schema)) ?? false;
  }
}
