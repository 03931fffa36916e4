import { expect, test } from 'vitest';
import { openServer, runScript } from '../testing/run-script.ts';

test('an assertion of k6chaijs is a check, and a failed one ends only its describe', async () => {
  const server = await openServer();
  const run = await runScript(`import http from 'k6/http';
    import chai, { describe, expect } from 'https://jslib.k6.io/k6chaijs/4.3.4.3/index.js';
    export const options = { thresholds: { 'checks{group:::bad}': ['rate==1'] } };
    export default function () {
      const results = [
        describe('good', () => {
          const response = http.get('${server.origin}/');
          expect(response.status, 'status').to.equal(200);
          expect(response).to.have.validJsonBody();
          expect({ a: 1 }).to.not.have.property('b');
        }),
        describe('bad', () => { expect(false, 'flag').to.be.true; http.get('${server.origin}/never') }),
        describe('broken', () => { throw 'no stock' }),
      ];
      chai.config.aggregateChecks = false;
      http.get('${server.origin}/' + results);
      expect(1).to.be.above(2);
    }`);
  expect(run.checks).toEqual({
    'good › expected status to equal 200': [1],
    'good › has valid json body': [1],
    "good › expected ${this} to not have property 'b'": [1],
    'bad › expected flag to be true': [0],
    'broken › Exception raised "no stock"': [0],
    'expected 1 to be above 2': [0],
  });
  expect(server.lines()).toEqual(['GET /', 'GET /true,false,false']);
  expect(run.observed).toEqual({ 'checks{group:::bad}': 0 });
  expect(run.errors).toEqual([expect.stringContaining('expected 1 to be above 2')]);
});

test('a session of httpx adds its address, headers and tags to requests', async () => {
  const server = await openServer();
  const run = await runScript(`import { Get, Httpx } from 'https://jslib.k6.io/httpx/0.1.0/index.js';
    export const options = { thresholds: { 'http_reqs{team:a}': ['count>0'] } };
    const session = new Httpx({ baseURL: '${server.origin}/api', headers: { a: '1' }, timeout: 20000 });
    export default function () {
      session.addHeader('b', session.post('/login', 'me').json('body'));
      session.addTag('team', 'a');
      session.delete('/item', null, { headers: { a: '2' } });
      session.clearHeader('a');
      session.batch([new Get('/list')], { headers: { b: 'you' } });
    }`);
  expect(server.received.map(({ line, headers }) => [line, headers['a'], headers['b']])).toEqual([
    ['POST /api/login', '1', undefined],
    ['DELETE /api/item', '2', 'me'],
    ['GET /api/list', undefined, 'you'],
  ]);
  expect(run).toMatchObject({ errors: [], notes: [], observed: { 'http_reqs{team:a}': 2 } });
});

test('a plugin of Chai belongs to its user, and exitOnError aborts the test', async () => {
  const source = (body: string) => `import chai, { describe, expect } from 'https://jslib.k6.io/k6chaijs/4.5.0.1/index.js';
    chai.config.exitOnError = true;
    chai.use(({ Assertion }) => Assertion.addMethod('mine', function () { new Assertion(this._obj, 'id').to.equal(__VU) }));
    export default function () { ${body} }`;
  expect((await runScript(source('expect(__VU).to.be.mine()'), { users: 2 })).checks).toEqual({
    'expected id to equal 1': [1],
    'expected id to equal 2': [1],
  });
  const aborted = await runScript(source("describe('a', () => expect(9).to.be.mine()); expect(1).to.equal(1)"));
  expect(aborted.checks).toEqual({ 'a › expected id to equal 1': [0] });
  expect(aborted.result.stops).toMatchObject([{ kind: 'abort' }]);
});

test('a subclass of httpx sees every request, and the short methods have async forms', async () => {
  const server = await openServer();
  const { errors } = await runScript(`import { Httpx } from 'https://jslib.k6.io/httpx/0.1.0/index.js';
    class Api extends Httpx { request(method, url, ...rest) { return super.request(method, url + '?' + method, ...rest) } }
    const api = new Api({ baseURL: '${server.origin}' });
    export default async function () { api.get('/' + (await api.asyncPut('/a')).status) }`);
  expect([errors, server.lines()]).toEqual([[], ['PUT /a', 'GET /200?GET']]);
});
