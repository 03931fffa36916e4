import { expect, test } from 'vitest';
import { selectTestFiles, type TestFileEvidence } from './test-files.ts';

function classify(path: string, text: string, more: Partial<TestFileEvidence> = {}): string {
  const evidence = { listed: [], command: 'node ./tests/run.mjs', serverFiles: [], readText: () => text, ...more };
  return Object.entries(selectTestFiles([path], evidence)).find(([, paths]) => paths.length > 0)?.[0] ?? 'server';
}

test.for([
  ['tests/seed.sql', '', 'certain'],
  ['tests/run.mjs', '', 'certain'],
  ['internal/api/api_test.go', '', 'certain'],
  ['web/e2e/login.ts', "import { expect } from '@playwright/test';", 'certain'],
  ['src/app/cart.spec.ts', "  it('adds', () => {});", 'certain'],
  ['shop/test_cart.py', 'def test_add(page):\n  add(page)\n  assert page.total', 'certain'],
  ['src/test/java/CartIT.java', 'import org.junit.Test;', 'certain'],
  ['tests/helpers.js', 'export function seed() {}', 'assumed'],
  ['lab_tests/views.py', 'def test_results(request):\n  return render(request)', 'assumed'],
  ['lab_tests/list.sql', '', 'assumed'],
  ['src/ab-test.ts', "if (pattern.test('a')) query();", 'assumed'],
  ['server.js', '', 'server'],
  ['app/api/tests/route.ts', '', 'server'],
  ['app/models/lab_test.rb', '', 'server'],
  ['shop/views/test_results.py', '', 'server'],
  ['contests/list.py', '', 'server'],
  ['package.json', '', 'server'],
] as const)('%s with the text %j is %s', ([path, text, expected]) => {
  expect(classify(path, text)).toBe(expected);
});

test("a file on a server's command line stays with its commit", () => {
  expect(classify('tests/settings.json', '', { serverFiles: ['tests/settings.json'] })).toBe('server');
});

test("the user's list overrules the names", () => {
  const listed = ['./qa/', '!qa/server', '!tests/seed.sql'];
  const paths = ['qa/login.js', 'qa/server/main.js', 'tests/seed.sql', 'qatar.js'];
  expect(paths.map((path) => classify(path, '', { listed }))).toEqual(['certain', 'server', 'server', 'server']);
});
