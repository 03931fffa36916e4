import { describe, expect, test } from 'vitest';
import { factsOf, systemKinds } from '../systems/registry.ts';
import { integer, ScenarioError } from '../options/options.ts';
import {
  containers,
  defineScenario,
  defineSystem,
  etcd,
  external,
  processes,
  reference,
  type Scenario,
  type System,
} from './scenario.ts';
import { validateScenario, withOverrides } from './validate.ts';

const LOAD = { executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'http', url: '/' } } as const;

function validate(system: System, more: Partial<Scenario> = {}) {
  return validateScenario(defineScenario({ name: 'x', description: 'x', system, loads: { a: LOAD }, ...more }), 'x');
}

function problems(system: System, more: Partial<Scenario> = {}): readonly string[] {
  try {
    validate(system, more);
  } catch (error) {
    if (error instanceof ScenarioError) return error.problems;
    throw error;
  }
  return [];
}

const command = ['node', 'server.js'];
const crashOf = (target: string) => ({ faults: [{ kind: 'crash', target, at: '4s', duration: '1s' }] as const });

describe('a system', () => {
  test('of ours or of etcd has nodes and links', () => {
    expect(validate(reference({ nodes: 5, reads: 'leader' }))).toMatchObject({
      system: { kind: 'reference', nodes: 5, reads: 'leader', links: true },
    });
    expect(validate(reference({ containers: { memory: '512MiB' } })).system).toMatchObject({ containers: { memory: 2 ** 29 } });
    expect(validate(etcd({ links: false }))).toMatchObject({
      system: { kind: 'etcd', binary: 'etcd', nodes: 3, links: false },
    });
  });

  test('of programs has as many members as it says', () => {
    const own = validate(processes({ api: { command } }));
    expect(() => withOverrides(own, { nodes: 5 })).toThrow('x: --nodes applies only to a reference cluster');
    expect(withOverrides(validate(reference()), { nodes: 5 }).system).toMatchObject({ nodes: 5 });
  });

  test('of programs has members that faults can name', () => {
    const shop = processes({ db: { command }, api: { command, count: 2 } });
    expect(problems(shop, crashOf('api-2'))).toEqual([]);
    expect(problems(shop, crashOf('api-3'))).toEqual([expect.stringContaining("not 'api-3'; did you mean 'api-")]);
    expect(problems(shop, { faults: [{ kind: 'slow-disk', target: 'db', delay: '1s', at: '4s', duration: '1s' }] })).toEqual([]);
    const damage = (files: string) => ({
      faults: [{ kind: 'corrupt-file', target: 'db', files, at: '4s', duration: '1s' } as const],
    });
    expect(problems(shop, damage('wal/*.log'))).toEqual([]);
    for (const outside of ['../api-1/*', '/etc/*'])
      expect(problems(shop, damage(outside))).toEqual([
        expect.stringContaining("must be a pattern inside the member's data folder"),
      ]);
    expect(problems(shop, { faults: [{ kind: 'clock-skew', target: 'db', offset: '1s', at: '4s', duration: '1s' }] })).toEqual([
      expect.stringContaining('faults[0] (clock-skew) is not available with processes'),
    ]);
  });

  test('that runs already has those faults for which it names processes or containers', () => {
    const services = { db: ['127.0.0.1:5432'], api: ['127.0.0.1:1', '127.0.0.1:2'] };
    expect(problems(external({ services, processes: { 'api-1': 123 } }), crashOf('api-1'))).toEqual([]);
    expect(problems(external({ services, containers: { db: 'shop-db-1' } }), crashOf('api-1'))).toEqual([
      expect.stringContaining("not 'api-1'"),
    ]);
    expect(problems(external({ services }), crashOf('db'))).toEqual([
      expect.stringContaining('needs a system that the run starts, or one whose processes or containers are named'),
    ]);
    expect(validate(external({ services })).system).toMatchObject({ httpEndpoints: services.api });
  });

  test('of a kind that the module exports is what that is made of', () => {
    const shop = defineSystem({
      kind: 'my-shop',
      summary: 'our API with as many servers as wanted',
      options: { servers: integer(1, 9).default(2) },
      made: ({ servers }, { folder }) => processes({ api: { count: servers, command, cwd: folder } }),
    });
    expect(problems(shop({}))).toEqual([expect.stringContaining("not 'my-shop'")]);
    systemKinds.register({ shop }, 'shop.ts');
    expect(factsOf(validate(shop({ servers: 3 })).system).members).toHaveLength(3);
    expect(problems(shop({}), crashOf('api-2'))).toEqual([]);
    expect(problems(shop({ servers: 10 }))).toEqual(['x: system.servers must be a whole number from 1 to 9, not 10']);
    const wrong = defineSystem({ kind: 'bad-shop', summary: 'x', options: {}, made: () => processes({}) });
    systemKinds.register({ wrong }, 'shop.ts');
    expect(problems(wrong({}))).toEqual([expect.stringMatching(/^x: system \(bad-shop\): services: there must be at least/)]);
  });

  test.each([
    [
      external({ services: { api: ['a:1'] }, processes: { db: 5 } }),
      'system.processes.db: there is no such service instance: the option services defines api',
    ],
    [
      external({ services: { api: ['a:1'] }, processes: { api: 5 }, containers: { api: 'x' } }),
      'system.processes.api: is a container too',
    ],
    [external({ services: { api: ['a:1'] }, processes: { api: 1 } }), 'system.processes.api must be a process id > 1'],
    [external({ services: { api: ['a:1'] }, start: { api: ['x'] } }), 'system.start.api: applies only to a service'],
    [processes({}), 'system.services: there must be at least one service'],
    [processes({ api: { command: 'node' as never } }), 'system.services.api.command must be a program with its arguments'],
    [processes({ api: { command, cout: 2 } as never }), "system.services.api has no option 'cout'; did you mean 'count'"],
    [processes({ api: { command, count: 2, port: 80 } }), '2 instances cannot share the port 80'],
    [containers({ api: { port: 80 } }), 'system.services.api: needs either an image or a container'],
    [containers({ api: { image: 'redis:8' } }), 'system.services.api: needs the port that it listens on'],
    [processes({ client: { command } }), 'the name is reserved for faults'],
    [{ kind: 'procesess' } as never, "system.kind must be 'processes' or 'containers' or "],
  ])('with a mistake is refused: %o', (system, problem) => {
    expect(problems(system)).toEqual([expect.stringContaining(problem)]);
  });
});
