// Lists the operations of a document, in one form for OpenAPI 3 and Swagger 2.

import { attempt } from '../../../runtime/attempt.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { asList, asObject, asText, type JsonObject } from './document.ts';
import { LeftOutError, type Schemas } from './schemas.ts';

const METHODS = ['post', 'get', 'head', 'options', 'put', 'patch', 'delete', 'trace'];
const MAX_OPERATIONS = 5_000;
const MAX_PATH_LENGTH = 1_000;
export const JSON_TYPE = /^application\/([\w.-]+\+)?json\b|^(\*|application)\/\*/i;

export interface ApiParameter {
  readonly name: string;
  /** 'path', 'query', 'header' or 'cookie'. */
  readonly place: string;
  readonly isRequired: boolean;
  readonly schema: unknown;
  readonly example: unknown;
  readonly definition: JsonObject;
}

export interface ApiBody {
  readonly mediaType: string;
  readonly schema: unknown;
  readonly example: unknown;
}

export interface ApiOperation {
  /** Such as 'GET /notes/{id}'. */
  readonly name: string;
  /** In upper case. */
  readonly method: string;
  readonly path: string;
  readonly parameters: readonly ApiParameter[];
  readonly body: ApiBody | undefined;
  readonly statuses: readonly string[];
  /** The media types of all successful responses. */
  readonly promisedTypes: readonly string[];
  /** The successful response. */
  readonly response: { readonly mediaTypes: readonly string[]; readonly schema: unknown; readonly definition: JsonObject };
  /** The operation as the document has it, with the `servers` of its path. */
  readonly definition: JsonObject;
}

/** The facts that are known even of an operation that cannot be read in full. */
export type ListedOperation = Pick<ApiOperation, 'name' | 'method' | 'path' | 'definition'>;

export interface LeftOutOperation {
  /** Such as 'DELETE /notes'. */
  readonly operation: string;
  readonly reason: string;
  /** The reason without its details, for a line about several operations. Default: the reason. */
  readonly group?: string | undefined;
  /** The error code, if the server has failed on the operation, or has not responded in time. */
  readonly serverError?: string | undefined;
}

/** @throws UsageError if there are too many */
export function listOperations(
  document: JsonObject,
  schemas: Schemas,
): { operations: ApiOperation[]; leftOut: LeftOutOperation[]; listed: ListedOperation[] } {
  const listed: ListedOperation[] = [];
  const operations: ApiOperation[] = [];
  const leftOut: LeftOutOperation[] = [];
  const tryTo = (operation: string, work: () => unknown) => {
    if (operations.length + leftOut.length >= MAX_OPERATIONS)
      throw new UsageError(
        `the document has more than ${formatCount(MAX_OPERATIONS)} operations; remove the paths that you do not need`,
      );
    try {
      work();
    } catch (error) {
      if (!(error instanceof LeftOutError)) throw error;
      leftOut.push({ operation, reason: error.message });
    }
  };
  let paths: JsonObject = {};
  tryTo('paths', () => (paths = schemas.resolve(document['paths'])));
  for (const [path, value] of Object.entries(paths)) {
    if (path.startsWith('x-')) continue;
    tryTo(path, () => {
      const item = { ...schemas.resolve(value), ...asObject(value) };
      for (const method of METHODS.filter((each) => each in item)) {
        const name = `${method.toUpperCase()} ${path}`;
        listed.push({ name, method: method.toUpperCase(), path, definition: attempt(() => schemas.resolve(item[method])) ?? {} });
        tryTo(name, () => operations.push(readOperation(document, schemas, path, item, method)));
      }
    });
  }
  return { operations, leftOut, listed };
}

