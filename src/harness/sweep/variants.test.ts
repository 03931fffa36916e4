import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { findMentions } from './mentions.ts';
import { commonName } from './subjects/common-name.ts';
import { combineSettings, parseSettings } from './variants.ts';

const combine = (...texts) => combineSettings(parseSettings(texts), (_, value) => value);

test('each combination is a variant, and the last setting changes fastest', () => {
  expect(combine('POOL=1, 3', 'npm:@scope/orm=5,6')).toMatchObject([
    { name: 'POOL=1 npm:@scope/orm=5', variables: { POOL: '1' }, packages: { '@scope/orm': '5' } },
    { name: 'POOL=1 npm:@scope/orm=6', choices: [0, 1] },
    { name: 'POOL=3 npm:@scope/orm=5', choices: [1, 0] },
    { name: 'POOL=3 npm:@scope/orm=6', variables: { POOL: '3' }, packages: { '@scope/orm': '6' } },
  ]);
});

test('a value may be empty, or have an equals sign or an escaped comma', () => {
  const values = combine(String.raw`FLAGS=,--size=1\,2`, 'FLAGS=x').map(({ variables }) => variables.FLAGS);
  expect(values).toEqual(['', '--size=1,2', 'x']);
});

test.each([
  [['POOL'], /takes a variable or an npm package/],
  [['pool size=1,2'], /takes a variable or an npm package/],
  [['npm:--prefix=1,2'], /takes a variable or an npm package/],
  [['POOL=1 3 10'], /POOL needs two values or more, with commas/],
  [['POOL=1,1'], /same value twice/],
  [['npm:node=24,'], /empty version/],
  [['A=1,2,3,4,5', 'B=1,2,3,4,5', 'C=1,2,3'], /5 of A times 5 of B times 3 of C are 75 variants, and the limit is 64/],
])('%j is refused', (texts, message) => {
  expect(() => combine(...texts)).toThrow(message);
});

test('a name that has the value of a variable is the same for all variants', () => {
  const names = combine('SIZE=10,100').map((variant) => commonName(`sha100/sort ${variant.variables.SIZE} items`, variant));
  expect(names).toEqual(['sha100/sort $SIZE items', 'sha100/sort $SIZE items']);
});

test('a variable is mentioned as a whole word in a file or a command, but not in a package or a result', async () => {
  const folder = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = { src: 'process.env.POOL_SIZE', node_modules: 'DEBUG', '20270101T101010Z-abc-sweep': 'POOL' };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, 'file'), text);
  }
  const mentioned = await findMentions(['POOL_SIZE', 'POOL', 'DEBUG', 'LEVEL'], [folder], ['gzip -$LEVEL']);
  expect(mentioned).toEqual(new Set(['LEVEL', 'POOL_SIZE']));
});
