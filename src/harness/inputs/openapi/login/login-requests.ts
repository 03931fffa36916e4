// Writes the requests that log in and register.

import { plain } from '../../../../runtime/plain-text.ts';
import { UsageError } from '../../../../runtime/exit-code.ts';
import { type Field, objectOf } from '../../source/literals.ts';
import { quote } from '../../source/scenario-source.ts';
import { writeBasic } from '../credentials.ts';
import { isPasswordName } from '../names.ts';
import type { ApiOperation } from '../operations.ts';
import { writeRequestParts } from '../request-parts.ts';
import { PARAMETER } from '../routes.ts';
import { LeftOutError } from '../schemas.ts';
import type { Api } from '../steps.ts';
import { plainRules } from '../value-rules.ts';
import { type AccountField, findAccountFields } from './account-fields.ts';
import type { LoginEndpoint, OAuthFlow } from './find-login.ts';

/** The cookie of a login form comes with a redirect. */
const EXPECT_REDIRECT: Field = ['expect', "['2xx', 302, 303]"];

export interface LoginRequests {
  /** Functions that send the credentials, to be tried in turn. */
  readonly requests: readonly string[];
  readonly register: string | undefined;
  readonly isUserEmail: boolean;
}

/** @throws UsageError */
export function writeLoginRequests(
  api: Api,
  endpoint: LoginEndpoint,
  registration: ApiOperation | undefined,
  environment: NodeJS.ProcessEnv,
): LoginRequests {
  const isEmail = environment['API_USER']?.includes('@');
  const { operation, oauth } = endpoint;
  const fields = operation && findAccountFields(operation, api.schemas);
  const candidates = fields?.users ?? [];
  const user = candidates.find((each) => each.isRequired) ?? candidates.find((each) => each.isEmail === isEmail) ?? candidates[0];
  const offered = registration === undefined ? [] : findAccountFields(registration, api.schemas).users;
  // A login often calls its field `username`, although it takes the e-mail address.
  const fitting = offered.filter((each) => each.isEmail === (isEmail ?? each.isEmail));
  const newUser = fitting.find(({ name }) => name === user?.name) ?? fitting[0] ?? offered[0];
  if (registration !== undefined && newUser === undefined)
    throw new UsageError(
      plain(
        `--register: the document describes no user name or e-mail address for ${registration.name}. Name the operation that creates an account, or remove --register and set API_USER and API_PASSWORD`,
      ),
    );
  const isUserEmail = isEmail ?? newUser?.isEmail ?? false;

  const writeRequests = (): string[] => {
    if (oauth !== undefined) return listOAuthOptions(oauth, environment).map((options) => writeCall('POST', endpoint, options));
    if (operation !== undefined && fields?.password !== undefined) return [writeOperation(api, operation, user, false)];
    // The document does not say how the credentials are sent.
    const bodyWith = (name: string) => `{ ${name}: API_USER, password: API_PASSWORD }`;
    const bodies: Field[] = [
      ...(isUserEmail ? [['json', bodyWith('email')] as const] : []),
      ['json', bodyWith('username')],
      ['form', bodyWith('username')],
    ];
    const basic: Field = ['headers', objectOf([['authorization', writeBasic('API_USER', 'API_PASSWORD')]])];
    const method = operation?.method ?? 'POST';
    return [...(method === 'GET' ? [] : bodies), basic].map((each) => writeCall(method, endpoint, [each, EXPECT_REDIRECT]));
  };
  return { requests: writeRequests(), register: registration && writeOperation(api, registration, newUser, true), isUserEmail };
}

/** Servers must accept a client's secret by basic authentication (RFC 6749, section 2.3.1), but many only read it from the form. */
function listOAuthOptions({ grant, scopes }: OAuthFlow, environment: NodeJS.ProcessEnv): Field[][] {
  const fields: Field[] = [['grant_type', quote(grant)]];
  if (grant === 'password') fields.push(['username', 'API_USER'], ['password', 'API_PASSWORD']);
  if (scopes.length > 0) fields.push(['scope', quote(scopes.join(' '))]);
  const form = (...more: Field[]): Field => ['form', objectOf([...fields, ...more])];
  const id: Field = ['client_id', 'API_CLIENT_ID'];
  if (grant === 'password' && !environment['API_CLIENT_SECRET']) return [[environment['API_CLIENT_ID'] ? form(id) : form()]];
  const basic = writeBasic('encodeURIComponent(API_CLIENT_ID)', 'encodeURIComponent(API_CLIENT_SECRET)');
  return [[['headers', objectOf([['authorization', basic]])], form()], [form(id, ['client_secret', 'API_CLIENT_SECRET'])]];
}

function writeOperation(api: Api, operation: ApiOperation, user: AccountField | undefined, isWrite: boolean): string {
  const { users, password } = findAccountFields(operation, api.schemas);
  const findGiven = (name: string, type: string) => {
    if (type === 'object' || type === 'boolean') return api.given.find(name, type);
    if (name === password?.name || isPasswordName(name)) return 'API_PASSWORD';
    return name === user?.name ? 'API_USER' : api.given.find(name, type);
  };
  try {
    // The example of a second name would name another account.
    const omitted = new Set(
      isWrite ? [] : users.filter((each) => each.name !== user?.name && !each.isRequired).map(({ name }) => name),
    );
    const { query, headers, body } = writeRequestParts(operation, { ...plainRules(api), isWrite, findGiven, omitted });
    const url =
      api.basePath +
      operation.path.replaceAll(PARAMETER, (_, name: string) => {
        const value = api.given.findText(name);
        if (value === undefined) throw new LeftOutError(`give {${name}} a value with --param ${name}=VALUE`);
        return encodeURIComponent(value);
      });
    const parts = Object.entries({ query, headers }).flatMap(([name, fields]): Field[] =>
      fields.length > 0 ? [[name, objectOf(fields)]] : [],
    );
    return writeCall(operation.method, { url }, [...parts, ...(body === undefined ? [] : [body]), EXPECT_REDIRECT]);
  } catch (error) {
    if (!(error instanceof LeftOutError)) throw error;
    throw new UsageError(plain(`cannot ${isWrite ? 'register' : 'log in'} with ${operation.name}: ${error.message}`));
  }
}

function writeCall(method: string, { url, service }: LoginEndpoint, options: readonly Field[]): string {
  const all = service === undefined ? options : [['service', quote(service)] as const, ...options];
  return `(http) => http.${method === 'POST' ? 'post(' : `request('${method}', `}${quote(url)}, ${objectOf(all)})`;
}
