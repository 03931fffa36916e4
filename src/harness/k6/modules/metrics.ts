// The module `k6/metrics`.

import type { OwnKind } from '../../workloads/measures.ts';
import type { Exports } from '../loading/instances.ts';
import type { Tags } from '../series.ts';
import type { ScriptUser } from '../user.ts';
import type { MetricKind } from '../../result/parts/script.ts';

/** The kind under which the screen and the page show each type of metric. */
const SHOWN_AS: Readonly<Record<MetricKind['type'], OwnKind>> = {
  counter: 'counter',
  gauge: 'trend',
  rate: 'rate',
  trend: 'trend',
};

class Metric {
  readonly name: string;
  readonly add: (value: unknown, tags?: Tags) => boolean;

  constructor(user: ScriptUser, type: MetricKind['type'], given: unknown, isTime: unknown) {
    const name = String(given);
    user.requireInit(`the metric '${name}'`);
    user.script.declareMetric(name, { type, contains: isTime ? 'time' : 'default' });
    this.name = name;
    this.add = (value, tags) => {
      user.requireRunning(`add of the metric '${name}'`);
      const number = value === null ? NaN : Number(value);
      if (!Number.isFinite(number)) {
        const problem = `the metric '${name}' was given a value that is not a number`;
        if (user.script.options.throw) throw new TypeError(`${problem}: ${String(value)}`);
        user.note(`${problem}, which was left out`);
        return false;
      }
      const sample = type === 'rate' ? Number(number !== 0) : number;
      user.record(name, sample, tags);
      if (type !== 'counter' || sample >= 0) user.show(SHOWN_AS[type], name, sample);
      return true;
    };
  }
}

export function metrics(user: ScriptUser): Exports {
  const classOf = (type: MetricKind['type']): unknown =>
    class extends Metric {
      constructor(name: unknown, isTime: unknown) {
        super(user, type, name, isTime);
      }
    };
  return { Counter: classOf('counter'), Gauge: classOf('gauge'), Rate: classOf('rate'), Trend: classOf('trend') };
}
