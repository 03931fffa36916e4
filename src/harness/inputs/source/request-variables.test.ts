import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { parseSelector } from '../../explore/resilience/selector.ts';
import type { HttpWorkload } from '../../scenario/scenario.ts';
import { parseInvocation } from '../../../cli/command.ts';
import { http, httpRequest } from '../../../cli/commands/http.ts';
import { scenarioFolder } from '../../../cli/testing/scenario-folder.ts';
import { provideValues, RequestVariables } from './request-variables.ts';

const folder = scenarioFolder('request-variables');
afterEach(() => void vi.unstubAllEnvs());

async function writeModule(url: string, args: readonly string[]) {
  writeFileSync(join(folder.path, 'bytes'), Buffer.from('ZQ\0\xff', 'latin1'));
  const invocation = parseInvocation(
    http,
    args.map((arg) => arg.replace('@', `@${folder.path}/`)),
  );
  const workload = { ...((await httpRequest('http://localhost/', invocation)).workload as HttpWorkload), url };
  const variables = new RequestVariables();
  const expression = variables.writeWorkload(workload, 'url1');
  const [file, source] = [join(folder.path, 'request.mjs'), `${variables.writeDeclarations()}export default ${expression};`];
  writeFileSync(file, source);
  return { workload, file, source, values: variables.values };
}

test.each([
  ['URL1_QUERY REQUEST_BODY', '/login?api_key=ZQ', ['--json', '{"password":"ZQ é"}']],
  ['URL1_QUERY REQUEST_BODY', '/?pin=12', ['-d', 'password=tea']],
  ['REQUEST_BODY', '/', ['--data-raw', '<a>ZQ</a>']],
  ['REQUEST_BODY_FILE', '/', ['--data-binary', '@bytes']],
  ['REQUEST_BODY_FILE', '/', ['-d', 'ZQ'.repeat(100_000)]],
  ['FORM_A FORM_A_2', '/', ['-F', 'a=ZQ1', '-F', 'a=ZQ2', '-F', 'item=tea', '-F', 'é=']],
  ['FORM_A FORM_PHOTO_FILE', '/', ['-F', 'a=ZQé', '-F', 'photo=@bytes']],
  ['HEADER_COOKIE HEADER_X_A HEADER_X_A_2 HEADER_AUTHORIZATION', '/', ['-ba=ZQ', '-Hx-a: ZQ1', '-Hx_a: ZQ2', '-uZQ:ZQ']],
  ['', '/items?page=2&q=tea', ['--json', '{"item": "tea", "count": 2}']],
])("the source gives the same request with the variables '%s'", async (names, url, args) => {
  const { workload, file, source, values } = await writeModule(url, args);
  expect(source).not.toMatch(/ZQ|WlE/);
  expect(Object.keys(values).join(' ')).toBe(names);
  vi.stubEnv('TMPDIR', folder.path);
  for (const [name, value] of Object.entries(provideValues(values))) vi.stubEnv(name, value);
  expect(((await import(file)) as { default: unknown }).default).toEqual(workload);
});

test('the source names all missing variables', async () => {
  const { file } = await writeModule('/login?k=ZQ', ['--json', '{"password":"ZQ"}']);
  await expect(import(file)).rejects.toThrow(
    'set URL1_QUERY to the query of /login (k=*** with your values); REQUEST_BODY to the body of the request',
  );
});

test('a selector is quoted without the secrets of its URL', () => {
  expect(parseSelector('db=GET /a?k=ZQ', 'optional', ['db']).text).toBe('db=GET /a?k=***');
});
