import { expect, test } from 'vitest';
import { validateScenario } from './validate.ts';

const load = (workload: object) => ({ executor: 'constant-vus', vus: 1, duration: '10s', workload });

function problemOf(checks: unknown, ...workloads: object[]): string {
  const loads = Object.fromEntries(workloads.map((workload, at) => [`l${at}`, load(workload)]));
  try {
    return JSON.stringify(validateScenario({ name: 'shop', description: 'A shop.', loads, checks }, 'shop').checks);
  } catch (error) {
    return (error as Error).message;
  }
}

const [SET, QUEUE, HTTP] = [{ kind: 'set' }, { kind: 'queue' }, { kind: 'http', url: 'http://a/' }];
const step = () => 0;

test('a check is a function, or a model whose operations are those of one workload', () => {
  expect(problemOf({ all: () => true, stock: { init: 5, step } }, SET)).toBe(
    '{"all":{"kind":"function"},"stock":{"kind":"model"}}',
  );
  expect(problemOf({ stock: { workload: 'set', init: 5, step } }, SET, QUEUE)).toContain('"workload":"set"');
});

test.each<[string, unknown, object[]]>([
  ['checks.stock must be a function of the history, or a model { init, step }, not 5', { stock: 5 }, [SET]],
  ['checks.stock.step is missing: it must be a function (state, operation) => state', { stock: { init: 5 } }, [SET]],
  ["checks.stock has no option 'stpe'; did you mean 'step'?", { stock: { init: 5, step, stpe: step } }, [SET]],
  ['checks.stock.workload must name the workload to check: set or queue', { stock: { init: 5, step } }, [SET, QUEUE]],
  ["checks.stock.workload must be set, not 'sets'; did you mean 'set'?", { stock: { workload: 'sets', init: 5, step } }, [SET]],
  ["checks.stock needs recorded operations, which only checked workloads such as 'registers' provide", { stock: step }, [HTTP]],
  ["checks must be named with letters, digits, '-' and '_', beginning with a letter, not '../x'", { '../x': step }, [SET]],
])('%s', (message, checks, workloads) => {
  expect(problemOf(checks, ...workloads)).toContain(`shop: ${message}`);
});
