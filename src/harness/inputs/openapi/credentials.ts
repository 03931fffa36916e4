// Maps the security schemes of a document to environment variables.

import { attempt } from '../../../runtime/attempt.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Field } from '../source/literals.ts';
import { quote } from '../source/scenario-source.ts';
import { asList, asObject, asText, type JsonObject } from './document.ts';
import { splitWords } from './names.ts';
import type { ApiOperation } from './operations.ts';
import { LeftOutError, type Schemas } from './schemas.ts';

export interface Credential {
  readonly kind: 'basic' | 'bearer' | 'key';
  /** 'header', 'query' or 'cookie'. */
  readonly place: string;
  readonly field: Field & readonly [string, string];
  readonly variables: readonly string[];
}

export interface AvailableCredentials {
  readonly hasLogin: boolean;
  /** Whether the user has set the credential's variables, or gives it as a header. */
  readonly isAvailable: (credential: Credential) => boolean;
}

export function listSecuritySchemes(document: JsonObject, schemas: Schemas): JsonObject {
  return (
    attempt(() =>
      schemas.resolve(schemas.resolve(document['components'])['securitySchemes'] ?? document['securityDefinitions']),
    ) ?? {}
  );
}

/** Returns the source of the header `authorization` for basic authentication. Both arguments are source too. */
export function writeBasic(user: string, password: string): string {
  return `\`Basic \${Buffer.from(\`\${${user}}:\${${password}}\`).toString('base64')}\``;
}

/**
 * Returns the credentials of the simplest alternative that an operation accepts, preferring those that the user has.
 * @throws LeftOutError
 */
export function chooseCredentials(
  document: JsonObject,
  schemas: Schemas,
  operation: ApiOperation,
  { hasLogin, isAvailable }: AvailableCredentials,
): Credential[] {
  const schemes = listSecuritySchemes(document, schemas);
  const unknown = hasLogin ? keyCredential('authorization', 'header') : undefined;
  const alternatives = asList(operation.definition['security'] ?? document['security']).map((each) =>
    // Real documents name schemes that they do not define.
    Object.keys(asObject(each)).map(
      (name) => (Object.hasOwn(schemes, name) ? readScheme(schemas.resolve(schemes[name])) : undefined) ?? unknown,
    ),
  );
  const usable = alternatives.filter((each): each is Credential[] => !each.includes(undefined));
  if (alternatives.length > 0 && usable.length === 0)
    throw new LeftOutError(
      'its security scheme is not defined or not supported; define it in the document as a bearer token, Basic authentication or an API key',
    );
  const costOfOne = (each: Credential) =>
    isAvailable(each) ? 0.1 : hasLogin && each.kind === 'bearer' ? 0.5 : each.place === 'header' ? 1 : 1.5;
  const cost = (each: readonly Credential[]) => sum(each.map(costOfOne));
  const declared = usable.toSorted((a, b) => cost(a) - cost(b))[0] ?? [];
  const undeclared = operation.parameters
    .filter(({ name, isRequired, place }) => isRequired && place !== 'path' && isCredentialName(name))
    .map(({ name, place }) => keyCredential(name, place));
  return [...new Map([...undeclared, ...declared].map((each) => [each.field[0], each])).values()];
}

export function isCredentialName(name: string): boolean {
  return /(^| )(authorization|api ?key|(access|auth|api|x) token|secret|session( ?id)?)$|^token$/.test(
    splitWords(name).join(' '),
  );
}

function readScheme(definition: JsonObject): Credential | undefined {
  const [type, scheme] = [asText(definition['type']), asText(definition['scheme']).toLowerCase()];
  const authorization = (kind: Credential['kind'], source: string, ...variables: string[]): Credential => ({
    kind,
    place: 'header',
    field: ['authorization', source],
    variables,
  });
  if (type === 'apiKey') return keyCredential(asText(definition['name']), asText(definition['in']));
  if (type === 'basic' || scheme === 'basic')
    return authorization('basic', writeBasic('API_USER', 'API_PASSWORD'), 'API_USER', 'API_PASSWORD');
  return scheme === 'bearer' || type === 'oauth2' || type === 'openIdConnect'
    ? authorization('bearer', '`Bearer ${API_TOKEN}`', 'API_TOKEN')
    : undefined;
}

/** Every variable begins with API_, so that a document cannot ask for an unrelated secret of the environment. */
function keyCredential(name: string, place: string): Credential {
  const stem = splitWords(name)
    .join('_')
    .replace(/^(x_)?(api_?)?/, '')
    .toUpperCase();
  const variable = `API_${stem === '' || stem === 'URL' ? 'KEY' : stem}`;
  if (place === 'cookie')
    return { kind: 'key', place, field: [name, `${quote(`${name}=`)} + ${variable}`], variables: [variable] };
  return { kind: 'key', place, field: [place === 'header' ? name.toLowerCase() : name, variable], variables: [variable] };
}
