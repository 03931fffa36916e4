// Counters, and generators of ids and timestamps.

import type { Random } from '../../../../runtime/random.ts';
import type { SimulatedCall, SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, type Script, scripted } from './row.ts';

/** All amounts are positive, so the total never falls. */
function counter(random: Random, amounts: readonly number[], failRate: number): Script {
  let total = 0;
  let offered = 0;
  const read: SimulatedCall = { f: 'read', value: null, apply: () => total };
  const add = (): SimulatedCall => {
    const value = random.pick(amounts);
    offered += value;
    return { f: 'add', value, apply: () => ((total += value), value) };
  };
  return {
    failRate,
    *turn(): SimulatedClient {
      yield random.chance(0.5) ? add() : read;
    },
    *end(): SimulatedClient {
      yield { ...read, final: true };
    },
    plants: {
      *'lost addition'(): SimulatedClient {
        const before = yield read;
        const lost = add();
        yield answering(lost, lost.value);
        yield answering(read, before);
      },
      *'read that goes back'(): SimulatedClient {
        const before = (yield read) as number;
        yield answering(read, before - Math.min(...amounts));
      },
      *'total that nobody added'(): SimulatedClient {
        yield { ...read, apply: () => 2 * offered + 1_000 };
      },
      // Only for even amounts. The total is within all bounds.
      *'odd total'(): SimulatedClient {
        yield { ...read, apply: () => total + 1 };
      },
    },
  };
}

function generator(): Script {
  let last = 0;
  const generate: SimulatedCall = { f: 'generate', value: null, apply: () => (last += 2) };
  return {
    *turn(): SimulatedClient {
      yield generate;
    },
    plants: {
      *repeat(): SimulatedClient {
        yield answering(generate, yield generate);
      },
      *'step back'(): SimulatedClient {
        yield answering(generate, ((yield generate) as number) - 1);
      },
    },
  };
}

const OF_COUNTERS = ['lost addition', 'read that goes back', 'total that nobody added'];

export const NUMBER_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'counter', variant: 'amounts of 1 to 5', anomalies: OF_COUNTERS }, ({ random }) =>
    counter(random, [1, 2, 3, 4, 5], 0),
  ),
  scripted(
    { model: 'counter', variant: 'even amounts, 1 % unanswered', anomalies: [...OF_COUNTERS, 'odd total'] },
    ({ random }) => counter(random, [2, 4, 6, 8, 10], 0.01),
  ),
  scripted({ model: 'counter', variant: 'increments, 1 % unanswered', anomalies: OF_COUNTERS }, ({ random }) =>
    counter(random, [1], 0.01),
  ),
  scripted({ model: 'unique-ids', anomalies: ['repeat'] }, generator),
  scripted({ model: 'timestamps', anomalies: ['repeat', 'step back'] }, generator),
];
