import { defineScenario, external, type FormValue, type SubmitOptions, submitForm } from '@windtunnel/harness/scenario';

const values: Record<string, FormValue> = { user: 'ann' };
const options: SubmitOptions = { name: 'sign in', add: { source: 'test' }, expectRedirect: '/home', expectFormGone: true };

export default defineScenario({
  name: 'sign-in',
  description: 'A user signs in with a form, asks for the cart, and looks for events.',
  system: external({ httpEndpoints: ['127.0.0.1:3000'] }),
  clients: { http: { connectionsPer: 'iteration', connections: 2 } },
  warmup: '0s',
  generators: 1,
  loads: {
    users: {
      executor: 'shared-iterations',
      vus: 1,
      iterations: 2,
      maxDuration: '1m',
      workload: {
        kind: 'function',
        async run({ http }) {
          await submitForm(http, await http.get('/login'), values, options);
          await http.post('/graphql', {
            graphql: true,
            json: { query: 'query GetCart { cart }', variables: { id: 2n ** 53n + 1n } },
          });
          await http.stream('/events', { allowEmpty: true });
        },
      },
    },
  },
});
