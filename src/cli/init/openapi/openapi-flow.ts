// Turns an OpenAPI document into the source of a flow, which any scenario can hold.

import { MAX_OPERATIONS } from '../../../harness/load/statistics/name-limit.ts';
import { fit, plain } from '../../../runtime/plain-text.ts';
import { UsageError } from '../../command.ts';
import type { OpenApiChoices } from '../../options/openapi-options.ts';
import { asList, type JsonObject, parseDocumentUrl, readDocument } from './document.ts';
import { type FlowCode, writeFlow } from './flow-source.ts';
import type { ApiOperation, LeftOutOperation } from './operations.ts';
import { planFlow } from './plan.ts';
import { chooseServer } from './servers.ts';

const MAX_LISTED = 5;

export interface OpenApiFlowOptions extends OpenApiChoices {
  /** Whether the source has type annotations. Without them it is JavaScript. */
  readonly isTypeScript: boolean;
  /** Whether the run did not start the system. The flow then only reads, unless `writes` is set. */
  readonly isExternal?: boolean;
  /** Names of the headers that the user sends with every request. The flow asks for no credential that is among them. */
  readonly headerNames?: readonly string[];
  /** Operations that are known to fail. */
  readonly leaveOut?: readonly LeftOutOperation[];
}

export interface OpenApiFlow extends FlowCode {
  /** The origin of the document's server, if it is known. The requests' paths already begin with that server's base path. */
  readonly origin: string | undefined;
  /** The names of the requests, such as 'GET /notes/{id}', in their order. */
  readonly operations: readonly string[];
  /** The names of those requests that need credentials. */
  readonly secured: readonly string[];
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
  return createOpenApiFlow(await readDocument(place), parseDocumentUrl(place), options);
}

/** @param source the URL that the document came from */
export function createOpenApiFlow(
  document: JsonObject,
  source: URL | undefined,
  { isTypeScript }: OpenApiFlowOptions,
): OpenApiFlow {
  const server = chooseServer(document, source);
  const serverOf = ({ definition }: ApiOperation) =>
    asList(definition['servers']).length > 0 ? chooseServer(definition, source) : server;
  const plan = planFlow(document, (operation) => {
    const { origin = server.origin } = serverOf(operation);
    return origin === server.origin || server.origin === undefined ? undefined : `it belongs to another server, ${origin}`;
  });
  const leftOut = plan.leftOut.map(({ operation, reason }) => ({ operation: oneLine(operation), reason: oneLine(reason) }));
  if (plan.steps.length === 0) {
    const reasons = leftOut.slice(0, MAX_LISTED).map(({ operation, reason }) => `\n  ${operation}: ${reason}`);
    throw new UsageError(
      `the document has no operation${leftOut.length === 0 ? 's' : ` that a flow can call:${reasons.join('')}`}`,
    );
  }
  const operations = [...new Set(plan.steps.map(({ operation }) => operation.name))];
  const kept =
    plan.neverDeleted.slice(0, MAX_LISTED).map(oneLine).join(', ') + (plan.neverDeleted.length > MAX_LISTED ? ' and others' : '');
  return {
    ...writeFlow(plan.steps, (operation) => serverOf(operation).basePath, isTypeScript),
    origin: server.origin,
    operations,
    secured: plan.steps.filter(({ credentials }) => credentials.length > 0).map(({ operation }) => operation.name),
    leftOut,
    warnings: [
      ...(kept === '' ? [] : [`the flow does not delete what it creates with ${kept}`]),
      ...(operations.length > MAX_OPERATIONS
        ? [`only ${MAX_OPERATIONS} requests of a load get a row of their own; remove those that you do not need`]
        : []),
    ],
  };
}

/** JavaScript also ends a comment at U+2028 and U+2029. */
function oneLine(text: string): string {
  return fit(plain(text).replaceAll(/[\u2028\u2029]/g, ' '), 200);
}
