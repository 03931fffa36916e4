import { defineScenario, processes } from '@windtunnel/harness/scenario';

const STORE = `require('node:http').createServer((_, response) => response.end('{}')).listen(process.env.PORT, '127.0.0.1');`;

const API = `
  const { PORT, STORE } = process.env;
  require('node:http').createServer(async (_, response) => {
    const stored = await (await fetch('http://' + STORE + '/records')).text();
    response.setHeader('content-type', 'application/json').end(stored);
  }).listen(PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'articles',
  description: 'A GraphQL operation is part of the name of its route, and a renamed request keeps its threshold.',
  system: processes({
    store: { command: ['node', '--eval', STORE] },
    api: { command: ['node', '--eval', API], env: ({ address }) => ({ STORE: address('store') }) },
  }),
  passes: 'both',
  warmup: '0s',
  operationTimeout: '1m',
  generators: 1,
  loads: {
    readers: {
      executor: 'shared-iterations',
      vus: 1,
      iterations: 20,
      workload: {
        kind: 'function',
        async run({ http }) {
          await http.post('/graphql', { json: { operationName: 'GetArticle', query: 'query GetArticle { title }' } });
          await http.get('/articles', { name: 'articles', formerName: 'posts' });
        },
      },
    },
  },
  thresholds: { 'requests_failed{name:posts}': ['rate==0'] },
});
