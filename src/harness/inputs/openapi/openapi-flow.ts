// Turns an OpenAPI document into the source of a flow, which any scenario can hold.

import { MAX_OPERATIONS } from '../../load/statistics/name-limit.ts';
import { fit, plain } from '../../../runtime/plain-text.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { asList, type DocumentHeaders, type JsonObject, parseDocumentUrl, readDocument } from './document.ts';
import { type FlowCode, writeFlow } from './flow-source.ts';
import { GivenValues } from './given-values.ts';
import { type AccessOptions, planAccess } from './login/access.ts';
import { mustExist } from './must-exist.ts';
import { type ApiOperation, type LeftOutOperation, listOperations } from './operations.ts';
import { type FlowPlan, planFlow, type PlanOptions } from './plan.ts';
import { addReferencedFiles } from './referenced-files.ts';
import { isRead } from './routes.ts';
import { Scalars } from './scalars.ts';
import { Schemas } from './schemas.ts';
import { findUnselected } from './selection.ts';
import { chooseServer } from './servers.ts';
import { MAX_SINGLE_FLOW, type NamedFlow, narrowFlows, splitSteps } from './split.ts';
import type { Api } from './steps.ts';

const MAX_LISTED = 5;
const MAX_UNREAD_LISTED = 20;
const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS']);

export interface OpenApiFlowOptions extends AccessOptions, PlanOptions {
  /** Whether the source has type annotations. Without them it is JavaScript. */
  readonly isTypeScript: boolean;
  /** Whether the run did not start the system. The flow then only reads, unless `writes` is set. */
  readonly isExternal?: boolean;
  /** Why the system can reach a server outside the run. The flow then only reads too, unless `writes` is set. */
  readonly wayOutside?: string | undefined;
  /** Whether the run starts the system and removes it. The flow may then change the profile of its account. */
  readonly isDisposable?: boolean;
  /** Headers of the requests for the document and its files. */
  readonly documentHeaders?: DocumentHeaders;
  /** Operations that are known to fail. */
  readonly leaveOut?: readonly LeftOutOperation[];
  /** Whether a large document becomes a mix of short flows. Default false. */
  readonly maySplit?: boolean;
}

export interface PlannedRequest {
  /** The operations that provide its ids. */
  readonly needs: readonly string[];
  /** The source of its query and body. */
  readonly values: string;
  /** Whether the operation only reads an object that the flow has created. */
  readonly readsNewObject: boolean;
  /** Whether the server has itself just named the object that the operation asks for, so that a 404 is its failure. */
  readonly mustExist: () => boolean;
}

export interface OpenApiFlow extends FlowCode {
  /** The origin of the document's server, if it is known. The requests' paths already begin with that server's base path. */
  readonly origin: string | undefined;
  readonly basePath: string;
  /** The names of the requests, such as 'GET /notes/{id}', in their order. */
  readonly operations: readonly string[];
  /** The names of the requests of each flow. A request that provides an id may be in several. */
  readonly flows: readonly (readonly string[])[];
  readonly planned: ReadonlyMap<string, PlannedRequest>;
  /** Writes only what is needed to try these operations. Absent for a small document, which is tried as a whole. */
  readonly narrow?: (operations: readonly string[]) => FlowCode;
  /** Whether the flow writes although the user has not allowed that, so that its system must reach no server outside the run. */
  readonly needsConfinement: boolean;
  /** The names of those requests that need credentials. */
  readonly secured: readonly string[];
  /** The end of a message about missing or refused credentials. It may be empty. */
  readonly loginAdvice: string;
  /** Each text is one line that is safe to print, or to put in a comment. */
  readonly leftOut: readonly LeftOutOperation[];
  readonly warnings: readonly string[];
  /** Plans the flow again, without further operations. @throws UsageError if it would test nothing */
  readonly without: (operations: readonly LeftOutOperation[]) => OpenApiFlow;
  /** Plans the flow again, with the operations that were left out because the server fails on them. */
  readonly withBroken: () => OpenApiFlow;
  /** Plans the flow again, with other options. Throws like `without`. */
  readonly replan: (options: Partial<OpenApiFlowOptions>) => OpenApiFlow;
}

