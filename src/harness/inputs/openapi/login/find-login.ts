// Finds where a flow logs in: at the operation that the user names, by the document's OAuth2 flow, or at an operation that looks
// like a login.

import { attempt } from '../../../../runtime/attempt.ts';
import { plain } from '../../../../runtime/plain-text.ts';
import { UsageError } from '../../../../runtime/exit-code.ts';
import { listSecuritySchemes } from '../credentials.ts';
import { asList, asObject, asText } from '../document.ts';
import type { ApiOperation } from '../operations.ts';
import { isLoginPath, lastSegmentWords, routeOf } from '../routes.ts';
import { matchesOperation, suggestOperation } from '../selection.ts';
import { isOwnServer } from '../servers.ts';
import type { Api } from '../steps.ts';
import { findAccountFields } from './account-fields.ts';

export interface OAuthFlow {
  readonly grant: 'password' | 'client_credentials';
  readonly tokenUrl: string;
  readonly scopes: readonly string[];
}

export interface LoginEndpoint {
  /** A path with the base path, or a whole URL that the user has named. */
  readonly url: string;
  /** The service that gets the path, if it is not the one under load. */
  readonly service?: string | undefined;
  readonly operation?: ApiOperation | undefined;
  readonly oauth?: OAuthFlow | undefined;
}

/** @param named the value of --login @throws UsageError */
export function findLogin(api: Api, named: string | undefined, oauth: OAuthFlow | undefined): LoginEndpoint | undefined {
  const declared = oauth && locateTokenUrl(api, oauth);
  const at = (operation: ApiOperation): LoginEndpoint => ({ url: api.basePath + operation.path, operation });
  if (named === undefined) {
    // Documents declare the password flow only to get a bearer token, although their login takes JSON or has another path.
    if (declared?.operation !== undefined && /json/.test(declared.operation.body?.mediaType ?? '')) return at(declared.operation);
    const [likely] = listWithPassword(api).filter(isLoginPath);
    return declared ?? (likely && at(likely));
  }
  const [, service, url] = /^(?:POST\s+)?(?:(?!https?:)([\w.-]+):)?(\/\S*|https?:\/\/\S+)$/i.exec(named) ?? [];
  if (/^https?:\/\/[^/]*@/i.test(url ?? ''))
    throw new UsageError('--login must not hold credentials; set API_USER and API_PASSWORD');
  if (url !== undefined && !api.operations.some((each) => matchesOperation(named, each, api.basePath)))
    return { url, service, oauth };
  const operation = findNamed(api, 'login', named);
  return operation === declared?.operation ? findLogin(api, undefined, oauth) : at(operation);
}

/** @throws UsageError unless the pattern names one operation, or one POST */
export function findNamed({ operations, basePath }: Api, flag: string, pattern: string): ApiOperation {
  const all = operations.filter((each) => matchesOperation(pattern, each, basePath));
  const posts = all.filter(({ method }) => method === 'POST');
  const [found, other] = posts.length > 0 ? posts : all;
  if (found === undefined)
    throw new UsageError(`--${flag} '${pattern}' matches no operation of the document${suggestOperation(pattern, operations)}`);
  if (other !== undefined)
    throw new UsageError(plain(`--${flag} '${pattern}' matches both ${found.name} and ${other.name}; name one`));
  return found;
}

/** Returns the operation that probably creates an account, for advice. */
export function findRegistration(api: Api): ApiOperation | undefined {
  const open = listWithPassword(api).filter(({ definition }) => asList(definition['security']).length === 0);
  return [/^(regist|signup)/, /^(create)?(user|account)s?$/].flatMap((name) =>
    open.filter((each) => name.test(lastSegmentWords(each).join(''))),
  )[0];
}

/** Returns the POSTs that take a password, the shortest path first. */
function listWithPassword(api: Api): ApiOperation[] {
  return api.operations
    .filter(
      (each) => each.method === 'POST' && !each.path.includes('{') && findAccountFields(each, api.schemas).password !== undefined,
    )
    .toSorted((a, b) => a.path.length - b.path.length);
}

/** @param prefersClient whether to take client credentials where the document offers both flows */
export function findOAuthFlow({ document, schemas, operations }: Api, prefersClient: boolean): OAuthFlow | undefined {
  const requirements = operations
    .flatMap(({ definition }) => asList(definition['security'] ?? document['security']))
    .map(asObject);
  const flows = Object.entries(listSecuritySchemes(document, schemas)).flatMap(([name, value]) => {
    const scheme = attempt(() => schemas.resolve(value)) ?? {};
    // Swagger 2 has one flow in the scheme itself, and calls client credentials 'application'.
    const { password, clientCredentials, application } = asObject(scheme['flows'] ?? { [asText(scheme['flow'])]: scheme });
    const scopes = [...new Set(requirements.flatMap((each) => asList(each[name]).map(asText)))];
    const read = (grant: OAuthFlow['grant'], flow: unknown): OAuthFlow => ({
      grant,
      tokenUrl: asText(asObject(flow)['tokenUrl']),
      scopes,
    });
    return [read('password', password), read('client_credentials', clientCredentials ?? application)].filter(
      ({ tokenUrl }) => tokenUrl !== '',
    );
  });
  return flows.find(({ grant }) => (grant === 'client_credentials') === prefersClient) ?? flows[0];
}

/** Returns undefined for another server. Only the user may send credentials there, and a document may not. */
function locateTokenUrl({ document, source, operations, basePath }: Api, oauth: OAuthFlow): LoginEndpoint | undefined {
  const url = URL.parse(oauth.tokenUrl, `http://relative.invalid${basePath}/`);
  if (url === null || url.pathname.startsWith('//')) return undefined;
  const operation = operations.find(
    ({ method, path }) => method === 'POST' && [path, basePath + path].map(routeOf).includes(routeOf(url.pathname)),
  );
  if (operation !== undefined) return { url: basePath + operation.path, operation, oauth };
  return url.host === 'relative.invalid' || isOwnServer(url, document, source)
    ? { url: url.pathname + url.search, oauth }
    : undefined;
}
