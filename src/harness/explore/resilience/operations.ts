// Groups the calls of a run into operations, which are the columns of the matrix.

import { FLOW_NAME } from '../../report/text/figures/figure-row.ts';
import type { Call, Details } from '../../result/documents/details.ts';
import type { Tally } from '../../result/parts/subjects.ts';
import { CHECK_FAILED } from '../../result/evidence.ts';
import { isFlow, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { showOperation } from '../../result/shown-names.ts';
import { listFixedRoutes } from '../../result/routes/identify-route.ts';

export interface OperationId {
  /** The heading of its column, such as 'GET /orders'. */
  readonly name: string;
  readonly load: string;
  /** Name of the operation in the results of its load, such as 'GET'. */
  readonly operation: string;
  /** Whether it is a request inside a flow. */
  readonly isStep: boolean;
  /** Set if it is no request, but a check or the iteration of a flow. See `groupAssertions`. */
  readonly assertion?: 'check' | 'iteration';
}

export interface Operation extends OperationId {
  /** In the order in which they began. */
  readonly calls: readonly Call[];
}

type Loads = ValidScenario['loads'];

/** A flow is represented by its requests. A flow that makes none with Windtunnel's clients is one operation. */
export function groupCalls(calls: readonly Call[], loads: Loads): Operation[] {
  const byLoad = Map.groupBy(calls, ({ load }) => load);
  return Object.entries(loads).flatMap(([load, { workload }]) => {
    const own = (byLoad.get(load) ?? []).toSorted((a, b) => a.startMs - b.startMs);
    const hiddenKind = isFlow(workload) && own.some(({ kind }) => kind === 'step') ? 'operation' : 'step';
    const shown = own.filter(({ kind }) => kind !== hiddenKind);
    return [...Map.groupBy(shown, ({ operation }) => operation)].map(([operation, same]) => ({
      name: nameOperation(load, operation, loads),
      load,
      operation,
      isStep: same.some(({ kind }) => kind === 'step'),
      calls: same,
    }));
  });
}

/**
 * Returns what a flow says about its responses: each check, and the iterations that `groupCalls` leaves out. An iteration that
 * failed with the error of one of its requests is left out, because that request has a column.
 */
export function groupAssertions({ calls, checks = [] }: Pick<Details, 'calls' | 'checks'>, loads: Loads): Operation[] {
  return Object.entries(loads).flatMap(([load, { workload }]) => {
    const prefix = prefixOf(load, loads);
    const own = calls.filter((call) => call.load === load);
    const steps = own.filter(({ kind }) => kind === 'step');
    const failedSteps = Map.groupBy(failuresAmong(steps), ({ error }) => error);
    const isCausedByRequest = ({ error, startMs, endMs }: Call): boolean =>
      failedSteps.get(error)?.some((step) => step.endMs >= startMs && step.endMs <= endMs + 1) === true;
    const iterations =
      isFlow(workload) && steps.length > 0 ? own.filter((call) => call.kind === 'operation' && !isCausedByRequest(call)) : [];
    const samples = checks
      .filter((check) => check.load === load)
      .map(({ name, atMs, passed }): Call => {
        const times = { startMs: atMs, endMs: atMs, tookMs: 0 };
        return { load, operation: name, kind: 'step', ...times, ...(!passed && { error: CHECK_FAILED }) };
      });
    const group = (assertion: 'check' | 'iteration', some: readonly Call[], nameOf: (operation: string) => string): Operation[] =>
      [...Map.groupBy(some, ({ operation }) => operation)].map(([operation, same]) => ({
        name: `${prefix}${nameOf(operation)}`,
        load,
        operation,
        isStep: assertion === 'check',
        assertion,
        calls: same.toSorted((a, b) => a.startMs - b.startMs),
      }));
    return [
      ...group('check', samples, (name) => `check ${name}`),
      ...group('iteration', iterations, (name) => (name === FLOW_NAME ? 'the flow' : `flow ${name}`)),
    ];
  });
}

function prefixOf(load: string, loads: Loads): string {
  return Object.keys(loads).length === 1 ? '' : `${load}: `;
}

function nameOperation(load: string, operation: string, loads: Loads): string {
  const fixed = listFixedRoutes(loads);
  const own = fixed.find((route) => route.load === load);
  if (own === undefined) return prefixOf(load, loads) + showOperation(operation);
  const isShared = fixed.some((other) => other !== own && other.name === own.name);
  return isShared ? `${load}: ${own.name}` : own.name;
}

/** Returns the names by which a selector may mean an operation. */
export function listOperationNames({ name, load, operation }: OperationId): string[] {
  return [name, load, operation];
}

export function failuresAmong(calls: readonly Call[]): Call[] {
  return calls.filter(({ error }) => error !== undefined);
}

export function countCalls(calls: readonly Call[]): Tally {
  const failed = failuresAmong(calls).length;
  return { succeeded: calls.length - failed, failed, tried: calls.length };
}

/** Describes failures with their most frequent error, such as '18 of 20 requests failed (HTTP_503)'. */
export function describeFailures(calls: readonly Call[], { assertion }: Pick<OperationId, 'assertion'> = {}): string {
  const failures = failuresAmong(calls);
  const [usual] = [...Map.groupBy(failures, ({ error }) => error).values()].toSorted((a, b) => b.length - a.length);
  const { error, message } = usual?.[0] ?? {};
  const cause =
    error === undefined || assertion === 'check' ? '' : ` (${message === undefined ? error : `${error}: ${message}`})`;
  return `${failures.length} of ${calls.length} ${assertion ?? 'request'}s failed${cause}`;
}

export function mostlyFails({ calls }: { readonly calls: readonly Call[] }): boolean {
  const { failed, tried } = countCalls(calls);
  return failed > tried / 2;
}

/** Describes the failures of an operation in a healthy run, with the remedy for a redirect. */
export function describeHealthyFailures(operation: Operation): string {
  const isRedirected = !operation.isStep && operation.calls.some(({ error = '' }) => /^HTTP_30[12378]$/.test(error));
  const remedy = isRedirected
    ? '. That is a redirect: -L follows it, and --expect-status accepts it. In a scenario file, set the option `followRedirects` or `expectStatus`'
    : '';
  return describeFailures(operation.calls, operation) + remedy;
}

/** Returns a quantile of the calls' durations, or 0 without calls. @param share from 0 to 1 */
export function tookMs(calls: readonly Call[], share: number): number {
  const sorted = calls.map((call) => call.tookMs).toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0;
}