/**
 * Reads a document of OpenAPI 3 or Swagger 2, and writes a flow that calls its operations.
 * @param place a path or an HTTP URL
 * @throws UsageError if the document cannot be read, exceeds a limit, or has no operation that the flow can call
 */
export async function readOpenApiFlow(place: string, options: OpenApiFlowOptions): Promise<OpenApiFlow> {
  const { document, unread } = await addReferencedFiles(
    await readDocument(place, options.documentHeaders),
    place,
    options.documentHeaders,
  );
  const named = unread.slice(0, MAX_UNREAD_LISTED).map(({ file, reason }) => oneLine(`${file} was not read: ${reason}`));
  const others = unread.length > named.length ? [`${unread.length - named.length} more files were not read`] : [];
  try {
    return createOpenApiFlow(document, parseDocumentUrl(place), options, [...named, ...others]);
  } catch (error) {
    throw error instanceof UsageError ? new UsageError([error.message, ...named, ...others].join('\n')) : error;
  }
}

/** @param source the URL that the document came from */
export function createOpenApiFlow(
  document: JsonObject,
  source: URL | undefined,
  options: OpenApiFlowOptions,
  fileWarnings: readonly string[] = [],
): OpenApiFlow {
  const { isTypeScript, isExternal, wayOutside, isDisposable = false, leaveOut = [] } = options;
  const server = chooseServer(document, source);
  const { basePath } = server;
  const serverOf = ({ definition }: ApiOperation) =>
    asList(definition['servers']).length > 0 ? chooseServer(definition, source) : server;
  const schemas = new Schemas(document);
  const { operations, listed, leftOut: unreadable } = listOperations(document, schemas);
  const given = new GivenValues(options.params);
  const api: Api = { document, source, basePath, operations, schemas, given, scalars: new Scalars(), ownsAccount: isDisposable };
  const unselected = findUnselected(listed, options, basePath);
  const access = planAccess(api, options);
  const findProblem = (operation: ApiOperation): string | undefined => {
    const { origin = server.origin } = serverOf(operation);
    if (unselected.has(operation.name)) return 'it is not selected';
    if (operation === access.loginOperation) return 'it is the login, which is not measured';
    if (origin !== server.origin && server.origin !== undefined) return `it belongs to another server, ${origin}`;
    if (options.writes === true || SAFE_METHODS.has(operation.method)) return undefined;
    if (isExternal === true) return 'it may write to a system that the run did not start; allow that with --writes';
    if (wayOutside !== undefined)
      return `it may write outside the run, because ${fit(wayOutside, 120)}; allow that with --writes`;
    return undefined;
  };

  const failing = new Map(leaveOut.map((each) => [each.operation, each]));
  const plan = planFlow(api, access, (each) => findProblem(each) ?? failing.get(each.name)?.reason, options);
  const leftOut = [...unreadable, ...plan.leftOut]
    .filter(({ operation }) => !unselected.has(operation))
    .map(({ operation, reason, group = failing.get(operation)?.group }) => ({
      operation: oneLine(operation),
      reason: oneLine(reason),
      serverError: failing.get(operation)?.serverError,
      ...(group !== undefined && { group: oneLine(group) }),
    }));
  const secured = listNames(plan.steps.filter(({ credentials }) => credentials.length > 0));
  const written = access.write(plan.steps);
  if (secured.length === 0 && (isExternal !== undefined || leaveOut.length > 0)) {
    const wanted = operations.filter((each) => findProblem(each) === undefined && access.isSecured(each));
    checkLoginReached(
      leftOut,
      new Set(wanted.map(({ name }) => oneLine(name))),
      written.sendsCredentials ? plan.steps.length : 0,
    );
  }
  if (plan.steps.length === 0)
    throw new UsageError(
      `the document has no operation${leftOut.length === 0 ? 's. Name an OpenAPI document that lists some under "paths"' : ` that a flow can call:${listReasons(leftOut)}`}`,
    );
  if (leaveOut.length === 0) given.checkAllUsed();
  const alternatives = written.login?.alternatives ?? [];
  const isLarge = plan.steps.length > MAX_SINGLE_FLOW;
  const flows = isLarge && options.maySplit === true ? splitSteps(plan.steps) : [{ name: 'flow', steps: plan.steps }];
  const write = (some: readonly NamedFlow[]): FlowCode =>
    writeFlow(some, (operation) => serverOf(operation).basePath, isTypeScript, written);
  const replan: OpenApiFlow['replan'] = (more) => createOpenApiFlow(document, source, { ...options, ...more }, fileWarnings);
  return {
    ...write(flows),
    flows: flows.map(({ steps }) => steps.map(({ operation }) => operation.name)),
    planned: describePlanned(plan, schemas),
    ...(isLarge && { narrow: (names: readonly string[]) => write(narrowFlows(flows, new Set(names))) }),
    origin: server.origin,
    basePath,
    operations: listNames(plan.steps),
    needsConfinement: options.writes !== true && plan.steps.some(({ operation }) => !SAFE_METHODS.has(operation.method)),
    secured,
    loginAdvice: alternatives.length === 0 ? '' : `. You can also ${alternatives.join(', or ')}`,
    leftOut,
    warnings: [...fileWarnings, ...listWarnings(plan)],
    without: (more) => replan({ leaveOut: [...leaveOut, ...more] }),
    withBroken: () => replan({ leaveOut: leaveOut.filter(({ serverError }) => serverError === undefined) }),
    replan,
  };
}

