import { expect, test } from 'vitest';
import { GeneratorError } from '../generator.ts';
import { judgePackages, withPackageAdvice } from './agent-packages.ts';

const lacking = (agent: string, isEager: boolean, names = ['pg']) => ({
  agent,
  isImage: false,
  differences: names.map((name) => ({
    wanted: { name, version: '1.2.3', path: `node_modules/${name}`, isEager },
    version: undefined,
  })),
});

test('agents in a project that lack the same packages share one message', () => {
  const reports = ['a:1', 'b:1', 'c:1'].map((agent) => lacking(agent, true, ['pg', '@shop/client']));
  expect(() => judgePackages(reports, 'my.ts')).toThrow(
    "the agent a:1 and 2 more have no packages pg, @shop/client, which the scenario imports: run npm install pg@1.2.3 @shop/client@1.2.3 in the agent's working directory",
  );
});

test('a package that may never be needed is a note in a project, and an error in an image', () => {
  expect(judgePackages([lacking('a:1', false)], 'my.ts')).toEqual([expect.stringContaining('a:1 has no package pg')]);
  expect(() => judgePackages([{ ...lacking('a:1', false), isImage: true }], 'my load.ts')).toThrow(
    "windtunnel image 'my load.ts'",
  );
});

test('an import that nobody foresaw gets advice, but a missing file does not', () => {
  const error = (text: string) => new GeneratorError(`the generator failed: Cannot find ${text}`);
  expect(String(withPackageAdvice(error("module '@shop/client/v2'\nRequire stack:"), 'my.ts'))).toMatch(
    /the generator finds no package @shop\/client: install it .* windtunnel image my.ts --package @shop\/client$/,
  );
  const file = error("module '/tmp/helper.js'");
  expect(withPackageAdvice(file, 'my.ts')).toBe(file);
});
