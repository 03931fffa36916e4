// Collects all queries of a dashboard, from panels and annotations.

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { panelsOf } from '../dashboard.ts';

export interface PlacedQuery {
  /** Place for messages, such as 'Overview / Requests (A)'. */
  readonly place: string;
  readonly expr: string;
}

interface Target {
  readonly refId?: string;
  readonly expr?: string;
}

export function panelQueries(dashboard: Dashboard): PlacedQuery[] {
  return panelsOf(dashboard).flatMap(({ title = '', targets = [] }) =>
    (targets as readonly Target[]).map(({ refId = '', expr = '' }) => ({
      place: `${dashboard.title} / ${title} (${refId})`,
      expr,
    })),
  );
}

export function annotationQueries(dashboard: Dashboard): PlacedQuery[] {
  return (dashboard.annotations?.list ?? []).map(({ name, expr = '' }) => ({
    place: `${dashboard.title} / annotation ${name}`,
    expr,
  }));
}
