// Plays the load of an application as a test command: parallel workers run its iterations as tests, in an order of their own.

import type { SuiteOrder, TestSuite } from '../../../src/harness/systems/suite/test-suite.ts';
import { type Clock, sleep } from '../../../src/runtime/clock.ts';
import type { Random } from '../../../src/runtime/random.ts';
import type { RouteProgram } from '../model/program.ts';
import { iterate, TEST_COUNT, TEST_WORKERS } from '../model/traffic.ts';
import type { VirtualServices } from './services.ts';

interface SuiteTarget {
  readonly services: VirtualServices;
  readonly member: string;
  /** Returns the routes that the tests know: those of their own commit, or of the other. */
  readonly listRoutes: (isReplaced: boolean) => readonly RouteProgram[];
  readonly clock: Clock;
  readonly random: Random;
}

const START_MS = 800;
const MAX_THINK_MS = 10;
const RETRY_CHANCE = 0.05;

export function createSuite({ services, member, listRoutes, clock, random }: SuiteTarget): TestSuite {
  async function runTest(number: number, { traffic, replacedFiles }: SuiteOrder): Promise<void> {
    const requests = iterate(listRoutes((replacedFiles?.size ?? 0) > 0), number);
    for (let next = requests.next(); next.done !== true;) {
      const { method, url: target, json } = next.value;
      await sleep(clock, MAX_THINK_MS * random.float());
      const end = await traffic.admit({ member, method, target, readBody: () => json && Buffer.from(JSON.stringify(json)) });
      const body = await services.send(next.value);
      end({ status: body === undefined ? 404 : 200, bytes: 120 + JSON.stringify(body ?? {}).length, isStream: false });
      if (body === undefined) throw new Error('not found');
      next = requests.next(body);
    }
  }
  return {
    async run(order) {
      const numbers = Array.from({ length: TEST_COUNT }, (_, at) => (random.chance(RETRY_CHANCE) ? [at, at] : [at])).flat();
      let failure: string | undefined;
      const work = async (): Promise<void> => {
        while (numbers.length > 0) {
          const [number = 0] = numbers.splice(Math.floor(numbers.length * random.float()), 1);
          await runTest(number, order).catch(() => (failure = 'exit code 1'));
        }
      };
      await sleep(clock, START_MS);
      await Promise.all(Array.from({ length: TEST_WORKERS }, work));
      return {
        failure,
        lastLines: [],
        missed: [],
        hasAskedForDocker: false,
        isPrivate: true,
        otherStatements: 0,
        keptFiles: 0,
        serverFiles: [],
        notes: [],
      };
    },
  };
}
