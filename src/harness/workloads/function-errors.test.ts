import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { stackOf } from './function-errors.ts';

test("a stack has the user's frames, and none of ours", () => {
  const stack = [
    'TypeError: form.text is not a function',
    `    at run (${process.cwd()}/shop.scenario.ts:11:40)`,
    `    at Object.invoke (${new URL('../generators/connect.js', import.meta.url).href}:49:115)`,
    `    at async main (${fileURLToPath(new URL('../../cli/main.ts', import.meta.url))}:17:24)`,
    '    at process.processTicksAndRejections (node:internal/process/task_queues:105:5)',
  ].join('\n');
  expect(stackOf(Object.assign(new TypeError('wrong'), { stack }))).toBe('at run (shop.scenario.ts:11:40)');
});

test.each([
  [`at run (${process.cwd()}/my shop (old)/a.ts:1:2)`, 'at run (my shop (old)/a.ts:1:2)'],
  [`at ${process.cwd()}/my shop/a.ts:1:2`, 'at my shop/a.ts:1:2'],
  [`at async ${pathToFileURL('my shop/a.ts').href}:1:2`, 'at async my shop/a.ts:1:2'],
])('the file of a frame is relative, also if its path has spaces: %#', (frame, shown) => {
  expect(stackOf(Object.assign(new Error('wrong'), { stack: `Error: wrong\n    ${frame}` }))).toBe(shown);
});
