// Connects the driver of one workload, without a scenario's module.

import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { closedLoop, scenarioOf } from '../../load/users/testing/fake-server.ts';
import type { Call, NumberedAction } from '../action.ts';
import type { Closable, Driver, DriverContext } from '../driver.ts';
import { type Workload, workloadKind } from '../registry.ts';
import { LoadUsers } from '../users/load-users.ts';

export type TestDriver<Operation = NumberedAction> = Driver<Operation> & Closable;

/** Shares nothing between drivers. */
export function contextOf(more: Partial<DriverContext> = {}, made: Closable[] = []): DriverContext {
  const context: DriverContext = {
    load: 'a',
    executor: 'constant-vus',
    endpoints: [],
    httpEndpoints: [],
    names: [],
    namespace: '',
    store: undefined,
    timeoutMs: 30_000,
    preparesSystem: true,
    clock: systemClock,
    random: new Random(1),
    functionRandom: new Random(1),
    users: new LoadUsers({
      load: more.load ?? 'a',
      clock: more.clock ?? systemClock,
      random: more.functionRandom ?? new Random(1),
    }),
    async shared(connect) {
      const connection = await connect(context);
      made.push(connection);
      return connection;
    },
    ...more,
  };
  return context;
}

export async function driverOf<Operation extends NumberedAction | Call = NumberedAction>(
  written: Workload,
  more: Partial<DriverContext> = {},
): Promise<TestDriver<Operation>> {
  const { workload } = known(scenarioOf({ a: closedLoop(1, '10s', { workload: written }) }).loads['a'], 'the load');
  const made: Closable[] = [];
  const driver = await workloadKind(workload.kind).connect(workload, contextOf(more, made), written);
  const close = driver.close?.bind(driver);
  return Object.assign(driver, {
    async close() {
      await close?.();
      for (const connection of made) await connection.close();
    },
  });
}
