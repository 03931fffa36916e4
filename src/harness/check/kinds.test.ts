// Checks small histories of every workload kind, in other tools' notations.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { checkFile, type CheckFileOptions } from './check-file.ts';
import type { HistoryModel } from '../history/event.ts';
import type { ConsistencyModel } from '../history/promises.ts';
import { asEdn } from './testing/as-edn.ts';

let folder: string;
let count = 0;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-kinds-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

async function check(text: string, options: CheckFileOptions = {}) {
  const path = join(folder, `history-${count++}`);
  writeFileSync(path, text);
  return checkFile(path, options);
}

test.each<[model: string, verdict: string, history: string]>([
  // Registers.
  ['register', 'valid', '0 write 1; 1 read -> 1; 0 cas [1 2]; 1 read -> 2'],
  ['register', 'violated', '0 write 1; 0 write 2; 1 read -> 1'],
  ['register', 'valid', '0 write [1 2]; 1 read -> [1 2]'],
  // A lost write, unless nil stands for a result that was not recorded.
  ['register', 'unknown', '0 write "a"; 1 read -> "a"; 1 read -> nil'],
  ['counter', 'unknown', '0 add 1; 0 add 1; 1 read -> 2; 1 read -> nil'],
  ['set', 'unknown', '0 add 1; 1 read -> #{1}; 1 read -> nil'],
  ['append', 'unknown', '0 append 1; 1 read -> [1]; 1 read -> nil'],
  ['register', 'valid', '1 read -> nil; 0 write "a"; 1 read -> "a"'],
  ['register', 'violated', '0 write "a"; 1 read -> nil; 1 read -> "b"'],
  // Either add of a repeated element may be the one that a read saw.
  ['set', 'violated', '1 read -> #{1}; 0 add 1; 0 add 1; 1 read -> #{1}'],
  ['set', 'violated', '0? add 1; 2? add 1; 3 add 2; 1 read -> #{1 2}; 1 read -> #{2}'],
  ['unique-ids', 'unknown', '0 generate -> 1; 1 generate -> nil'],
  ['register', 'violated', '0 write 1; 1 read -> "1"'],
  ['register', 'valid', '0 write #{:a :b}; 1 read -> #{:b :a}'],
  ['register', 'valid', '0 write {:a {:b 1 :c 2}}; 1 read -> {:a {:c 2 :b 1}}'],
  ['register', 'valid', '0 write 123456789012345678901; 1 read -> 123456789012345678901'],
  ['register', 'violated', '0 write 123456789012345678901; 1 read -> 123456789012345678902'],
  ['register', 'valid', '0 put 1; 1 get -> 1; 0! put 2; 1 get -> 1'],
  ['register-map', 'valid', '0 write [:x 1]; 0 write [:y 2]; 1 read [:x nil] -> [:x 1]; 1 read [:y nil] -> [:y 2]'],
  ['register-map', 'violated', '0 write [:x 1]; 0 write [:y 2]; 1 read [:x nil] -> [:x 2]'],
  ['register-map', 'violated', '0 write [1 5]; 0 write ["1" 6]; 0 read [1 nil] -> [1 6]'],
  ['register-map', 'valid', '1! read [0 nil] -> [0 nil]; 0! cas [0 [3 4]]; 0 write [0 3]; 0 read [0 nil] -> [0 3]'],
  // Jepsen's causal registers begin with 0.
  ['register-map', 'valid', '0 read-init [3 nil] -> [3 0]; 0 write [3 1]; 0 read [3 nil] -> [3 1]'],
  ['register-map', 'violated', '0 read-init [3 nil] -> [3 0]; 0 write [3 1]; 0 read [3 nil] -> [3 0]'],
  ['versioned-register', 'violated', '0 write [7 [nil 3]] -> [7 [1 3]]; 1 read [7 [nil nil]] -> [7 [2 3]]'],
  ['versioned-register', 'violated', '0 write [7 [nil 3]] -> [7 [1 3]]; 0 write [7 [nil 4]] -> [7 [1 4]]'],
  ['versioned-register', 'valid', '0 write [nil 3] -> [1 3]; 0? write [nil 4]; 1 read [nil nil] -> [2 4]'],
  ['versioned-register', 'violated', '0 write [nil 3] -> [1 3]; 0 write [nil 4] -> [2 4]; 1 read [nil nil] -> [1 3]'],
  ['versioned-register', 'valid', '0 write [nil 3] -> [58 3]; 1 read [nil nil] -> [58 3]; 0 write [nil 4] -> [59 4]'],
  ['versioned-register', 'valid', '0 write [nil 3] -> [1 3]; 0? write [nil 4]; 1 write [nil 5] -> [3 5]'],
  ['versioned-register', 'valid', '0 write [nil 3] -> [0 3]; 1 read [nil nil] -> [0 3]'],
  [
    'versioned-register',
    'valid',
    '0 write [1 [nil 3]] -> [1 [9 3]]; 0 write [2 [nil 3]] -> [2 [70 3]]; 1 read [2 [nil nil]] -> [2 [70 3]]',
  ],
  ['versioned-register', 'violated', '0 write [nil 3] -> [58 3]; 0 write [nil 4] -> [60 4]; 1 read [nil nil] -> [60 4]'],
  ['versioned-register', 'violated', '0 write [nil 3] -> [nil 3]; 1 read [nil nil] -> [8 3]; 1 read [nil nil] -> [9 3]'],
  // Function names chosen by users, and keys that only the argument of a read shows.
  ['register', 'violated', '0 store 1; 0 store 2; 1 fetch -> 1'],
  ['register', 'valid', '0 writeValue 1; 1 compareAndSet [1 2]; 1 readValue -> 2'],
  ['register-map', 'valid', '0 write [:x 1]; 0 write [:y 2]; 1 read :x -> [:x 1]; 1 read :y -> 2'],
  ['register-map', 'violated', '0 write {:key :x :value 1}; 0 write {:key :y :value 2}; 1 read {:key :x} -> {:key :x :value 2}'],
  ['set', 'violated', '0 add-element 1; 0 add-element 2; 1 read-all -> [2]'],
  // Sets.
  ['set', 'valid', '0 add 1; 0? add 2; 0! add 3; 1 read -> #{1 2}'],
  ['set', 'violated', '0 add 1; 0! add 3; 1 read -> #{1 3}'],
  ['set', 'violated', '0 add 1; 0 add 2; 1 read -> [1 2 1]'],
  ['set', 'valid', '0 add :a; 0 add "a"; 1 read -> ["a" :a]'],
  ['set', 'valid', '0 add 1; 0 add 1; 1 read -> [1]'],
  ['set', 'violated', '0 add 1; 1 read -> #{1}; 1 read -> #{}'],
  ['set', 'valid', '0 broadcast 1; 0 broadcast 2; 1 read -> [2 1]'],
  ['set', 'violated', '0 write [0 1]; 0 write [0 2]; 0 read [0 nil] -> [0 #{2}]'],
  ['set', 'violated', '0 add [3 1]; 0 add [4 1]; 0 read [4 nil] -> [4 #{1 2}]'],
  ['set', 'valid', '0 add [1 2]; 0 add {:a 1}; 1 read -> [{:a 1} [1 2]]'],
  // Lists.
  ['append', 'valid', '0 append 1; 0 append 2; 1 read -> [1 2]'],
  ['append', 'violated', '0 append 1; 0 append 2; 1 read -> [2 1]'],
  ['append', 'violated', '0 append [:k 1]; 1 read [:k nil] -> [:k []]'],
  // Counters.
  ['counter', 'valid', '0 add 1; 0? add 5; 1 read -> 6; 1 read -> 6'],
  ['counter', 'violated', '0 add 1; 0? add 5; 1 read -> 6; 1 read -> 1'],
  ['counter', 'valid', '0 increment; 0 increment 2; 0 decrement; 1 read -> 2'],
  ['counter', 'violated', '0 add [0 1]; 0 add [1 1]; 1 read [0 nil] -> [0 2]'],
  ['counter', 'valid', '0 add [0 1]; 0 add [1 2]; 1 read [0 nil] -> [0 1]; 1 read [1 nil] -> [1 2]'],
  ['counter', 'unknown', '0 add 1; 0 add 1; 1 add 1'],
  // Queues, locks and ids.
  ['queue', 'valid', '0 enqueue 1; 0 enqueue 2; 1 dequeue -> 2; 1 dequeue -> 1; 1! dequeue'],
  ['queue', 'violated', '0 enqueue 1; 1 dequeue -> 1; 1 dequeue -> 1'],
  ['queue', 'violated', '0 enqueue 1; 1 dequeue -> 2'],
  ['queue', 'violated', '0 enqueue 1; 0 enqueue 2; 1 drain -> [1]'],
  ['queue', 'valid', '0 enqueue 1; 0? enqueue 2; 1? dequeue; 1 drain -> [2]'],
  ['queue', 'violated', '0 enqueue 1; 0 enqueue 1; 1 drain -> [1]'],
  ['queue', 'violated', '0 enqueue 1; 0 enqueue 1; 1 dequeue -> 1; 1 dequeue -> nil; 1 dequeue -> 1'],
  ['queue', 'violated', '0 enqueue 1; 0 enqueue 2; 1 dequeue -> 2; 1 dequeue -> nil; 2? dequeue; 1 dequeue -> nil'],
  ['queue', 'violated', '0 enqueue [:a 1]; 0 enqueue [:b 1]; 1 dequeue [:a nil] -> [:a 1]; 1 dequeue [:a nil] -> [:a 1]'],
  ['queue', 'valid', '0 push 1; 0 push 2; 1 pop -> 2; 1 pop -> 1'],
  ['mutex', 'valid', '0 acquire; 0 release; 1 acquire; 1! acquire; 1 release'],
  ['mutex', 'violated', '0 acquire; 0? release; 1 acquire; 2 acquire'],
  ['mutex', 'violated', '0 release'],
  ['mutex', 'valid', '0 acquire [:a nil]; 1 acquire [:b nil]'],
  ['mutex', 'violated', '0 lock; 1 lock'],
  ['semaphore', 'unknown', '0 acquire 1; 1 acquire 1'],
  ['unique-ids', 'valid', '0 generate -> 1; 1 generate -> 2; 1 generate -> "2"'],
  ['unique-ids', 'violated', '0 generate -> 1; 1 generate -> 2; 0 generate -> 1'],
  // Banks.
  ['bank', 'valid', '0 read -> {:a 5 :b 5}; 1 transfer {:from :a :to :b :amount 2}; 0 read -> {:b 7 :a 3}'],
  ['bank', 'violated', '0 read -> {0 5 1 5}; 1 transfer {:from 0 :to 1 :amount 2}; 0 read -> {0 5 1 5}'],
  ['bank', 'violated', '0 read -> {0 5 1 5}; 0 read -> {0 5 1 6}'],
  [
    'bank',
    'valid',
    '1 transfer {:from 0 :to 1 :amount 2}; 0 read -> {0 3 1 7}; 1! transfer {:from 0 :to 1 :amount 9}; 0 read -> {0 3 1 7}',
  ],
  ['bank', 'unknown', '0 transfer {:from 0 :to 1 :amount 2}; 0! read'],
  ['bank', 'valid', '0 read -> {0 5 1 5}; 0! transfer {:from 0 :to 9 :amount 2}; 0 read -> {0 5 1 5}'],
  ['bank', 'valid', '0 read -> {:a 5.25 :b 5.5}; 0 transfer {:from :a :to :b :amount 0.1}; 0 read -> {:a 5.15 :b 5.6}'],
  ['bank', 'violated', '0 read -> {:a 5.25 :b 5.5}; 0 transfer {:from :a :to :b :amount 0.1}; 0 read -> {:a 5.15 :b 5.5}'],
  // An account appears only while it holds money.
  ['bank', 'valid', '0 read -> {:a 5}; 0 transfer {:from :a :to :b :amount 5}; 0 read -> {:b 5}'],
  ['bank', 'violated', '0 read -> {:a 5 :b 5}; 0 read -> {:a 10 :b nil}'],
  // Transactions.
  ['rw-register', 'valid', '0 txn [[:w 1 1] [:w 2 1]]; 1 txn [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 1]]'],
  ['rw-register', 'violated', '0 txn [[:w 1 1] [:w 2 1]]; 1 txn [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 nil]]'],
  ['rw-register', 'violated', '0! txn [[:w 1 1]]; 1 txn [[:r 1 nil]] -> [[:r 1 1]]'],
  ['rw-register', 'violated', '0 txn [[:w 1 1]]; 0 txn [[:w 1 2]]; 1 txn [[:r 1 nil]] -> [[:r 1 1]]'],
  ['rw-register', 'valid', '0 txn [[:w 1 1]]; 0 txn [[:w 1 2]]; 0 txn [[:w 1 1]]; 1 txn [[:r 1 nil]] -> [[:r 1 1]]'],
  ['rw-register', 'valid', '0 txn [[:write :x 1]]; 1 txn [[:read :x nil]] -> [[:read :x 1]]'],
  ['rw-register', 'valid', '0 txn [[:write :x 1]]; 1 txn [[:read :x nil] [:read :y nil]] -> [[:read :x 1] [:read :y 0]]'],
  ['rw-register', 'violated', '0 txn [[:w :x 1]]; 1 txn [[:r :x nil] [:r :y nil]] -> [[:r :x 1] [:r :y 0]]'],
  ['rw-register', 'valid', '0 write {:x 1}; 0 write {:y 2}; 1 read {:x nil :y nil} -> {:x 1 :y 2}'],
  ['rw-register', 'valid', '0 write {:x 1}; 0 write {:y 2}; 1 read -> {:x 1 :y 2}'],
  ['rw-register', 'violated', '0 write {:x 1 :y 1}; 1 read {:x nil :y nil} -> {:x 1 :y nil}'],
  ['rw-register', 'violated', '0 txn [:k [[:w 1 1]]]; 1 txn [:j [[:r 1 nil]]] -> [:j [[:r 1 1]]]'],
  ['list-append', 'violated', '0 txn [[:append 1 1]]; 1 txn [[:r 1 nil]] -> [[:r 1 nil]]'],
  ['list-append', 'valid', '0 txn [[:append 1 1]]; 0 txn [["append" "1" 1]]; 1 txn [[:r 1 nil]] -> [[:r 1 [1]]]'],
  [
    'list-append',
    'valid',
    '0 txn [:k [[:append 1 1]]]; 1 txn [:j [[:append 1 1]]]; 1 txn [:j [[:r 1 nil]]] -> [:j [[:r 1 [1]]]]',
  ],
  // A history with reads only may belong to counters.
  ['register-map', 'valid', '0 read [1 nil] -> [1 0]; 0 read [2 nil] -> [2 0]'],
  ['register-map', 'violated', '0 read [1 nil] -> [1 7]'],
  // Histories in which nothing could be wrong.
  ['register', 'unknown', '0! write 1; 0! read'],
  ['register', 'unknown', '0 write 1; 0 write 2'],
  ['register', 'unknown', '0 write 1; 0 read -> nil'],
  ['register', 'valid', '0 write 1; 0 cas [1 2]'],
  ['unique-ids', 'unknown', '0 generate; 1 generate'],
])('%s, %s: %s', { tags: 'heavy' }, async (model, verdict, history) => {
  const { summary, ...checked } = await check(asEdn(history));
  expect(checked, summary).toMatchObject({ model, verdict });
});

