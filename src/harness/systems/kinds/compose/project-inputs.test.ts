import { mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import type { ModelService } from './model.ts';
import { describeProjectInputs } from './project-inputs.ts';

const root = realpathSync(makeTemporaryFolder('inputs'));
afterAll(() => rmSync(root, { recursive: true }));
const FILES = ['README.md', 'package.json', 'src/a.md'];
mkdirSync(join(root, 'src'));
for (const file of FILES) writeFileSync(join(root, file), '');
symlinkSync('src', join(root, 'link'));

function listUsed(api: ModelService, files = FILES): string[] {
  const inputs = describeProjectInputs({ model: { services: { api } }, directory: root }, root);
  return files.filter((file) => inputs?.uses(join(root, file)) !== false);
}

test.for<[string, string, string[]]>([
  ['FROM node:26\nCOPY . .', '', FILES],
  ['FROM node:26\nCOPY . .', '*.md', ['package.json', 'src/a.md']],
  ['FROM node:26\nCOPY . .', '/src/\nDockerfile', ['README.md', 'package.json']],
  ['FROM node:26\nCOPY . .', '*.md\n!README.md', FILES],
  [
    'FROM node AS a\ncopy --chown=1 package*.json \\\n# why\n src ./\nFROM a\nCOPY --from=a . .',
    '',
    ['package.json', 'src/a.md'],
  ],
  ['FROM node\nADD link /', '', ['src/a.md']],
  ['FROM node\nCOPY $SOURCE /', '', FILES],
  ['FROM node\nCOPY ["src","/"]', '', FILES],
  ['FROM node\nRUN --mount=target=/src make', '', FILES],
  ['FROM node:onbuild', '', FILES],
  ['FROM company/base', '', FILES],
])('the build %j, which ignores %j', ([dockerfile, ignored, used]) => {
  writeFileSync(join(root, 'Dockerfile'), dockerfile);
  writeFileSync(join(root, '.dockerignore'), ignored);
  expect(listUsed({ build: { context: root } }, [...FILES, 'Dockerfile'])).toEqual([...used, 'Dockerfile']);
});

test('mounted files are used, and a service with the engine may use any', () => {
  expect(listUsed({ volumes: [`${root}/link:/app:ro`] })).toEqual(['src/a.md']);
  expect(listUsed({ volumes: [{ type: 'bind', source: root, target: '/app' }] })).toEqual(FILES);
  expect(listUsed({ volumes: ['/var/run/docker.sock:/var/run/docker.sock'] })).toEqual(FILES);
});
