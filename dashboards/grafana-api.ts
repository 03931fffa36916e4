// Client for the HTTP APIs of Grafana and Jaeger that their own pages use.

import { listJaegerServices } from '../src/telemetry/jaeger-page.ts';
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { panelsOf } from './dashboard.ts';

export interface Point {
  /** Milliseconds since the Unix epoch. */
  readonly atMs: number;
  readonly value: number;
}

export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Thrown for a failed request or an unexpected answer. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
}

/** Data sources from docker-compose.yml. */
const PROMETHEUS = { type: 'prometheus', uid: 'windtunnel-prometheus' };
const JAEGER = { type: 'jaeger', uid: 'windtunnel-jaeger' };

/** Selects all values of every variable. Names with two underscores are Grafana's own. */
const EVERYTHING = { instance: '.*', scenario: '.*', run: '.*', __rate_interval: '$__rate_interval', __range: '$__range' };

interface Frame {
  readonly schema: { readonly fields: readonly { readonly name: string; readonly type?: string }[] };
  readonly data: { readonly values: readonly (readonly unknown[])[] };
}

export class Grafana {
  readonly #url: string;

  /** @param url address without a path */
  constructor(url: string) {
    this.#url = url;
  }

  /** Returns the values of a panel with one line, without NaN. @throws ApiError */
  async panel(uid: string, title: string, { fromMs, toMs }: TimeRange): Promise<Point[]> {
    const { dashboard } = await ask<{ dashboard: Dashboard }>(`${this.#url}/api/dashboards/uid/${uid}`);
    const [target] = panelsOf(dashboard).find((panel) => panel.title === title)?.targets ?? [];
    if (target === undefined) throw new ApiError(`the dashboard ${uid} has no panel '${title}'`);
    const { expr } = target as unknown as { readonly expr: string };
    const query = { ...target, expr: fillIn(expr, EVERYTHING), datasource: PROMETHEUS, intervalMs: 1_000, maxDataPoints: 10_000 };
    const frames = await this.#query(query, { from: String(fromMs), to: String(toMs) });
    if (frames.length > 1) throw new ApiError(`'${title}' shows ${frames.length} lines`);
    const [times = [], values = []] = frames[0]?.data.values ?? [];
    return times.flatMap((atMs, at) => {
      const value = values[at];
      return typeof value === 'number' ? [{ atMs: Number(atMs), value }] : [];
    });
  }

  /** Returns the services in a trace, as Grafana reads them from Jaeger. @throws ApiError */
  async servicesOfTrace(traceId: string): Promise<string[]> {
    const [frame] = await this.#query({ refId: 'A', datasource: JAEGER, query: traceId }, { from: 'now-1h', to: 'now' });
    const column = frame?.schema.fields.findIndex(({ name }) => name === 'serviceName') ?? -1;
    return [...new Set(frame?.data.values[column] as string[] | undefined)];
  }

  async #query(query: object, range: { readonly from: string; readonly to: string }): Promise<readonly Frame[]> {
    const { results } = await ask<{ results: Record<string, { error?: string; frames?: readonly Frame[] }> }>(
      `${this.#url}/api/ds/query`,
      { ...range, queries: [query] },
    );
    const [result] = Object.values(results);
    if (result?.frames === undefined || result.error !== undefined)
      throw new ApiError(`Grafana has no answer: ${result?.error ?? JSON.stringify(results)}`);
    return result.frames.filter(({ schema }) => schema.fields.length > 0);
  }
}

export interface FoundTrace {
  readonly traceId: string;
  readonly services: readonly string[];
}

/**
 * Returns the traces in a time range from services whose names begin with `serviceBegins`.
 * @param url Jaeger's address without a path
 * @throws ApiError
 */
export async function findTraces(url: string, serviceBegins: string, { fromMs, toMs }: TimeRange): Promise<FoundTrace[]> {
  const services = (await listJaegerServices((path) => ask(`${url}/api/${path}`))) ?? [];
  const found: FoundTrace[] = [];
  for (const service of services.filter((name) => name.startsWith(serviceBegins))) {
    const parameters = new URLSearchParams({ service, start: `${fromMs}000`, end: `${toMs}000`, limit: '50' });
    const { data } = await ask<{
      data: readonly { traceID: string; processes: Record<string, { serviceName: string }> }[] | null;
    }>(`${url}/api/traces?${parameters.toString()}`);
    for (const { traceID, processes } of data ?? [])
      found.push({ traceId: traceID, services: [...new Set(Object.values(processes).map(({ serviceName }) => serviceName))] });
  }
  return found;
}

async function ask<T>(url: string, body?: object): Promise<T> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(url, body && request).catch((error: unknown) => {
    throw new ApiError(`${url} does not answer`, { cause: error });
  });
  const text = await response.text();
  if (!response.ok) throw new ApiError(`${url} answers ${response.status}: ${text.slice(0, 500)}`);
  try {
    return JSON.parse(text) as T;
  } catch (error) {
    throw new ApiError(`${url} answers no JSON: ${text.slice(0, 200)}`, { cause: error });
  }
}

/** @param values variables by name, without '$' @throws Error if one is missing */
export function fillIn(query: string, values: Readonly<Record<string, string>>): string {
  return query.replaceAll(/\$\{?(\w+)\}?/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`no value for $${name} in ${query}`);
    return value;
  });
}