test('accounts in JSON are texts where balances are shown, however transfers name them', async () => {
  const lines = (from: unknown, to: unknown, after: number) =>
    [
      ['read', null, { 1: 5, 2: 5 }],
      ['transfer', { from, to, amount: 2 }, { from, to, amount: 2 }],
      ['read', null, { 1: after, 2: 10 - after }],
    ].flatMap(([f, given, answered]) => [
      JSON.stringify({ process: 0, type: 'invoke', f, value: given }),
      JSON.stringify({ process: 0, type: 'ok', f, value: answered }),
    ]);
  for (const [from, to] of [
    [1, 2],
    ['1', '2'],
  ]) {
    expect(await check(lines(from, to, 3).join('\n'))).toMatchObject({ model: 'bank', verdict: 'valid' });
    expect(await check(lines(from, to, 5).join('\n'))).toMatchObject({ model: 'bank', verdict: 'violated' });
  }
});

test.each([
  ['queue', 'unknown', '0< enqueue 1'],
  ['queue', 'violated', '0< dequeue 1'],
  ['counter', 'valid', '0< add 2; 0< add 3; 0< read 5'],
  ['counter', 'violated', '0< add 2; 0< add 3; 0< read 5; 0< read 4'],
  ['set', 'violated', '0< add [0 1]; 0< add [0 2]; 0< read [0 #{1 3}]'],
  ['register', 'valid', '0< write 1; 0< write 2; 0< read 1'],
])('only results, which could all have been under way at once: %s, %s: %s', async (model, verdict, history) => {
  expect(await check(asEdn(history))).toMatchObject({ model, verdict });
});