function readOperation(document: JsonObject, schemas: Schemas, path: string, item: JsonObject, method: string): ApiOperation {
  if (path.length > MAX_PATH_LENGTH)
    throw new LeftOutError(`its path has more than ${formatCount(MAX_PATH_LENGTH)} characters; shorten the path in the document`);
  if (!path.startsWith('/') || /[\\\p{Cc}]|\/(\.|%2e){1,2}([/?#]|$)/iu.test(path))
    throw new LeftOutError('its path is not valid; correct the path in the document');
  const definition: JsonObject = { servers: item['servers'], ...schemas.resolve(item[method]), ...asObject(item[method]) };
  const declared = [...schemas.resolveList(item['parameters']), ...schemas.resolveList(definition['parameters'])].map((each) =>
    readParameter(schemas, each),
  );
  const parameters = [...new Map(declared.map((each) => [`${each.place} ${each.name}`, each])).values()];
  const mediaTypes = (key: string) => asList(definition[key] ?? document[key]).map(asText);
  const responses = attempt(() => schemas.resolve(definition['responses'])) ?? {};
  const statuses = Object.keys(responses);
  // A request can be sent even if its response is described in a file that was not read.
  const response =
    attempt(() => schemas.resolve(responses[statuses.find((status) => status.startsWith('2')) ?? 'default'])) ?? {};
  const content = asObject(response['content']);
  const promised = statuses
    .filter((status) => status.startsWith('2') || statuses.join() === 'default')
    .flatMap((status) => Object.keys(asObject(attempt(() => schemas.resolve(responses[status])['content']))));
  return {
    name: `${method.toUpperCase()} ${path}`,
    method: method.toUpperCase(),
    // Some documents add a fragment to describe one path twice.
    path: path.replace(/#.*/s, ''),
    parameters: parameters.filter(({ place }) => place !== 'body' && place !== 'formData'),
    body: ['get', 'head'].includes(method)
      ? undefined
      : (readBody(schemas, definition['requestBody']) ?? readSwaggerBody(parameters, mediaTypes('consumes'))),
    statuses,
    promisedTypes: [...new Set([...promised, ...mediaTypes('produces')])],
    response: {
      mediaTypes: [...Object.keys(content), ...mediaTypes('produces')],
      schema: response['schema'] ?? asObject(content[chooseMediaType(Object.keys(content)) ?? ''])['schema'],
      definition: response,
    },
    definition,
  };
}

function readParameter(schemas: Schemas, value: unknown): ApiParameter {
  const definition = schemas.resolve(value);
  const [media] = Object.values(asObject(definition['content'])).map(asObject);
  return {
    name: asText(definition['name']),
    place: asText(definition['in']),
    isRequired: definition['required'] === true,
    // In Swagger 2, the parameter itself has the keywords of a schema.
    schema: definition['schema'] ?? media?.['schema'] ?? definition,
    example: readExample(schemas, media ?? definition),
    definition,
  };
}

function readExample(schemas: Schemas, owner: JsonObject): unknown {
  const [first] = Object.values(asObject(owner['examples']));
  const example = owner['example'] ?? owner['x-example'] ?? attempt(() => schemas.resolve(first)['value']);
  return '$ref' in asObject(example) ? attempt(() => schemas.resolve(example)) : example;
}

function chooseMediaType(types: readonly string[]): string | undefined {
  const preferred = [
    /^application\/json\b/i,
    /merge-patch/i,
    JSON_TYPE,
    /urlencoded/i,
    /^multipart\/form-data/i,
    /^text\/plain/i,
  ];
  return preferred.flatMap((pattern) => types.filter((type) => pattern.test(type)))[0] ?? types[0];
}

function readBody(schemas: Schemas, requestBody: unknown): ApiBody | undefined {
  const content = asObject(schemas.resolve(requestBody)['content']);
  const mediaType = chooseMediaType(Object.keys(content));
  if (mediaType === undefined) return undefined;
  const media = asObject(content[mediaType]);
  return { mediaType, schema: media['schema'], example: readExample(schemas, media) };
}

function readSwaggerBody(parameters: readonly ApiParameter[], consumes: readonly string[]): ApiBody | undefined {
  const body = parameters.find(({ place }) => place === 'body');
  if (body !== undefined)
    return { mediaType: chooseMediaType(consumes) ?? 'application/json', schema: body.schema, example: body.example };
  const fields = parameters.filter(({ place }) => place === 'formData');
  if (fields.length === 0) return undefined;
  const isMultipart =
    fields.some(({ definition }) => definition['type'] === 'file') || (chooseMediaType(consumes) ?? '').startsWith('multipart');
  return {
    mediaType: isMultipart ? 'multipart/form-data' : 'application/x-www-form-urlencoded',
    schema: {
      properties: Object.fromEntries(fields.map(({ name, definition, example }) => [name, { ...definition, example }])),
      required: fields.filter(({ isRequired }) => isRequired).map(({ name }) => name),
    },
    example: undefined,
  };
}
