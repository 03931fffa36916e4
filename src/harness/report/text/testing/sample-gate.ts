// A gate that has one of everything that its report can show.

import { type Gate, GATE_VERSION, gateSchema } from '../../../result/documents/gate.ts';
import { gateRow, type CountRow, type TimedRow } from '../../../result/documents/rows.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { answerGate } from '../../../verdict/gate-questions.ts';
import { regressionWords } from '../gate/gate-format.ts';

/** Returns a timed row that has passed through the schema. */
export function sampleRow(
  experiment: string,
  verdict: TimedRow['verdict'],
  ratio: number,
  more: Partial<TimedRow> = {},
): TimedRow {
  const rounds = Array.from({ length: 10 }, () => Math.log(ratio));
  const { load, part, figure = '' } = more;
  const row: TimedRow = {
    type: 'timed',
    kind: 'microbenchmark',
    id: [experiment, load && `${load}:`, part, figure].filter(Boolean).join(' '),
    experiment,
    figure,
    measure: 'time',
    unit: 'ns',
    better: 'lower',
    verdict,
    base: 100,
    head: 100 * ratio,
    first: { rounds, judged: 10, ratio, interval: [0.97 * ratio, 1.03 * ratio], confidence: 0.99, pSlower: 0.5, pFaster: 0.5 },
    seconds: 8,
    ...more,
  };
  gateRow.parse(row);
  return row;
}

/** Gives a gate the questions that its rows raise, and passes it through the schema. */
export function withQuestions(gate: Omit<Gate, 'questions'>): Gate {
  return gateSchema.parse({ ...gate, questions: answerGate(gate, regressionWords(gate)) });
}

/** @param name is added to every text that a user or a benchmark chooses */
export function sampleGate(name = ''): Gate {
  const acceptance = { benchmark: `log/append${name}`, ratio: 1.2, reason: `checksums${name}`, commit: '0123456' };
  const parts = [{ part: `api: SELECT ?${name}`, baseMs: 5, headMs: 25 }];
  return withQuestions({
    schema: 'windtunnel-gate',
    schemaVersion: GATE_VERSION,
    id: '20261128T000000Z-0123456-gate',
    status: 'complete',
    startedAt: '2026-11-28T00:00:00.000Z',
    finishedAt: '2026-11-28T00:01:00.000Z',
    command: ['gate', '--base', 'main'],
    environment: sampleRun().environment,
    base: { ref: `main${name}`, commit: '89abcdef', dirty: false },
    head: { commit: '01234567', dirty: true },
    seed: 7,
    budgetSeconds: 600,
    pinnedTo: [0, 1],
    injected: { kind: `work${name}`, share: 0.2 },
    counting: { valgrind: `3.19.0${name}`, timed: [`pool/with${name}`] },
    subjects: [
      sampleRow(`pricing/vat${name}`, 'same', 1),
      sampleRow(`pricing/total${name}`, 'slower', 3, {
        edited: true,
        grown: [{ name: `total index.ts${name}`, base: 90, head: 290 }],
      }),
      sampleRow('steady', 'slower', 1.2, {
        figure: `p50${name}`,
        isTotal: true,
        kind: 'scenario',
        unit: 'ms',
        growth: [{ scenario: `steady${name}`, phase: 'baseline', bucket: 'p50', baseMs: 100, headMs: 120, parts }],
      }),
      sampleRow(acceptance.benchmark, 'accepted', 1.15, { acceptance }),
      sampleRow(`log/replay${name}`, 'undecided', 1.3, { reason: `cut short by the budget${name}` }),
      sampleRow(`log/trim${name}`, 'undecided', 1.02, { reason: `cut short by the budget${name}`, harmless: true }),
    ],
    counts: [
      {
        benchmark: `raft/propose${name}`,
        count: `messages${name}`,
        base: { counted: 4, operations: 1 },
        head: { counted: 5, operations: 1 },
        verdict: 'more',
      },
    ],
    added: [`search/new${name}`, 'search/newer'],
    removed: [`search/old${name}`],
    broken: [{ side: 'base', file: 'bench/x.ts', error: `bench/x.ts cannot be loaded${name}` }],
    skipped: [{ file: `bench/y.ts${name}`, reason: `it exports no suite${name}` }],
    lapsed: [{ ...acceptance, benchmark: `log/sync${name}` }],
    unused: [{ ...acceptance, benchmark: `log/read${name}` }],
    exit: { code: 94, reasons: [`pricing/total is slower: x3${name}`] },
  });
}

/** A gate of a script that found an N+1 query. @param name is added to the route and the statement */
export function sampleServiceGate(name = ''): Gate {
  const time = { kind: 'scenario', unit: 'ms', load: 'default', figure: 'p50' } as const;
  const statement = { kind: 'statement', name: `SELECT * FROM items WHERE order_id = ?${name}`, service: 'db' } as const;
  const count = (route: string, verdict: CountRow['verdict'], head: number): CountRow => ({
    type: 'count',
    kind: 'scenario',
    id: `shop default: ${route} statements`,
    experiment: 'shop',
    load: 'default',
    part: route,
    figure: 'statements',
    measure: 'calls',
    unit: 'per operation',
    better: 'lower',
    verdict,
    base: 1,
    head,
    ratio: head,
    counted: { route, quantity: 'statements', requests: 5, limit: 4 },
    causes: [{ ...statement, unit: 'calls', base: 0, head: head - 1 }],
  });
  const subjects = [
    sampleRow('shop', 'slower', 30, {
      ...time,
      part: `GET /orders${name}`,
      causes: [{ ...statement, unit: 'ms', base: 0, head: 2_800 }],
    }),
    count(`GET /orders${name}`, 'slower', 21),
    count('GET /cart', 'same', 2),
    sampleRow('shop', 'undecided', 1.13, {
      ...time,
      part: 'GET /cart',
      base: 37.2,
      head: 28.3,
      typical: { base: 30, head: 33.9 },
      reason: 'cut short',
    }),
    sampleRow('shop', 'undecided', 1.05, { ...time, part: 'GET /', reason: 'cut short' }),
  ];
  const reasons = subjects.filter(({ verdict }) => verdict !== 'same').map(({ id, verdict }) => `${id} is ${verdict}`);
  const empty = {
    injected: undefined,
    counting: undefined,
    counts: [],
    added: [],
    removed: [],
    broken: [],
    skipped: [],
    lapsed: [],
    unused: [],
  };
  const scenarios = [{ name: 'shop', turnMs: 2_000, measures: ['time' as const], countedRoutes: 3 }];
  return withQuestions({ ...sampleGate(), ...empty, scenarios, subjects, exit: { code: 94, reasons } });
}
