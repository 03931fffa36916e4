import { expect, test } from 'vitest';
import { writeModule } from './inline-module.ts';

async function readBack<T extends object>(scenario: T): Promise<T> {
  const module = (await import(`data:text/javascript,${encodeURIComponent(writeModule(scenario))}`)) as { default: T };
  return module.default;
}

test('data comes back unchanged', async () => {
  const data = {
    'a{b:c}': ['"\n', -1.5, Infinity, 2n ** 60n, null, undefined],
    body: Buffer.from([0, 255]),
    at: new Date(7),
    id: /a\/b/u,
  };
  expect(await readBack(data)).toEqual(data);
});

test('arrow functions, functions and methods come back', async () => {
  const { arrow, plain, method } = await readBack({
    arrow: (n: number) => n + 1,
    plain: function (this: void, n: number) {
      return n + 2;
    },
    async method(this: void, n: number) {
      return n + 3;
    },
  });
  expect([arrow(1), plain(1), await method(1)]).toEqual([2, 3, 4]);
});

test('a value without source text is refused, by its path', () => {
  expect(() => writeModule({ loads: { web: { body: new FormData() } } })).toThrow(
    'scenario.loads.web.body is neither plain data',
  );
  expect(() => writeModule({ setup: Math.max.bind(Math) })).toThrow('scenario.setup is a function without source text');
});

test('a function that uses an import is refused before the run', () => {
  const __vite_ssr_import_0__ = { expect };
  expect(() => writeModule({ verify: () => __vite_ssr_import_0__.expect(1) })).toThrow(
    "scenario.verify uses the import 'expect'",
  );
});
