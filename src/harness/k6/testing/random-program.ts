// Draws small programs with calls in many positions. They may throw, and always end.

import type { Random } from '../../../runtime/random.ts';

const PRELUDE = `var a = 1, b = [1, , 3];
const o = { n: null, v: 2, f(x) { return io(this.v + (x ?? 0)) }, self() { return io(0), this }, list: [1, 2] }
class Base { constructor(x) { this.x = io(x) } get twice() { return this.x * 2 } m(y) { return log([this.x, y]) } }
class Child extends Base { #p = 5; constructor(x) { super(x); io(this.x) } m(y) { return [super.m(io(y)), this.#p] } }
function Old(x) { this.x = io(x); if (x === 2) return { other: true } }
function tag(parts, ...values) { return io([parts, values]) }
`;

const LEAVES = ['0', '1', '2', 'a', 'b', 'null', 'undefined', '"s"', 'o.v', 'o.n', 'true', 'a++'];

/** E is an expression, and S a statement. */
const EXPRESSIONS = [
  'io(E)',
  'io(E)',
  'log(E)',
  '(E + E)',
  '(E && E)',
  '(E ?? E)',
  '(E ? E : E)',
  '[E, E]',
  '[...[E], E]',
  '({ k: E, [E]: 1 })',
  '(E, E)',
  '(a = E)',
  '(a += E)',
  '`${E}-${E}`',
  'tag`x${E}`',
  'typeof(E)',
  '(!E)',
  'o.f(E)',
  'o["f"](E)',
  '(o.f)(E)',
  'o.n?.f(E).g(E)',
  'o?.self().f(E)',
  'o.self?.().self().v',
  'o.none?.(E).x',
  'io(E)?.[E]?.toString()',
  'o.f.call(o, E)',
  'new Child(E).m(E)',
  'new Child(E).twice',
  'new Old(E)',
  '((x) => E)(E)',
  '((x, y = 2) => { S })(E)',
  '(function () { S })()',
  '(function () { return [arguments[0], (() => io(arguments.length))()] })(E, E)',
  '(function (a) { var a = a || E; return a })(E)',
  'b.map((x, i) => [x, i, E])',
  'b.filter(() => E)',
  'b.find(() => E)',
  'b.findLastIndex(() => E)',
  'b.some(() => E)',
  'b.every(() => E)',
  'b.flatMap((x) => [x, E])',
  'b.reduce((t, x) => [t, x, E])',
  'b.reduceRight((t) => [t, E], E)',
  'b.forEach(function (x) { log([x, this.v]); S }, o)',
  'Array.from({ length: 2 }, (_, i) => [i, E])',
  'o.n?.map(() => E)',
  'new Map([[1, 2]]).forEach((v, k) => log([v, k, E]))',
  '({ map: (f) => [f(), 9] }).map(() => E)',
  '(delete o.n?.x)',
];

const STATEMENTS = [
  'log(E)\n',
  'io(E)\nio(E)\n',
  'return E\n',
  'return\n',
  'if (E) { S } else { S }',
  'if (E) io(E); else(io)(E);',
  'throw [E];',
  'try { S } catch (e) { log("caught"); S }',
  'try { S } finally { S }',
  'for (let i = io(0); io(i < 2); i++) { S }',
  'for (const x of [E, E]) { log(x); S }',
  'switch (E) { case E: { S } default: { S } }',
  'x$: { try { S } finally { break x$ } }',
  '{ const { p = E, q } = { q: E }; log([p, q]) }',
  '{ S S }',
  '(function () { log(g()); var g; function g() { return 1 } function g() { return E } })();',
];

export function randomProgram(random: Random): string {
  let labels = 0;
  const pick = (all: readonly string[]) => all[random.integer(0, all.length - 1)] as string;
  const fill = (template: string, depth: number): string =>
    template
      .replaceAll('x$:', () => `x${++labels}:`)
      .replaceAll('x$ ', () => `x${labels} `)
      .replaceAll(/\b[ES]\b/g, (hole) => {
        if (hole === 'E') return depth <= 0 || random.chance(0.2) ? pick(LEAVES) : fill(pick(EXPRESSIONS), depth - 1);
        return depth <= 0 ? 'log(a);' : fill(pick(STATEMENTS), depth - 1);
      });
  return PRELUDE + fill('S S S return [a, E]', 4);
}
