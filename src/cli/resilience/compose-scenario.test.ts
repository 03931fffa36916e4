import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../testing/scenario-folder.ts';
import { composeScenarioSource, describeFiles } from './compose-scenario.ts';

const folder = scenarioFolder('compose-scenario');

test('the scenario has the files, the port and the request, but no secret header', () => {
  const headers = { Host: 'shop.test', Authorization: 'Bearer abcdef123456' };
  const requests = [{ kind: 'http', url: '/orders', method: 'POST', body: '{"item":"tea"}', headers }] as const;
  const load = { files: ['/p/compose.yaml', '/p/test.yaml'], traffic: { requests }, service: 'my-api', port: 8_080 };
  const { source, variables } = composeScenarioSource(load, '/p/results/a.ts');
  expect(source).toContain(
    "compose(['../compose.yaml', '../test.yaml'], { 'my-api': { port: 8080, job: false } }, { requestsTo: 'my-api', ports: 'free' })",
  );
  expect(source).toContain(`body: '{"item":"tea"}', headers: { Host: 'shop.test', Authorization: HEADER_AUTHORIZATION }`);
  expect([source.includes('abcdef'), variables]).toEqual([false, { HEADER_AUTHORIZATION: 'Bearer abcdef123456' }]);
});

test('a folder brings its override file, and a file does not', () => {
  const [main, override] = [join(folder.path, 'compose.yaml'), join(folder.path, 'compose.override.yml')];
  for (const path of [main, override]) writeFileSync(path, '');
  expect(describeFiles({ files: [folder.path] })).toBe(`Compose reads ${main}, ${override}.`);
  expect(describeFiles({ files: [main] })).toBe(`Compose reads ${main}.`);
});

test.each([
  { requests: [{ kind: 'http', url: '/', followRedirects: true }] },
  { openApi: { imports: [], declarations: '', workload: '{}' } },
])('the load of %j follows no redirect out of the system', (traffic) => {
  expect(composeScenarioSource({ files: ['/p/compose.yaml'], traffic }, '/p/a.ts').source).toContain('redirectOrigins: []');
});
