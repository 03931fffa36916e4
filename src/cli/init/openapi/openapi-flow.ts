// Turns an OpenAPI document into the source of a flow, which any scenario can hold.

import { MAX_OPERATIONS } from '../../../harness/load/statistics/name-limit.ts';
import { fit, plain } from '../../../runtime/plain-text.ts';
import { UsageError } from '../../command.ts';
import type { OpenApiChoices } from '../../options/openapi-options.ts';
import type { Credential } from './credentials.ts';
import { asList, type DocumentHeaders, type JsonObject, parseDocumentUrl, readDocument } from './document.ts';
import { type FlowCode, writeFlow } from './flow-source.ts';
import { GivenValues } from './given-values.ts';
import { planLogin, writeLogin } from './login/login-source.ts';
import { type ApiOperation, type LeftOutOperation, listOperations } from './operations.ts';
import { type FlowPlan, planFlow } from './plan.ts';
import { addReferencedFiles } from './referenced-files.ts';
import { Scalars } from './scalars.ts';
import { Schemas } from './schemas.ts';
import { findUnselected } from './selection.ts';
import { chooseServer } from './servers.ts';
import type { Api } from './steps.ts';

const MAX_LISTED = 5;
const MAX_UNREAD_LISTED = 20;
const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS']);

export interface OpenApiFlowOptions extends OpenApiChoices {
  /** Whether the source has type annotations. Without them it is JavaScript. */
  readonly isTypeScript: boolean;
  /** Whether the run did not start the system. The flow then only reads, unless `writes` is set. */
  readonly isExternal?: boolean;
  /** Whether the run starts the system and removes it. The flow may then change the profile of its account. */
  readonly isDisposable?: boolean;
  /** Names of the headers that the user sends with every request. The flow asks for no credential that is among them. */
  readonly headerNames?: readonly string[];
  /** The variables that are set decide between the document's ways to log in. Default: those of this process. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Headers of the request for the document itself. */
  readonly documentHeaders?: DocumentHeaders;
  /** Operations that are known to fail. */
  readonly leaveOut?: readonly LeftOutOperation[];
}

export interface OpenApiFlow extends FlowCode {
  /** The origin of the document's server, if it is known. The requests' paths already begin with that server's base path. */
  readonly origin: string | undefined;
  readonly basePath: string;
  /** The names of the requests, such as 'GET /notes/{id}', in their order. */
  readonly operations: readonly string[];
  /** The names of those requests that need credentials. */
  readonly secured: readonly string[];
  readonly sendsCredentials: boolean;
  /** Each text is one line that is safe to print, or to put in a comment. */
  readonly leftOut: readonly LeftOutOperation[];
  readonly warnings: readonly string[];
}

/**
 * Reads a document of OpenAPI 3 or Swagger 2, and writes a flow that calls its operations.
 * @param place a path or an HTTP URL
 * @throws UsageError if the document cannot be read, exceeds a limit, or has no operation that the flow can call
 */
export async function readOpenApiFlow(place: string, options: OpenApiFlowOptions): Promise<OpenApiFlow> {
  const { document, unread } = await addReferencedFiles(await readDocument(place, options.documentHeaders), place);
  const named = unread.slice(0, MAX_UNREAD_LISTED).map(({ file, reason }) => oneLine(`${file} was not read: ${reason}`));
  const others = unread.length > named.length ? [`${unread.length - named.length} more files were not read`] : [];
  try {
    const flow = createOpenApiFlow(document, parseDocumentUrl(place), options);
    return { ...flow, warnings: [...named, ...others, ...flow.warnings] };
  } catch (error) {
    throw error instanceof UsageError ? new UsageError([error.message, ...named, ...others].join('\n')) : error;
  }
}