/**
 * Checks a flow that has none of the operations that the document declares as secured. Many declare none, so 401 counts too.
 * @param accepted the number of requests that succeed with credentials
 * @throws UsageError if only public operations are left, because their success says nothing about the application
 */
function checkLoginReached(leftOut: readonly LeftOutOperation[], secured: ReadonlySet<string>, accepted: number): void {
  const locked = leftOut.filter(({ operation, reason }) => secured.has(operation) || /HTTP[ _]401/.test(reason));
  if (locked.length === 0 || (secured.size === 0 && locked.length < accepted)) return;
  const failedFirst = locked.toSorted((a, b) => Number(b.reason.includes('HTTP')) - Number(a.reason.includes('HTTP')));
  throw new UsageError(
    `no operation that needs a login can be tested:${listReasons(failedFirst)}\nAfter 401 or 403, check API_USER, API_PASSWORD, --login and the account's rights. To test only public operations, select them with --include`,
  );
}

function describePlanned({ steps }: FlowPlan, schemas: Schemas): Map<string, PlannedRequest> {
  return new Map(
    [...Map.groupBy(steps, ({ operation }) => operation)].map(([operation, same]) => {
      const needs = same.flatMap((step) => [...step.needs]);
      return [
        operation.name,
        {
          needs: listNames(needs),
          values: JSON.stringify([same[0]?.query, same[0]?.body]),
          readsNewObject: isRead(operation) && needs.some(({ isCreator }) => isCreator),
          mustExist: () => same.every((step) => mustExist(step, steps, schemas)),
        },
      ];
    }),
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
    ...(kept === '' ? [] : [`the load does not delete what it creates with ${kept}`]),
    ...(listNames(steps).length > MAX_OPERATIONS
      ? [`only ${MAX_OPERATIONS} requests of a load are listed separately in the report; select some with --include`]
      : []),
  ];
}

/** JavaScript also ends a comment at U+2028 and U+2029. */
function oneLine(text: string): string {
  return fit(plain(text).replaceAll(/[\u2028\u2029]/g, ' '), 200);
}
