// Decides whether a flow logs in, and writes its call of `logIn`.

import { attempt } from '../../../../runtime/attempt.ts';
import { plain } from '../../../../runtime/plain-text.ts';
import { UsageError } from '../../../../runtime/exit-code.ts';
import type { OpenApiChoices } from '../../inputs.ts';
import { type Field, listOf, objectOf } from '../../source/literals.ts';
import { quote } from '../../source/scenario-source.ts';
import type { Credential } from '../credentials.ts';
import type { ApiOperation } from '../operations.ts';
import { isOwnProfile } from '../routes.ts';
import { DEFAULT_TEMPLATE, PASSWORD_TEMPLATE } from '../scalars.ts';
import type { Api, FlowStep } from '../steps.ts';
import { findLogin, findNamed, findOAuthFlow, findRegistration, type LoginEndpoint } from './find-login.ts';
import { type LoginRequests, writeLoginRequests } from './login-requests.ts';

const MAX_PROBES = 3;
const VARIABLES = ['API_USER', 'API_PASSWORD', 'API_CLIENT_ID', 'API_CLIENT_SECRET'];

export interface LoginPlan extends LoginRequests {
  readonly endpoint: LoginEndpoint;
  /** Whether the user has asked for the login with a flag. */
  readonly isExplicit: boolean;
  /** The operation to suggest for --register. */
  readonly suggested: ApiOperation | undefined;
}

export interface LoginCode {
  readonly statement: string;
  readonly declarations: string;
  /** The variables that `declarations` has. */
  readonly declared: readonly string[];
  /** Whether the flow runs without them. */
  readonly isOptional: boolean;
  /** The variable that can take the place of the login. */
  readonly tokenVariable: string | undefined;
  /** Advice for a user without an account, such as 'set API_TOKEN'. */
  readonly alternatives: readonly string[];
  /** Whether the login provides a credential. */
  readonly provides: (credential: Credential) => boolean;
}

/** Returns undefined if the document has no login. @throws UsageError */
export function planLogin(api: Api, { login, register }: OpenApiChoices, environment: NodeJS.ProcessEnv): LoginPlan | undefined {
  const isExplicit = (login ?? register) !== undefined;
  const oauth = findOAuthFlow(api, Boolean(environment['API_CLIENT_ID']) && !environment['API_USER']);
  const endpoint = findLogin(api, login, oauth);
  const registration = register === undefined ? undefined : findNamed(api, 'register', register);
  const hasAccount = VARIABLES.some((name) => environment[name]);
  if (endpoint !== undefined) {
    const write = () => writeLoginRequests(api, endpoint, registration, environment);
    // A login that nobody has asked for must not stop a flow that can use a token.
    const requests = isExplicit || hasAccount ? write() : attempt(write);
    return requests && { endpoint, isExplicit, suggested: findRegistration(api), ...requests };
  }
  if (oauth !== undefined && !environment['API_TOKEN'] && hasAccount)
    throw new UsageError(
      plain(
        `the document gets its tokens from another server, ${oauth.tokenUrl}. To send the credentials there, name that URL with --login. For a service of the system, write --login SERVICE:/PATH`,
      ),
    );
  if (isExplicit) throw new UsageError('--register requires --login, because no operation of the document looks like a login');
  return undefined;
}

/** Returns undefined if the steps need no login. */
export function writeLogin(plan: LoginPlan, steps: readonly FlowStep[], basePath: string): LoginCode | undefined {
  const { requests, register, isExplicit } = plan;
  const credentials = steps.flatMap((step) => step.credentials);
  const carrier = chooseCarrier(credentials);
  if (carrier === undefined && credentials.length > 0 && !isExplicit) return undefined;
  const provides = (each: Credential) =>
    each.kind !== 'basic' && (each.field[0] === carrier?.field[0] || each.place === 'cookie' || /[cx]srf/i.test(each.field[0]));
  const tokenVariable = isExplicit ? undefined : carrier?.variables[0];
  const probes = steps
    .filter(
      ({ operation: { method, path, parameters } }) =>
        method === 'GET' && !path.includes('{') && !parameters.some((each) => each.isRequired && each.place === 'query'),
    )
    .filter((step) => carrier === undefined || step.credentials.some(provides))
    .map(({ operation }) => basePath + operation.path)
    .toSorted((a, b) => Number(isOwnProfile(b)) - Number(isOwnProfile(a)))
    .slice(0, MAX_PROBES);

  const options: Field[] = [['request', requests.length === 1 ? requests.join() : listOf('[', requests, ']')]];
  if (register !== undefined) options.push(['register', register]);
  if (tokenVariable !== undefined) options.push(['token', `process.env['${tokenVariable}']`]);
  if (carrier !== undefined && carrier.field[0] !== 'authorization') options.push(['name', quote(carrier.field[0])]);
  if (carrier !== undefined && carrier.place !== 'header') options.push(['in', quote(carrier.place)]);
  else
    options.push(
      carrier?.kind === 'bearer'
        ? ['scheme', "'Bearer'"]
        : [
            'probes',
            listOf(
              '[',
              probes.map((path) => quote(path)),
              ']',
            ),
          ],
    );

  const declared = VARIABLES.filter((name) => [...requests, register].join().includes(name));
  const isUndeclared = carrier === undefined && !isExplicit;
  return {
    statement: `${isUndeclared ? `if (${declared.join(' && ')}) ` : ''}await logIn(http, ${objectOf(options)});`,
    declarations: [
      ...declareVariables(plan, declared),
      ...(isUndeclared ? [] : requireVariables(plan, declared, tokenVariable)),
    ].join('\n'),
    declared,
    isOptional: isUndeclared || register !== undefined,
    tokenVariable,
    alternatives: listAlternatives(plan, tokenVariable),
    provides,
  };
}

/** Returns the credential that carries the login. A key that is needed beside it keeps its variable. */
function chooseCarrier(credentials: readonly Credential[]): Credential | undefined {
  const tokens = credentials.filter(({ kind, field }) => kind !== 'basic' && !/[cx]srf|refresh/i.test(field[0]));
  return (
    tokens.find(({ field }) => field[0] === 'authorization') ??
    tokens.find(({ place, field }) => place === 'cookie' || /token|session/i.test(field[0])) ??
    tokens[0]
  );
}

function declareVariables({ register, isUserEmail }: LoginPlan, names: readonly string[]): string[] {
  const templates: Record<string, string> =
    register === undefined
      ? {}
      : { API_USER: DEFAULT_TEMPLATE + (isUserEmail ? '@example.com' : ''), API_PASSWORD: PASSWORD_TEMPLATE };
  return names.map(
    (name) => `const ${name} = process.env['${name}'] ${name in templates ? `|| unique('${templates[name]}')` : "?? ''"};`,
  );
}

function listAlternatives({ suggested, register }: LoginPlan, tokenVariable: string | undefined): string[] {
  return [
    ...(suggested === undefined || register !== undefined ? [] : [plain(`create an account with --register ${suggested.path}`)]),
    ...(tokenVariable === undefined ? [] : [`set ${tokenVariable}`]),
  ];
}

function requireVariables(plan: LoginPlan, names: readonly string[], tokenVariable: string | undefined): string[] {
  if (plan.register !== undefined) return [];
  const message = [
    `set the environment variables ${names.join(' and ')} to log in at ${plan.endpoint.url}`,
    ...listAlternatives(plan, tokenVariable),
  ].join(', or ');
  return [
    `if (!(${names.join(' && ')})${tokenVariable === undefined ? '' : ` && !process.env['${tokenVariable}']`})`,
    `  throw new Error(${quote(plain(message))});`,
  ];
}