/** @param source the URL that the document came from */
export function createOpenApiFlow(document: JsonObject, source: URL | undefined, options: OpenApiFlowOptions): OpenApiFlow {
  const { isTypeScript, leaveOut = [], environment = process.env } = options;
  const server = chooseServer(document, source);
  const { basePath } = server;
  const serverOf = ({ definition }: ApiOperation) =>
    asList(definition['servers']).length > 0 ? chooseServer(definition, source) : server;
  const schemas = new Schemas(document);
  const { operations, listed, leftOut: unreadable } = listOperations(document, schemas);
  const api: Api = {
    document,
    source,
    basePath,
    operations,
    schemas,
    scalars: new Scalars(),
    ownsAccount: options.isDisposable === true,
    given: new GivenValues(options.params),
  };
  const unselected = findUnselected(listed, options, basePath);
  const loginPlan = planLogin(api, options, environment);
  const headerNames = new Set(options.headerNames?.map((name) => name.toLowerCase()));
  const isGiven = ({ place, field }: Credential) => place !== 'query' && headerNames.has(place === 'cookie' ? place : field[0]);
  const isAvailable = (each: Credential) => isGiven(each) || each.variables.every((name) => environment[name]);

  const plan = planFlow(api, { hasLogin: loginPlan !== undefined, isAvailable }, (operation) => {
    const { origin = server.origin } = serverOf(operation);
    if (unselected.has(operation.name)) return 'it is not selected';
    if (operation === loginPlan?.endpoint.operation) return 'it is the login, which is not measured';
    if (origin !== server.origin && server.origin !== undefined) return `it belongs to another server, ${origin}`;
    if (options.isExternal === true && options.writes !== true && !SAFE_METHODS.has(operation.method))
      return 'it may write to a system that the run did not start; allow that with --writes';
    return leaveOut.find((each) => each.operation === operation.name)?.reason;
  });
  const leftOut = [...unreadable, ...plan.leftOut]
    .filter(({ operation }) => !unselected.has(operation))
    .map(({ operation, reason }) => ({ operation: oneLine(operation), reason: oneLine(reason) }));
  if (plan.steps.length === 0)
    throw new UsageError(
      `the document has no operation${leftOut.length === 0 ? 's' : ` that a flow can call:${listReasons(leftOut)}`}`,
    );
  if (leaveOut.length === 0) api.given.checkAllUsed();

  const secured = listNames(plan.steps.filter(({ credentials }) => credentials.length > 0));
  if (secured.length === 0 && leaveOut.length > 0)
    checkLoginReached(leaveOut, createOpenApiFlow(document, source, { ...options, leaveOut: [] }));
  const steps = plan.steps.map((step) => ({ ...step, credentials: step.credentials.filter((each) => !isGiven(each)) }));
  const hasOwnHeader = headerNames.has('authorization') && loginPlan?.isExplicit !== true;
  const login = loginPlan === undefined || hasOwnHeader ? undefined : writeLogin(loginPlan, steps, basePath);
  const asksForNothing = secured.length === 0 && !hasOwnHeader && loginPlan?.isExplicit !== true;
  return {
    ...writeFlow(plan.steps, (operation) => serverOf(operation).basePath, isTypeScript, {
      login,
      asksForNothing,
      credentialsOf: ({ credentials }) => credentials.filter((each) => !isGiven(each) && login?.provides(each) !== true),
    }),
    origin: server.origin,
    basePath,
    operations: listNames(plan.steps),
    secured,
    sendsCredentials:
      !asksForNothing || Boolean(environment['API_AUTHORIZATION']) || login?.declared.every((name) => environment[name]) === true,
    leftOut,
    warnings: listWarnings(plan),
  };
}

/**
 * Call it if no operation is left that the document declares as secured. Many documents declare none, so 401 counts too.
 * @param whole the flow with the failing operations
 * @throws UsageError if only public operations are left, because their success says nothing about the application
 */
function checkLoginReached(failing: readonly LeftOutOperation[], whole: OpenApiFlow): void {
  const refused = failing.filter(({ operation, reason }) => whole.secured.includes(operation) || /HTTP[ _]401/.test(reason));
  if (
    whole.secured.length === 0 &&
    (refused.length === 0 || (whole.sendsCredentials && 2 * refused.length < whole.operations.length))
  )
    return;
  const advice = whole.sendsCredentials
    ? 'Check the credentials and the rights of the account'
    : 'Set API_USER and API_PASSWORD, and name the login with --login';
  throw new UsageError(
    `no operation behind the login succeeded:${listReasons(refused.length > 0 ? refused : failing)}\n${advice}. To test only public operations, select them with --include`,
  );
}

function listNames(steps: FlowPlan['steps']): string[] {
  return [...new Set(steps.map(({ operation }) => operation.name))];
}

function listReasons(leftOut: readonly LeftOutOperation[]): string {
  return leftOut
    .slice(0, MAX_LISTED)
    .map(({ operation, reason }) => `\n  ${operation}: ${reason}`)
    .join('');
}

function listWarnings({ steps, neverDeleted }: FlowPlan): string[] {
  const kept =
    neverDeleted.slice(0, MAX_LISTED).map(oneLine).join(', ') + (neverDeleted.length > MAX_LISTED ? ' and others' : '');
  return [
    ...(kept === '' ? [] : [`the flow does not delete what it creates with ${kept}`]),
    ...(listNames(steps).length > MAX_OPERATIONS
      ? [`only ${MAX_OPERATIONS} requests of a load get a row of their own; select some with --include`]
      : []),
  ];
}

/** JavaScript also ends a comment at U+2028 and U+2029. */
function oneLine(text: string): string {
  return fit(plain(text).replaceAll(/[\u2028\u2029]/g, ' '), 200);
}
