// Teaches what a user flow is: a function whose steps are timed separately, with pauses in which
// the user thinks. Look at the rows of the steps, and at the response time of the flow, which is
// that of its steps without the second of thinking. Twenty users make hardly twenty requests a
// second, because each of them reads before it buys.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

/** Runs a statement over HTTP. @throws Error with the server's message */
async function query(server: string, text: string, signal: AbortSignal): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`http://${server}/query`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ query: text }),
    signal,
  });
  if (!answer.ok) throw new Error(await answer.text());
}

export default defineScenario({
  name: 'user-flow',
  description: 'Twenty users open a shop over HTTP, read for a second, and buy.',
  system: reference({ nodes: 1, links: false }),
  operationTimeout: '5s',
  loads: {
    customers: {
      executor: 'constant-vus',
      vus: 20,
      duration: '12s',
      workload: {
        kind: 'function',
        run: async ({ step, pause, random, httpEndpoints: [server = ''], signal }) => {
          await step('open', () => query(server, 'create table if not exists orders (item integer)', signal));
          await pause('1s');
          await step('buy', () => query(server, `insert into orders values (${random.integer(1, 100)})`, signal));
        },
      },
    },
  },
  thresholds: { 'response_time{operation:buy}': ['p(90)<500'], operations_failed: ['rate<0.01'] },
});
