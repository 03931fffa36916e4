// Benchmarks whose ids differ between the releases. releases/*/ids/ has what the releases measured of these files.

const WORK = "() => JSON.parse('[1, 2, 3]')";

export const RENAMED_BENCHMARKS: Readonly<Record<string, string>> = {
  'bench/cart.js': `import { bench, describe } from 'vitest';
    for (const name of ['total', 'Größe prüfen', '排序', '查找', 'a + b', 'a - b', 'sort', 'sort 100000']) bench(name, ${WORK});
    describe.each([10, 20])('size %i', () => {
      bench('add', ${WORK});
    });
    describe.each([{ name: 'tea' }, { name: 'milk' }])('$name', () => {
      describe.each([[1, 'kg']])('weight', () => bench('pack', ${WORK}));
    });`,
  'bench/größe.js': `export default { prepare: () => ({ benchmarks: [{ name: 'parse', operation: ${WORK} }] }) };`,
  'bench/tiny.js': `import { Bench } from 'tinybench';
    const [small, large] = ['small', 'large'].map((name) => new Bench({ name }).add('sort', ${WORK}));
    await large.run();
    await small.run();`,
};
