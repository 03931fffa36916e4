import { describe, expect, test } from 'vitest';
import type { ScenarioResult } from '../../../result/schema.ts';
import { tracedRun } from '../../../observe/traces/testing/traced-run.ts';
import { reasonsOf } from './reasons.ts';
import { operationFacts } from '../sections/faults.ts';

const of = (change: (scenario: ScenarioResult) => void = () => {}) => {
  const { scenario } = tracedRun();
  change(scenario);
  return reasonsOf(scenario);
};

describe('in a few sentences', () => {
  test('the fault and its effect, what failed, and where the time of the slowest requests went', () => {
    const [fault, failures, slowness, ...more] = of();
    expect(more).toEqual([]);
    expect(fault).toBe('crash of leader (n2) at 10.0s, for 5.0s: no request succeeded for 655ms, new leader after 412ms');
    expect(failures).toBe('55 operations (2.22%) failed during the fault; the most frequent error was unavailable: nobody leads');
    expect(slowness).toMatch(
      /^p99 was ≥559ms during the fault \(9\.86ms before\): \d\d% of that time was spent waiting for the leader's disk/,
    );
  });

  test('short gaps that add up are not called one outage', () => {
    const [fault] = of(({ faults: [first] }) => Object.assign(first ?? {}, { unavailableMs: 2_800, longestOutageMs: undefined }));
    expect(fault).toContain('no request succeeded for 2.8s in all');
  });

  test.for([
    [2_800, /no request succeeded for 2.8s, new/],
    [900, /no request succeeded for 900ms at a time \(2.8s in all\)/],
  ] as const)('the longest outage, %i ms, comes before the sum', ([longestOutageMs, expected]) => {
    const [fault] = of(({ faults: [first] }) => Object.assign(first ?? {}, { unavailableMs: 2_800, longestOutageMs }));
    expect(fault).toMatch(expected);
  });

  test('the fault that cost most stands for all', () => {
    const [fault] = of(({ faults: [first], faults }) => {
      faults.push({
        ...(first as (typeof faults)[number]),
        kind: 'pause',
        nodes: ['n1'],
        startMs: 20_000,
        endMs: 21_000,
        unavailableMs: 900,
        longestOutageMs: 900,
      });
    });
    expect(fault).toMatch(/^the worst of 2 faults, pause of leader \(n1\) at 20\.0s, for 1\.0s: no request succeeded for 900ms/);
  });

  test('a system that stopped serving, but not a load that only waits for its last requests', () => {
    const endingWith = (started: number) =>
      of(({ timeline }) =>
        timeline.filter(({ atMs }) => atMs >= 6_000).forEach((each) => Object.assign(each, { started, ok: 0 })),
      );
    expect(endingWith(200)).toContain('no operation succeeded from 6.0s to the end of the run');
    expect(endingWith(0)).toEqual(of());
  });

  test('a fault that nobody noticed', () => {
    const [fault] = of(({ faults: [first] }) =>
      Object.assign(first as object, { unavailableMs: 0, electionMs: undefined, errors: 0 }),
    );
    expect(fault).toBe('crash of leader (n2) at 10.0s, for 5.0s: requests kept succeeding');
  });

  test.each([
    [0, 0, 'no request was due'],
    [3, 3, 'no request succeeded'],
  ])('a fault without an outage, with %i requests of which %i failed', (operations, errors, words) => {
    const figures = { unavailableMs: 0, electionMs: undefined, operations, errors, windowEndMs: 18_000 };
    const [fault] = of(({ faults: [first] }) => Object.assign(first as object, figures));
    expect(fault).toBe(`crash of leader (n2) at 10.0s, for 5.0s: ${words}`);
    expect(operationFacts({ operations, errors, windowEndMs: 18_000, unavailableMs: 0 }).join()).not.toContain('never longer');
  });

  test('without a p99 the slowest requests stand for it, and of several loads the slowest one', () => {
    const [, , slowness] = of((scenario) => {
      const paths = scenario.traces?.criticalPaths ?? [];
      scenario.traces = {
        ...(scenario.traces as object),
        criticalPaths: paths.filter(({ bucket }) => bucket !== 'p99'),
      } as never;
      scenario.headline = scenario.headline?.flatMap((entry) => [entry, { ...entry, load: 'registers' }]) ?? [];
    });
    expect(slowness).toMatch(/^the slowest requests of the load 'registers' took about \d+ms during the fault: \d\d% /);
  });

  test('time that has no name is not explained away', () => {
    const [, , slowness] = of(({ traces }) => {
      for (const path of traces?.criticalPaths ?? []) path.shares = [{ part: 'other', share: 1 }];
    });
    expect(slowness).toMatch(/: cause unknown, because the system sends no spans$/);
  });

  test('nothing where there is nothing to say', () => {
    const quiet = of((scenario) => {
      scenario.faults = [];
      scenario.headline = scenario.headline?.map((entry) => ({ ...entry, failed: 0 })) ?? [];
      delete scenario.traces;
    });
    expect(quiet).toEqual([]);
  });
});
