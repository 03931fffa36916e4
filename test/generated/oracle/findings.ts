// Compares a run's findings with the time that the journal shows for each table and each call.

import type { ScenarioResult } from '../../../src/harness/result/schema.ts';
import { quantileOf } from '../../../src/runtime/intervals.ts';
import { sum } from '../../../src/runtime/sum.ts';
import type { Journal } from '../model/outcome.ts';
import { type Application, flattenSteps, listSteps, resolveName, type Step } from '../model/trial.ts';
import { type Mistake, namesTable } from './mistake.ts';

type Finding = NonNullable<ScenarioResult['diagnosis']>['findings'][number];

const SHARE_TOLERANCE = 0.2;
const CLEAR_LOOP = 20;
const CLEARLY_SLOW = { ms: 250, share: 0.7 };

export function checkFindings(application: Application, findings: readonly Finding[], journal: Journal): Mistake[] {
  return [
    ...findings.filter(({ kind }) => kind === 'n-plus-one').flatMap((each) => checkLoop(application, each, journal)),
    ...listUnnamedCauses(application, findings, journal),
  ];
}

/** Removing a loop saves at most the time of its queries. */
function checkLoop(application: Application, { headline, sentence }: Finding, { requests }: Journal): Mistake[] {
  const tables = listSteps(application).flatMap((step) =>
    step.kind === 'query' && namesTable(sentence, application, step.table) ? step.table : [],
  );
  if (tables.length === 0) return [];
  const repeats = application.routes.map(({ work }) =>
    sum(flattenSteps(work), (step) => (step.kind === 'query' && tables.includes(step.table) ? step.times : 0)),
  );
  if (Math.max(...repeats) < 2) return [{ category: 'wrong figure', check: 'a loop that no request has', detail: headline }];
  const claimed = Number(/([\d.]+)%/.exec(headline)?.[1] ?? 0) / 100;
  const shares = application.routes.map(({ key, work }) => {
    const ofRequests = requests
      .filter(({ route }) => route === key)
      .map(({ spentMs, ms }) => sum([...new Set(tables)], (table) => spentMs[table] ?? 0) / ms);
    // A finding may be about any kind of request that the route has. Among alike ones, a single stall must not count.
    return quantileOf(ofRequests, flattenSteps(work).some(({ when }) => when !== undefined) ? 1 : 0.75);
  });
  const saved = Math.max(...shares);
  const detail = `${headline}, but its queries take at most ${Math.round(100 * saved)}%`;
  return claimed <= saved + SHARE_TOLERANCE ? [] : [{ category: 'wrong figure', check: 'the share of a loop', detail }];
}

function listUnnamedCauses(application: Application, findings: readonly Finding[], { requests }: Journal): Mistake[] {
  const text = findings.flatMap(({ sentence, evidence }) => [sentence, ...evidence]).join('\n');
  const found = findings.map(({ headline }) => headline).join(' | ') || 'no finding';
  return application.routes.flatMap(({ key: route, work }) => {
    const served = requests.filter((each) => each.route === route);
    const isSlow = (key: string): boolean =>
      served.every(({ ms, spentMs }) => (spentMs[key] ?? 0) >= Math.max(CLEARLY_SLOW.ms, CLEARLY_SLOW.share * ms));
    const miss = (what: string, key: string): Mistake[] => [
      {
        category: 'wrong figure',
        check: `no finding names ${what}`,
        detail: `${resolveName(application, key)}: ${found}`,
        route,
      },
    ];
    const check = (step: Step): Mistake[] => {
      if (step.when !== undefined) return [];
      if (step.kind === 'query' && !namesTable(text, application, step.table)) {
        if (step.times >= CLEAR_LOOP) return miss('a long loop', step.table);
        if (isSlow(step.table)) return miss('a slow query', step.table);
      }
      if (step.kind !== 'call') return [];
      // Of two slow calls at the same time, it is enough to name one.
      const slow = step.endpoints.filter(({ key }) => isSlow(`/${resolveName(application, key)}`));
      const isOpaque = slow.every((each) => each.work.every(({ kind }) => kind === 'wait'));
      const isNamed = slow.some(({ key }) => text.includes(`/${resolveName(application, key)}`));
      return slow[0] !== undefined && isOpaque && !isNamed ? miss('a slow call', slow[0].key) : [];
    };
    return served.length === 0 ? [] : work.flatMap(check);
  });
}
