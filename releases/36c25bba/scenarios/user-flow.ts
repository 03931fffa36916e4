import { defineScenario, reference } from '@windtunnel/harness/scenario';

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
