import { describe, expect, test, vi } from 'vitest';
import { ScenarioError } from '../options/options.ts';
import { etcd, external, reference, type System } from './scenario.ts';
import { validateScenario, withOverrides } from './validate.ts';

const timed = { at: '2s', duration: '1s' };
const onNode = { ...timed, target: 'n1' };

function scenario(faults: readonly object[] = [], workload: object = { kind: 'set' }, more: object = {}) {
  return {
    name: 'aimed',
    description: 'For a test.',
    warmup: '1s',
    loads: { a: { executor: 'constant-vus', workload, vus: 1, duration: '20s' } },
    faults,
    ...more,
  };
}

function problemsOf(act: () => unknown): readonly string[] {
  try {
    act();
    return [];
  } catch (error) {
    if (error instanceof ScenarioError) return error.problems;
    throw error;
  }
}

/** Returns what is wrong when --target names another system for a valid scenario. */
function problems(named: System, faults?: readonly object[], workload?: object): readonly string[] {
  const system = reference({ containers: { netAdmin: true } });
  const right = validateScenario(scenario(faults, workload, { system }), 'aimed');
  return problemsOf(() => withOverrides(right, { system: named }));
}

const EXTERNAL = external({ endpoints: ['127.0.0.1:1'] });

describe('etcd', () => {
  test('has faults of processes and of the network', () => {
    const faults = [
      { kind: 'crash', ...onNode },
      { kind: 'pause', ...onNode, at: '4s' },
      { kind: 'restart', ...onNode, at: '6s' },
      { kind: 'partition', ...timed, shape: 'one-way' },
      { kind: 'latency', ...onNode, delay: '100ms' },
    ];
    expect(problems(etcd(), faults)).toEqual([]);
  });

  test.each([
    [{ kind: 'wipe' }, /^aimed: faults\[0\] \(wipe\) is not available with etcd: .*removed and replaced/],
    [{ kind: 'clock-skew', offset: '1s' }, /\(clock-skew\).* needs a Windtunnel node/],
    [{ kind: 'slow-disk', delay: '1s' }, /\(slow-disk\).* needs a Windtunnel node/],
    [{ kind: 'full-disk' }, /\(full-disk\).* needs a Windtunnel node/],
  ])('refuses %j with a reason', (fault, message) => {
    const [problem, ...more] = problems(etcd(), [{ ...onNode, ...fault }]);
    expect(problem).toMatch(message);
    expect(more).toEqual([]);
  });

  test.each([etcd(), { ...EXTERNAL, protocol: 'etcd' }])('has no SQL: %j', (system) => {
    expect(problems(system, [], { kind: 'sql', statements: [{ sql: 'select 1' }] })).toEqual([
      expect.stringMatching(/^aimed: loads\.a\.workload of the kind 'sql' needs the reference cluster/),
    ]);
  });
});

describe('compose', () => {
  test('has faults of containers that were there before', () => {
    const faults = [
      { kind: 'crash', ...onNode },
      { kind: 'pause', ...onNode, at: '4s' },
      { kind: 'restart', ...onNode, at: '6s' },
    ];
    expect(problems(reference({ compose: true }), faults)).toEqual([]);
  });

  test.each([
    [
      { kind: 'wipe' },
      /\(wipe\) is not available with compose: .*launches \(--target process or docker\), so that the run can control it/,
    ],
    [{ kind: 'clock-skew', offset: '1s' }, /\(clock-skew\).* the run can control it/],
    [{ kind: 'slow-disk', delay: '1s' }, /\(slow-disk\).* the run can control it/],
    [{ kind: 'full-disk' }, /\(full-disk\).* the run can control it/],
    [{ kind: 'latency', delay: '100ms' }, /\(latency\) is not available with compose: .*links .*launches/],
    [{ kind: 'partition', shape: 'halves' }, /\(partition\).* needs links/],
    [{ kind: 'disconnect' }, /\(disconnect\) needs nodes in containers \(--target docker\), not compose/],
  ])('refuses %j with a reason', (fault, message) => {
    const { target: _, ...untargeted } = onNode;
    const [problem, ...more] = problems(reference({ compose: true }), [
      { ...(fault.kind === 'partition' ? untargeted : onNode), ...fault },
    ]);
    expect(problem).toMatch(message);
    expect(more).toEqual([]);
  });
});

