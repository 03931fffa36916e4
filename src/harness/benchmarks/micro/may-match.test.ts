import { expect, test } from 'vitest';
import { mayMatch } from './may-match.ts';
import { Project } from './testing/project.ts';

const FIXED = "describe('JSON', () => { bench('parse (small)', work); });";

function matches(source: string, filter: string): boolean {
  using project = new Project({
    'codec.bench.js': `import { bench, describe } from 'vitest';\n${source}`,
    'helper.js': "import { bench } from 'vitest';",
    'library.js': 'export const work = () => 1;',
  });
  return mayMatch(project.folder, 'codec.bench.js', filter);
}

test.each(['', 'odec', 'codec/any', 'json', 'son-parse-sm', 'parse-small-no-2', 'parse-small-3fa2c1'])(
  "fixed titles may match '%s'",
  (filter) => expect(matches(FIXED, filter)).toBe(true),
);

test.each(['sort', 'work', 'sort/json', 'parse-large'])("fixed titles cannot match '%s'", (filter) => {
  expect(matches(`import { work } from './library.js';\n${FIXED}`, filter)).toBe(false);
});

test.each([
  'bench(name, work);',
  'bench(`of ${size}`, work);',
  "bench('of ' + size, work);",
  "describe.each(rows)('$name', work);",
  "import { bench as measure } from 'vitest';",
  "import { declare } from './helper.js';",
])('a file with %s must be loaded, because its names are unknown', (source) => {
  expect(matches(`${FIXED}\n${source}`, 'sort')).toBe(true);
});