test.each([
  ['0 frob 1; 0 read -> 3', /fit no model: frob \(number\), read \(nil -> number\); --model takes one of these: register \(/],
  ['0 add 1; 0 remove 1; 0 read -> #{}', /fit no model: add \(number\), remove/],
  ['0 send [[:send "9" 1]] -> [[:send "9" [0 1]]]; 0 poll [[:poll]] -> [[:poll {"9" [[0 1]]}]]', /fit no model: send/],
  ['0 send [["send" "9" 1]] -> [["send" "9" [0 1]]]; 0 poll [["poll"]] -> [["poll" {"9" [[0 1]]}]]', /fit no model: send/],
  ['0 echo "a" -> {:echo "a"}', /fit no model: echo \(text -> map\); --model takes one of these/],
  ['0 add 1; 1 read -> [{:value 1 :time 100}]', /fit no model: add \(number\), read \(nil -> list\)/],
  [
    '0 write 5; 1 read 5 -> [5 ["5_1" "5_0"]]',
    /reads have an argument that is not a key: write \(number\), read \(number -> list\)/,
  ],
  ['0 read -> {:a "x"}', /say which it is: --model register or /],
  ['0 txn [[:w 1 1] [:append 2 2]]', /append/],
])('what fits no model is refused: %s', async (history, message) => {
  await expect(check(asEdn(history))).rejects.toThrow(message);
});

test.each<[model: HistoryModel, verdict: string, history: string]>([
  ['register', 'violated', '0 foo 1; 0 foo 2; 1 bar -> 1'],
  ['set', 'valid', '0 foo 1; 0 foo 2; 1 bar -> [2 1]'],
  ['append', 'violated', '0 foo 1; 0 foo 2; 1 bar -> [2 1]'],
  ['queue', 'violated', '0 foo 1; 1 bar -> 1; 1 bar -> 1'],
  ['fifo-queue', 'violated', '0 enqueue 1; 0 enqueue 2; 1 dequeue -> 2; 1 dequeue -> 1'],
  ['fifo-queue', 'valid', '0 enqueue 1; 0 enqueue 2; 1 drain -> [1 2]; 0 enqueue 3; 1 dequeue -> 3'],
  ['fifo-queue', 'violated', '0 enqueue 1; 0 enqueue 2; 1 drain -> [2 1]'],
  ['fifo-queue', 'violated', '0 enqueue 1; 0 enqueue 2; 1 dequeue -> 2; 1 drain -> [1]'],
  ['fifo-queue', 'valid', '0 enqueue 1; 0 enqueue 2; 1 drain -> #{2 1}'],
  // A drain takes one value at a time, so two of them may alternate.
  ['fifo-queue', 'valid', '0 enqueue 1; 0 enqueue 2; 0 enqueue 3; 0> drain; 1 drain -> [2]; 0< drain -> [1 3]'],
  // Only the search can order repeated values.
  ['fifo-queue', 'valid', '0 enqueue 1; 0 enqueue 2; 0 enqueue 1; 1 drain -> [1 2 1]'],
  ['fifo-queue', 'unknown', '0 enqueue 1; 0 enqueue 2; 0 enqueue 1; 1 drain -> #{2 1}'],
  ['fifo-queue', 'violated', '0 enqueue 1; 0 enqueue 2; 0 enqueue 1; 1 drain -> [1 1 2]'],
  ['fifo-queue', 'valid', '0 enqueue 1; 0 enqueue 2; 0 enqueue 1; 0> drain; 1 dequeue -> 2; 0< drain -> [1 1]'],
  // A drain without a response may have taken any number of values.
  ['fifo-queue', 'unknown', '0 enqueue 1; 0 enqueue 2; 0 enqueue 3; 1? drain; 2 drain -> [3]'],
  ['queue', 'unknown', '0 enqueue 1; 0 enqueue 2; 1? drain; 2 drain -> []'],
  ['queue', 'violated', '0 enqueue 1; 0 enqueue 2; 2 drain -> []; 1? drain'],
  ['timestamps', 'valid', '0 generate -> 1; 1 generate -> 2; 0 generate -> 7'],
  ['timestamps', 'valid', '0> generate; 1 generate -> 5; 0< generate -> 3; 1 generate -> 6'],
  ['timestamps', 'violated', '0 generate -> 1; 1 generate -> 3; 0 generate -> 2'],
  ['timestamps', 'violated', '0 generate -> 1; 1 generate -> 1'],
  ['timestamps', 'violated', '0> generate; 1 generate -> 5; 0< generate -> 5'],
  // Nanoseconds exceed the precision of a double.
  ['timestamps', 'valid', '0 generate -> 1766412345678901234; 1 generate -> 1766412345678901235'],
  ['timestamps', 'violated', '0 generate -> 1766412345678901235; 1 generate -> 1766412345678901234'],
  ['fifo-queue', 'valid', '0> enqueue 1; 1 enqueue 2; 0< enqueue 1; 1 dequeue -> 2; 1 dequeue -> 1; 1 dequeue'],
])('functions with any name, for --model %s: %s, %s', async (model, verdict, history) => {
  expect(await check(asEdn(history), { model })).toMatchObject({ model, verdict });
});

test('a FIFO queue that is too long for the search still keeps its order', async () => {
  const values = Array.from({ length: 1_002 }, (_, value) => value);
  const verdictWith = async (dequeued: number[], before: string[] = []) => {
    const history = [
      ...values.map((value) => `0 enqueue ${value}`),
      ...before,
      ...dequeued.map((value) => `1 dequeue -> ${value}`),
    ];
    return (await check(asEdn(history.join('; ')), { model: 'fifo-queue' })).verdict;
  };
  expect(await verdictWith(values)).toBe('valid');
  expect(await verdictWith([1, 0, ...values.slice(2)])).toBe('violated');
  // A dequeue without a response excuses one value.
  expect(await verdictWith(values.slice(1), ['2? dequeue'])).toBe('valid');
  expect(await verdictWith(values.slice(2), ['2? dequeue'])).toBe('violated');
});

test('a long FIFO queue with repeated values is decided', { tags: 'heavy' }, async () => {
  const reordered = Array.from({ length: 501 }, () => '0 enqueue 1; 0 enqueue 2; 1 dequeue -> 2; 1 dequeue -> 1');
  const result = await check(asEdn(reordered.join('; ')), { model: 'fifo-queue' });
  expect(result.verdict).toBe('violated');
  const inOrder = reordered.map(() => '0 enqueue 1; 0 enqueue 2; 1 dequeue -> 1; 1 dequeue -> 2');
  expect(await check(asEdn(inOrder.join('; ')), { model: 'fifo-queue' })).toMatchObject({ verdict: 'valid' });
});

test.each<[model: HistoryModel, history: string, message: string]>([
  ['register', '0 write 1; 0 cas [1 2 3]', 'cas needs [from, to], not [1,2,3]'],
  ['rw-register', '0 txn [[:r :x nil]] -> [[:w :x 1]]', 'does not match the request'],
  ['rw-register', '0 txn [[:w :x 1]]; 0 txn [[:w :x]]', 'a step of a txn must be [append, key, element]'],
  ['rw-register', '0 txn [[:w :x 1]]; 0 txn [[:frob :x 1]]', 'a step of a txn must be [append, key, element]'],
  ['rw-register', '0 txn [[:w :x 1]]; 0 txn [[:constructor :x 1]]', 'a step of a txn must be [append, key, element]'],
])('a malformed operation of a %s is refused: %s', async (model, history, message) => {
  await expect(check(asEdn(history), { model })).rejects.toThrow(message);
});

test('a model that has no such function refuses it', async () => {
  await expect(check(asEdn('0 enqueue 1; 1 dequeue -> 1'), { model: 'register' })).rejects.toThrow('not enqueue');
});

test.each<[consistency: ConsistencyModel, verdict: string, history: string]>([
  ['read-uncommitted', 'valid', '0! txn [[:append :x 1]]; 1 txn [[:append :x 2]]; 1 txn [[:r :x nil]] -> [[:r :x [1 2]]]'],
  ['read-committed', 'violated', '0! txn [[:append :x 1]]; 1 txn [[:append :x 2]]; 1 txn [[:r :x nil]] -> [[:r :x [1 2]]]'],
  ['read-uncommitted', 'valid', '0 txn [[:w :x 1] [:w :x 2]]; 1 txn [[:r :x nil]] -> [[:r :x 1]]'],
  ['read-committed', 'violated', '0 txn [[:w :x 1] [:w :x 2]]; 1 txn [[:r :x nil]] -> [[:r :x 1]]'],
  ['read-uncommitted', 'violated', '0 txn [[:w :x 1]]; 1 txn [[:r :x nil]] -> [[:r :x 7]]'],
  ['read-uncommitted', 'valid', '0! add 1; 0 add 2; 1 read -> #{1 2}'],
  ['read-committed', 'violated', '0! add 1; 0 add 2; 1 read -> #{1 2}'],
  // An add with an unknown outcome is committed once a read has seen it.
  ['monotonic-reads', 'violated', '0? add 1; 2 add 2; 1 read -> #{1 2}; 1 read -> #{2}'],
  ['strict-serializable', 'violated', '1 read [0 nil] -> [0 #{1}]; 0? add [0 1]'],
])('values that were not committed, %s: %s, %s', async (consistency, verdict, history) => {
  expect(await check(asEdn(history), { consistency })).toMatchObject({ verdict });
});

test.each<[consistency: ConsistencyModel, verdict: string, history: string]>([
  // One client's writes are ordered. The writes of two clients are ordered only by real time.
  ['read-your-writes', 'violated', '0 write 1; 0 write 2; 0 read -> 1'],
  ['read-your-writes', 'valid', '0 write 1; 0 write 2; 1 read -> 1'],
  ['monotonic-reads', 'violated', '0 write 1; 0 write 2; 1 read -> 2; 1 read -> 1'],
  ['monotonic-reads', 'valid', '0 write 1; 2 write 2; 1 read -> 2; 1 read -> 1'],
  ['monotonic-reads', 'valid', '0 write 1; 0 write 2; 1 read -> 2; 2 read -> 1'],
  ['strong-session-serializable', 'violated', '0 write 1; 0 write 2; 1 read -> 2; 1 read -> 1'],
  ['serializable', 'valid', '0 write 1; 0 write 2; 1 read -> 2; 1 read -> 1'],
])('registers, %s: %s, %s', async (consistency, verdict, history) => {
  const checked = await check(asEdn(history), { consistency });
  expect(checked).toMatchObject({ verdict });
  const [result] = checked.results;
  expect(result !== undefined && 'satisfies' in result && result.satisfies?.includes(consistency)).toBe(verdict === 'valid');
});

test('a versioned register begins with the given value, at the given version or at any', async () => {
  const history = asEdn('1 read [nil nil] -> [57 :a]; 0 write [nil 3] -> [58 3]');
  const verdictWith = async (initial: unknown) => (await check(history, { initial })).verdict;
  expect(await Promise.all([':a', [57, ':a'], [56, ':a'], ':b'].map(verdictWith))).toEqual([
    'valid',
    'valid',
    'violated',
    'violated',
  ]);
});
