// Makes the ids that accepted.json and thresholds.json list, and translates those of version 0.1.

import { type BenchmarkIds, splitMetricId } from '../../benchmarks/micro/former-ids.ts';
import type { Acceptance } from '../../result/documents/gate.ts';
import { matchesThreshold, type Threshold } from './thresholds.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import type { GatedRoute } from '../../result/parts/routes.ts';
import type { PlannedQuestion } from '../../result/parts/questions.ts';
import { printRouteId } from '../../result/routes/gate-names.ts';

export interface GatedIds extends BenchmarkIds {
  /** Whether the benchmark's id in version 0.1 could also refer to another benchmark. */
  readonly isAmbiguous?: boolean | undefined;
}

export interface GateLists {
  readonly acceptances: readonly Acceptance[];
  readonly thresholds: readonly Threshold[];
  /** The ids of version 0.1 by which a threshold was applied. */
  readonly translated?: readonly string[];
}

/** Joins the parts of an id. Secrets are hidden at once, because users list the id that a report has shown them. */
export function makeId(...parts: readonly string[]): string {
  return hideSecrets(parts.join(' '));
}

/** Returns the question about a route, with the route's record. */
export function askRoute(
  scenario: string,
  { load, name, formerName }: Omit<GatedRoute, 'scenario'>,
): PlannedQuestion & { readonly route: GatedRoute } {
  const route = {
    scenario: makeId(scenario),
    load: makeId(load),
    name: makeId(name),
    ...(formerName !== undefined && { formerName: makeId(formerName) }),
  };
  return { topic: 'route', name: makeId(printRouteId({ scenario, load, name })), route };
}

/**
 * Returns lists that name benchmarks by today's ids. An ambiguous former id is not applied.
 * @param onNote receives a sentence for each former id that the lists use, with what to write instead
 */
export function withListedIds(lists: GateLists, benchmarks: readonly GatedIds[], onNote: (note: string) => void): GateLists {
  const changed = benchmarks.flatMap(({ id, formerId, isAmbiguous }) =>
    formerId === undefined ? [] : [{ id, formerId, isAmbiguous }],
  );
  const applies = (file: string, listed: string, current: string, isAmbiguous = false): boolean => {
    onNote(
      isAmbiguous
        ? `${file}: ${listed} is not applied to ${current}, because that id of version 0.1 is ambiguous. To apply it, write ${current}.`
        : `${file}: ${listed} is applied to ${current} by its id in version 0.1. Write ${current} instead.`,
    );
    return !isAmbiguous;
  };
  const acceptances = lists.acceptances.map((entry): Acceptance => {
    const [listed, suffix] = splitMetricId(entry.benchmark);
    const found = changed.find(({ formerId }) => formerId === listed);
    if (found === undefined) return entry;
    const benchmark = `${found.id}${suffix}`;
    return applies('accepted.json', entry.benchmark, benchmark, found.isAmbiguous) ? { ...entry, benchmark } : entry;
  });
  // The first matching threshold wins, so entries whose id was translated from version 0.1 go before all others.
  const added = changed.flatMap(({ id, formerId, isAmbiguous }): Threshold[] => {
    const first = lists.thresholds.find((each) => matchesThreshold(id, each) || matchesThreshold(formerId, each));
    if (first === undefined || matchesThreshold(id, first)) return [];
    return applies('thresholds.json', first.benchmark, id, isAmbiguous) ? [{ ...first, benchmark: id }] : [];
  });
  const translated = changed.filter(({ id }) => added.some(({ benchmark }) => benchmark === id)).map(({ formerId }) => formerId);
  return { acceptances, thresholds: [...added, ...lists.thresholds], ...(translated.length > 0 && { translated }) };
}
