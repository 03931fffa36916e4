import { describe, expect, test } from 'vitest';
import { renderComparisonMarkdown } from '../../report/formats/comparison-markdown.ts';
import { renderComparisonPage } from '../../report/page/comparison-page.ts';
import { renderComparison } from '../../report/text/comparison/comparison-text.ts';
import type { Run } from '../../result/schema.ts';
import { compareLoadTrees } from '../figures/profile-difference.ts';
import { asJson } from '../testing/documents.ts';
import { makeProfile, makeProfiledRun } from '../testing/profiled-runs.ts';
import { compareRuns } from './compare.ts';

type Times = Readonly<Record<string, number>>;

const BASE: Times = { render: 4_000, sort: 1_700 };
const HEAD: Times = { ...BASE, 'discount pricing.js:41': 4_300 };

const runOf = (times: Times, folder?: string): Run => makeProfiledRun([makeProfile(times, folder)]);
const listGrown = (base: Run, head: Run) => asJson(compareRuns(base, head)).profiles?.flatMap(({ grown }) => grown);
const nameGrown = (base: Run, head: Run) => listGrown(base, head)?.map(({ code }) => `${code.name}:${code.line}`);
const showOnScreen = (base: Run, ...heads: Run[]): string => {
  const comparisons = heads.map((head) => compareRuns(base, head));
  return renderComparison(heads.length > 1 ? comparisons : comparisons[0], { colour: false, width: 80 }).replaceAll(/\s+/g, ' ');
};

test('a new function with 43 % of the CPU time is named in every format, and fails nothing', () => {
  const runs = [runOf(BASE), runOf(HEAD)] as const;
  const comparison = compareRuns(...runs);
  expect(listGrown(...runs)).toEqual([
    { code: { name: 'discount', file: 'src/pricing.js', line: 41 }, base: { share: 0, ms: 0 }, head: { share: 0.43, ms: 4.3 } },
  ]);
  expect(showOnScreen(...runs)).toContain(
    '`discount` (`src/pricing.js:41`) in `api` grew from 0% to 43.0% of the CPU time (0 → 4.30ms a request)',
  );
  expect(renderComparisonMarkdown(comparison)).toMatch(/<code>discount<\/code>.* to 43.0% of the CPU time/);
  expect(renderComparisonPage([comparison], runs)).toMatch(/<code>discount<\/code><br>[^]* data-flames="[^"]*discount/);
  expect(comparison.exit).toEqual(compareRuns(runs[0], runs[0]).exit);
});

test('with several results, the sentence names the one in which the function grew', () => {
  expect(showOnScreen(runOf(BASE), runOf(BASE), runOf(HEAD))).toMatch(/head 1: no function .* head 2: `discount`/);
});

test.for<[string, Times, Times, string[]]>([
  ['the same code', BASE, { render: 3_700, sort: 2_200 }, []],
  ['a machine that is three times slower', BASE, { render: 12_000, sort: 5_100 }, []],
  ['another function that got faster', BASE, { render: 100, sort: 1_700 }, []],
  ['a function that went, on a slower machine', { ...BASE, discount: 12_000 }, { render: 8_000, sort: 3_400 }, []],
  ['a new function, on a faster machine', BASE, { render: 2_000, sort: 850, discount: 2_150 }, ['discount:7']],
  ['too few samples', { render: 40, sort: 17 }, { render: 40, sort: 17, discount: 43 }, []],
  ['a function that moved to another line', BASE, { 'render shop.js:90': 4_000, 'sort shop.js:99': 1_700 }, []],
  ['a function that had most of the time already', BASE, { ...BASE, render: 12_000 }, ['render:7']],
  ['one function, on a slower machine', BASE, { render: 10_000, sort: 15_000 }, ['sort:7']],
  ['two functions', BASE, { render: 4_000, sort: 5_000, 'tax shop.js:9': 4_000 }, ['tax:9', 'sort:7']],
  [
    'a new anonymous function beside a hotter one',
    { '(anonymous) shop.js:3': 3_000, sort: 3_000 },
    { '(anonymous) shop.js:4': 3_000, '(anonymous) shop.js:20': 2_400, '(anonymous) shop.js:30': 100, sort: 2_500 },
    ['(anonymous):20'],
  ],
  [
    'one of two functions with the same name and file name',
    { 'get a/views.py:1': 6_000, 'get b/views.py:2': 500 },
    { 'get a/views.py:1': 6_000, 'get b/views.py:2': 3_000 },
    ['get:2'],
  ],
])('%s', ([, base, head, names]) => {
  expect(nameGrown(runOf(base), runOf(head))).toEqual(names);
});

test('a function in another checkout is the same function, also in the flame graph', () => {
  const [base, head] = [runOf(BASE, '/ci/1/src'), runOf(HEAD, '/home/ann/src')];
  expect(nameGrown(base, head)).toEqual(['discount:41']);
  const { functions, stacks } = compareLoadTrees(base.scenarios[0], head.scenarios[0], 'api');
  expect(stacks.map(([, called, ms, baseMs]) => [functions[called].name, baseMs, ms])).toEqual([
    ['handle', 5.7, 10],
    ['discount', 0, 4.3],
    ['render', 4, 4],
    ['sort', 1.7, 1.7],
  ]);
});

test('replicas are added up, and times are for one request after the warm-up', () => {
  const requests = [{ ...runOf(BASE).scenarios[0].requests[0], count: 2_500, inWarmUp: 500 }];
  const head = makeProfiledRun([makeProfile(HEAD, 'src', 'api-1'), makeProfile(HEAD, 'src', 'api-2')], { requests });
  expect(listGrown(runOf(BASE), head)).toMatchObject([{ head: { share: 0.43, ms: 4.3 } }]);
  expect(compareLoadTrees(runOf(BASE).scenarios[0], head.scenarios[0], 'api').stacks[0]).toEqual([-1, 0, 10, 5.7]);
});

