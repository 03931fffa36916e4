// The log store under load. The variable CASE has its habit, and more options of the scenario.

import { type ClientContext, defineFault, defineScenario, processes } from '@windtunnel/harness/scenario';

const {
  habit = 'careful',
  settings,
  duration = '2500ms',
  ...more
} = JSON.parse(process.env['CASE'] ?? '{}') as {
  habit?: string;
  settings?: object;
  duration?: '1s';
};

const client = ({ http }: ClientContext) => ({
  add: (number: number) => http.post(`/${number}`),
  readAll: async () => (await http.get('/')).json() as unknown,
});

/** A busy machine can delay the end of one fault until another has begun. This fault makes them meet every time. */
export const restartInPowerFailure = defineFault({
  kind: 'restart-in-power-failure',
  summary: 'a crashed member is started while its disk loses power',
  provenBy: 'how the power failure found the member',
  befalls: 'member',
  needs: ['processes', 'simulatedDisks'],
  impact: 'out',
  async begin({ members: [member = ''], system }) {
    await system.processes.crash(member);
    const [[loss]] = await Promise.all([system.simulatedDisks.cutPower([{ member }]), system.processes.restart(member)]);
    return { proof: () => [{ holds: loss !== undefined, text: loss?.how ?? 'it was down' }] };
  },
});

export default defineScenario({
  name: 'log-store',
  description: 'A small store meets faults of its disk.',
  system: processes({ store: { command: ({ data }) => [process.execPath, 'log-store.ts', data, habit] } }, settings),
  warmup: '0s',
  recovery: '100ms',
  loads: { numbers: { executor: 'constant-vus', vus: 2, duration, workload: { kind: 'set', client } } },
  thresholds: { operations_failed: ['rate<1'] },
  ...more,
});
