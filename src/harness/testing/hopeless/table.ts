// The exit code of every kind of workload against every kind of hopeless system. verdict/hopeless.test-d.ts has it compiled.

import { EXIT } from '../../../runtime/exit-code.ts';
import type { CheckedInput, OwnKind, Workload } from '../../workloads/registry.ts';

export const FLAWS = ['fails everything', 'keeps nothing', 'never responds', 'dies'] as const;
export type Flaw = (typeof FLAWS)[number];

/** The kinds of users absorb any name with a '-', such as 'unique-ids', so the checked kinds are named apart. */
export type BuiltInKind = CheckedInput['kind'] | Exclude<Workload['kind'], OwnKind>;

export type Failing = Exclude<(typeof EXIT)[keyof typeof EXIT], typeof EXIT.passed>;

/** For a workload that never reads back what it has written, and so cannot tell whether the system keeps it. */
export const READS_NOTHING_BACK = 'reads nothing back';

export type Row = Readonly<
  Record<Exclude<Flaw, 'keeps nothing'>, Failing> & { 'keeps nothing': Failing | typeof READS_NOTHING_BACK }
>;

const { thresholds: FAILED, violated: VIOLATED } = EXIT;

export const EXIT_CODES: Readonly<Record<BuiltInKind, Row>> = {
  registers: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  set: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  append: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  transactions: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  // These two end before the load, because the accounts cannot be opened, and the queue cannot be shown to be empty.
  bank: { 'fails everything': EXIT.error, 'keeps nothing': VIOLATED, 'never responds': EXIT.error, dies: FAILED },
  queue: {
    'fails everything': EXIT.configuration,
    'keeps nothing': VIOLATED,
    'never responds': EXIT.configuration,
    dies: FAILED,
  },
  log: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  lock: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  counter: { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  'unique-ids': { 'fails everything': FAILED, 'keeps nothing': VIOLATED, 'never responds': FAILED, dies: FAILED },
  sql: { 'fails everything': FAILED, 'keeps nothing': READS_NOTHING_BACK, 'never responds': FAILED, dies: FAILED },
  http: { 'fails everything': FAILED, 'keeps nothing': READS_NOTHING_BACK, 'never responds': FAILED, dies: FAILED },
  grpc: { 'fails everything': FAILED, 'keeps nothing': READS_NOTHING_BACK, 'never responds': FAILED, dies: FAILED },
  websocket: { 'fails everything': FAILED, 'keeps nothing': READS_NOTHING_BACK, 'never responds': FAILED, dies: FAILED },
  function: { 'fails everything': FAILED, 'keeps nothing': READS_NOTHING_BACK, 'never responds': FAILED, dies: FAILED },
  mix: { 'fails everything': FAILED, 'keeps nothing': READS_NOTHING_BACK, 'never responds': FAILED, dies: FAILED },
};
