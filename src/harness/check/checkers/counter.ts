import { findImpossibleRead } from '../invariants/counter.ts';
import { counterModel } from '../models/objects.ts';
import { OperationStore } from '../linearizability/operation-store.ts';
import { type Checker, linearizable } from './checker.ts';

export const counter: Checker = {
  model: 'counter',
  examine({ initial: [first], nilReadIsUnknown }) {
    const initial = typeof first === 'number' ? first : 0;
    const sink = new OperationStore();
    const { check } = linearizable(sink, [counterModel(initial, nilReadIsUnknown)]);
    return {
      sink,
      async check(limits) {
        for (const key of sink.keys) {
          const found = findImpossibleRead(sink.operationsOf(key), initial);
          if (found !== undefined) return [found];
        }
        return check(limits);
      },
    };
  },
};
