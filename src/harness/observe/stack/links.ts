// Builds links to runs in the dashboard stack (Grafana or Prometheus).

import { addressOf, type Answering, type Stack } from './stack.ts';

/** Extra time that a dashboard shows before and after the run, in milliseconds. */
const MARGIN_MS = 5_000;

export type Link = readonly [what: string, url: string];

/**
 * Returns a link to the latest runs. It has only short query values, because long values are hidden as possible secrets when the
 * link is printed to standard error.
 */
export function liveLink(stack: Stack, { grafana }: Answering): Link {
  return grafana
    ? ['dashboard', `${addressOf(stack, 'grafana')}/d/windtunnel-home?from=now-5m&to=now`]
    : ['metrics', addressOf(stack, 'prometheus')];
}

/**
 * Returns links to a run's dashboards, or to its throughput in Prometheus if Grafana does not respond.
 * @param times milliseconds since the Unix epoch
 */
export function runLinks(
  stack: Stack,
  { grafana }: Answering,
  run: string,
  times: { readonly fromMs: number; readonly toMs: number },
): Link[] {
  const link = (program: 'grafana' | 'prometheus', path: string, query: Record<string, string>): string =>
    `${addressOf(stack, program)}${path}?${new URLSearchParams(query).toString()}`;
  if (!grafana) {
    const expr = `sum by (scenario, outcome) (rate(distributed_load_operations_total{run=${JSON.stringify(run)}}[5s]))`;
    return [['metrics', link('prometheus', '/graph', { 'g0.expr': expr, 'g0.tab': '0' })]];
  }
  const range = { from: String(Math.floor(times.fromMs - MARGIN_MS)), to: String(Math.ceil(times.toMs + MARGIN_MS)) };
  return [
    ['dashboard', link('grafana', '/d/windtunnel-home', { 'var-run': run, ...range })],
    ['dashboard that compares runs', link('grafana', '/d/windtunnel-compare', { 'var-head': run, ...range })],
  ];
}