describe('an external target', () => {
  test('refuses every fault by its name', () => {
    const faults = [
      { kind: 'crash', ...onNode },
      { kind: 'partition', ...timed, shape: 'halves' },
    ];
    expect(problems(EXTERNAL, faults)).toEqual([
      expect.stringContaining('faults[0] (crash) needs a system that the run starts, or one whose processes'),
      expect.stringContaining('faults[1] (partition) needs a system that the run starts'),
    ]);
  });

  test('must be somewhere, and serve gRPC where the workload needs it', () => {
    expect(problems(external())).toEqual([
      expect.stringMatching(/loads\.a\.workload\.client is missing: .* with add\(value\), readAll\(\); .*--endpoint host:port/),
    ]);
    expect(problems(external({ httpEndpoints: ['127.0.0.1:2'] }))).toHaveLength(1);
    const http = { kind: 'http', url: '/healthz' };
    expect(problems(external({ httpEndpoints: ['127.0.0.1:2'] }), [], http)).toEqual([]);
    expect(problems(external(), [], http)).toEqual([
      expect.stringContaining("must be a whole URL, not the path '/healthz', or the system must have HTTP servers"),
    ]);
    expect(problems(external(), [], { kind: 'http', url: 'http://127.0.0.1:2/healthz' })).toEqual([]);
  });
});

test("the addresses of services do not say that they speak the protocol of Windtunnel's nodes", () => {
  const services = { kv: ['127.0.0.1:1'] };
  expect(problems(external({ services }))).toEqual([expect.stringContaining('workload.client is missing')]);
  expect(problems(external({ services, protocol: 'windtunnel' }))).toEqual([]);
  expect(problems(external({ services, protocol: 'etcd', metrics: { db: '/metrics' } }))).toEqual([
    expect.stringContaining('metrics.db: is not among the services'),
  ]);
});

test('processes can be paused outside Linux too', () => {
  using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  const pause = { kind: 'pause', target: 'n1', at: '3s', duration: '1s' };
  expect(problems(reference(), [pause])).toEqual([]);
});

describe('the command line names another system', () => {
  const own = (faults: readonly object[] = [], more?: object) => validateScenario(scenario(faults, undefined, more), 'aimed');
  const aimedAt = (system: System, faults?: readonly object[]) => withOverrides(own(faults), { system }).system;

  test('with its defaults', () => {
    const ours = { kind: 'reference', nodes: 3, reads: 'any', links: true };
    expect(own().system).toEqual(ours);
    expect(withOverrides(own(), {}).system).toEqual(ours);
    expect(aimedAt(etcd())).toEqual({ kind: 'etcd', nodes: 3, links: true, binary: 'etcd' });
    expect(aimedAt(reference({ compose: 'p' }))).toEqual({ ...ours, compose: 'p' });
    expect(aimedAt(external({ endpoints: ['a:1'] }))).toMatchObject({
      kind: 'external',
      endpoints: ['a:1'],
      httpEndpoints: [],
      protocol: 'windtunnel',
      services: {},
      members: [],
    });
  });

  test('with as many nodes as the scenario has', () => {
    const five = own([], { system: reference({ nodes: 5, reads: 'leader' }) });
    expect(withOverrides(five, { system: etcd() }).system).toMatchObject({ kind: 'etcd', nodes: 5 });
    expect(withOverrides(five, { system: etcd(), nodes: 7, links: false }).system).toMatchObject({ nodes: 7, links: false });
    expect(withOverrides(five, { system: reference({ containers: {} }) }).system).toMatchObject({ nodes: 5, reads: 'leader' });
  });

  test('and it is checked like the one of the scenario', () => {
    expect(problemsOf(() => aimedAt(external({ endpoints: ['nowhere'] })))).toEqual([
      expect.stringMatching(/^aimed: --target: endpoints\[0\] must be an address .*'nowhere'/),
    ]);
    expect(problemsOf(() => aimedAt(EXTERNAL, [{ kind: 'pause', ...onNode }]))).toEqual([
      expect.stringContaining('faults[0] (pause) needs a system that the run starts'),
    ]);
  });
});
