// Sized benchmarks of a user's project in `micro` and in the gate, and the choice of benchmarks by the functions that they run.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { type Gate, gateSchema } from '../../../src/harness/result/documents/gate.ts';

const SUITE = `import * as shop from '../shop.ts';
const sized = (name, call) => ({ name, kind: 'sized', sizes: [10, 20_000], start(size) {
  const orders = new Map(Array.from({ length: size }, (_, id) => [id, { id }]));
  return { operation: () => call(orders) };
} });
export default { name: 'shop', prepare: () => ({ benchmarks: ['find', 'refuse', 'report', 'count'].map((name) => sized(name, shop[name])) }) };`;

const SOUND = `const kept = [];
const turn = () => new Promise((resolve) => setImmediate(resolve));
const work = (steps) => { let sum = 0; for (let step = 0; step < steps; step++) sum = Math.imul(sum ^ step, 31); return sum; };
export function find(orders) { return orders.get(orders.size - 1); }
export function refuse() { return new Error('sold out'); }
export async function report(orders) { for (let part = 0; part < 200; part++) { kept[0] = work(20 * orders.size); await turn(); } }
export function count(orders) { return orders.size; }
export function cancel() { return 1; }`;

const BROKEN = SOUND.replace('orders.get(orders.size - 1)', '[...orders.values()].at(-1)')
  .replace("return new Error('sold out')", "kept.push(new Array(200).fill(0)); return new Error('sold out')")
  .replace('await turn();', '')
  .replace('return 1', 'return 2');

function change(source: string, suite = SUITE): GatedRepository {
  const repository = new GatedRepository();
  for (const [shop, benchmarks] of [
    [SOUND, SUITE],
    [source, suite],
  ] as const) {
    writeFileSync(join(repository.folder, 'shop.ts'), shop);
    writeFileSync(join(repository.bench, 'shop.ts'), benchmarks);
    repository.commit({ steps: 100, messages: 10 });
  }
  return repository;
}

async function gate({ folder }: GatedRepository): Promise<Gate> {
  const { out } = await windtunnelIn(folder, ['gate', '--base', 'HEAD~1', '--timed', 'auto', '--format', 'json']);
  return gateSchema.parse(JSON.parse(out));
}

test(
  'the gate finds a scan, a leak and a stall, and names the function that no benchmark runs',
  { timeout: 400_000 },
  async () => {
    using repository = change(BROKEN);
    const { subjects, unreached, exit } = await gate(repository);
    const slower = subjects.filter(({ verdict }) => verdict === 'slower').map(({ id }) => id);
    expect(slower).toEqual(expect.arrayContaining(['shop/find growth', 'shop/refuse leak', 'shop/report stall']));
    expect(subjects.filter(({ unaffected }) => unaffected).map(({ id }) => id)).toEqual(['shop/count', 'work/loop']);
    expect([unreached, exit.code]).toEqual([['cancel (shop.ts)'], 94]);
  },
);

test('a harmless change passes', { tags: 'nightly', timeout: 400_000 }, async () => {
  using repository = change(SOUND.replace("'sold out'", "'none left'"));
  const { subjects, exit } = await gate(repository);
  expect(subjects.filter(({ unaffected }) => !unaffected)).toMatchObject([{ id: 'shop/refuse CPU time', verdict: 'same' }]);
  expect(exit.code).toBe(0);
});

test('a lower limit in HEAD cannot hide a regression', { tags: 'nightly', timeout: 400_000 }, async () => {
  using repository = change(BROKEN, SUITE.replace('20_000', '11'));
  const { exit } = await gate(repository);
  expect(exit.reasons.join()).toContain('shop/find is undecided: its sizes are 10 and 20000 in BASE, but 10 and 11 in HEAD');
  expect(exit.code).toBe(96);
});

test('micro prints the figures at the limit, and fails a benchmark without its kind', { tags: 'nightly' }, async () => {
  using repository = change(BROKEN, SUITE.replace("kind: 'sized'", "kind: name === 'count' ? undefined : 'sized'"));
  const { out, code } = await windtunnelIn(repository.folder, ['micro', 'shop/', '--time', '150ms']);
  expect(out).toMatch(/benchmark +limit +CPU time +growth +memory +leak +stall\n +shop\/find +20,000 /);
  expect(out.replaceAll(/\s+/g, ' ')).toContain("shop/count: TypeError: a benchmark with sizes needs kind: 'sized'");
  expect(code).toBe(1);
});