test("a function that BASE's list has no room for is not called new", () => {
  const others = Object.fromEntries(Array.from({ length: 10 }, (_, at) => [`step${at}`, 1_000]));
  const base = runOf({ ...others, discount: 900 });
  expect(listGrown(base, runOf({ ...others, discount: 1_400 }))).toEqual([]);
  expect(showOnScreen(base, runOf({ ...others, discount: 10_000 }))).toContain('grew from at most 9.17% to 50.0%');
});

test('beside an early result without own functions, the innermost functions are compared', () => {
  const profile = makeProfile(BASE);
  const charged = makeProfiledRun([{ ...profile, ownFunctions: [{ name: 'handle', file: 'src/shop.js', share: 1 }] }]);
  expect(listGrown(makeProfiledRun([{ ...profile, ownFunctions: undefined }]), charged)).toEqual([]);
});

test('the report says what it could not compare, and that nothing grew', () => {
  const plain = makeProfiledRun(undefined);
  expect(showOnScreen(plain, runOf(HEAD))).toMatch(
    /only HEAD has a profile of `api` under load: .* record BASE with --cpu-profile/,
  );
  expect(showOnScreen(runOf(HEAD), plain)).toMatch(/only BASE has a profile of `api` under load: .* record HEAD with/);
  expect(showOnScreen(runOf(HEAD), runOf(HEAD))).toContain('no function of `api` has a clearly larger share of the CPU time');
  expect(compareRuns(plain, plain).profiles).toBeUndefined();
});

test('loads that were set up with another mix of requests are not compared, but another rate is', () => {
  const withRates = (times: Times, cart: number, list: number): Run => {
    const [all] = runOf(times).scenarios[0].requests;
    const rows = Object.entries({ cart, list }).map(([load, count]) => ({ ...all, load, name: 'GET', count }));
    const configuration = { loads: { cart: { rate: cart }, list: { rate: list } } };
    return makeProfiledRun([makeProfile(times)], { requests: [all, ...rows], configuration });
  };
  expect(showOnScreen(withRates(BASE, 9, 1), withRates(HEAD, 1, 9))).toContain('the loads have another mix of requests');
  expect(nameGrown(withRates(BASE, 9, 1), withRates(HEAD, 90, 10))).toEqual(['discount:41']);
});

test("a function's name stays text", () => {
  const runs = [runOf(BASE), runOf({ ...BASE, '<img>|\u001B[2J': 9_000 })] as const;
  const comparison = compareRuns(...runs);
  for (const text of [renderComparisonPage([comparison], runs), renderComparisonMarkdown(comparison)]) {
    expect(text).toMatch(/&(lt|#60);img/);
    expect(text).not.toContain('<img>');
  }
  expect(showOnScreen(...runs)).not.toContain('\u001B');
});

describe('the profiles of a survey', () => {
  /** @param times milliseconds for one request. Without them, the route computes too little to have a list */
  function surveyOf(cpuMs: number, times?: Times, more: Partial<Run['scenarios'][number]> = {}): Run {
    const functions = Object.entries(times ?? {}).map(([name, ms]) => ({
      name,
      file: 'src/shop.js',
      line: 7,
      share: ms / cpuMs,
    }));
    const computing = times && [{ service: 'api', cpuMs, minCpuMs: cpuMs, functions }];
    const figures = {
      timeMs: { min: cpuMs, median: cpuMs, max: cpuMs },
      cpuMs: { api: cpuMs },
      repeats: 0,
      links: [],
      computing,
    };
    const routes = [{ load: 'shop', name: 'GET /products', sent: 3, failed: 0, figures }];
    return makeProfiledRun(more.profiles, { survey: { durationMs: 1, rounds: 3, routes, profiled: ['api'] } });
  }

  test('name the function with its route', () => {
    expect(showOnScreen(surveyOf(57, { render: 57 }), surveyOf(100, { render: 57, discount: 43 }))).toContain(
      '`discount` (`src/shop.js:7`) in `api` grew from at most 5.00% to 43.0% of the CPU time for `GET /products`',
    );
  });

  test('name the function of a route that hardly computed before', () => {
    expect(showOnScreen(surveyOf(1), surveyOf(50, { discount: 45 }))).toContain(
      'has 90.0% of the CPU time for `GET /products` (at most 1.00ms → 45.0ms a request)',
    );
  });

  test('name nothing unless the CPU clock confirms it, or for a slower machine', () => {
    expect(listGrown(surveyOf(100, { render: 95 }), surveyOf(110, { render: 50, inlined: 55 }))).toBeUndefined();
    expect(listGrown(surveyOf(100, { render: 60, sort: 40 }), surveyOf(200, { render: 120, sort: 80 }))).toBeUndefined();
  });

  test('add the route to the sentence of the load', () => {
    const base = surveyOf(57, { render: 57 }, { profiles: [makeProfile(BASE)] });
    const head = surveyOf(100, { render: 57, discount: 43 }, { profiles: [makeProfile({ ...BASE, discount: 4_300 })] });
    expect(showOnScreen(base, head).match(/`discount`.*?products`/g)).toEqual([
      expect.stringMatching(/0% to 43.0%.*; it grew in/),
    ]);
  });

  test('that only one result has are mentioned', () => {
    const base = surveyOf(1);
    delete base.scenarios[0].survey.profiled;
    expect(showOnScreen(base, surveyOf(50, { discount: 45 }))).toContain('only the survey of HEAD has profiles of `api`');
  });
});
