// Reads every sentence of the harness. Advice must name a flag that its command has, or say that the option is a scenario's.

import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { adviseOnTimeout } from '../../src/harness/workloads/clients/client-use.ts';
import { COMMANDS } from '../../src/cli/commands/registry.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const HARNESS = join(ROOT, 'src/harness');

/** The commands that print the sentences of a folder. The first match counts. */
const READERS: readonly (readonly [RegExp, readonly string[]])[] = [
  [/resilience/, ['resilience']],
  [/bisect/, ['bisect']],
  [/^explore\/hunt\//, ['hunt']],
  [/(^|\/)gate([/.]|-questions)/, ['gate']],
  [/^workloads\/grpc\//, ['grpc']],
  [/^inputs\/openapi\//, ['run', 'resilience', 'hunt', 'gate', 'init']],
  [/^(inputs|run|survey|load|workloads|verdict|observe|report\/text\/(verdict|figures|blocks|sections))\//, ['run']],
];

/** Only a user who has written a scenario or a script can get the sentences of these files. */
const NEEDS_SCENARIO =
  /^(k6|scenario|options|check|faults|systems\/kinds\/kubernetes|workloads\/(checked|executors|websocket|sql|mix|users))\//;

const ADVICE = /\b(raises?|lower|set|use|give|add|try|choose|changes?|accepts|allows?|with|enough)\b/i;

/** The texts in quotes that have advice. A line is enough, because the formatter never breaks a text. */
const sentences = globSync('**/*.ts', { cwd: HARNESS })
  .filter((file) => !/\.test(-d)?\.ts$|testing\//.test(file))
  .flatMap((file) =>
    readFileSync(join(HARNESS, file), 'utf8')
      .split('\n')
      .filter((line) => ADVICE.test(line) && !/^\s*(\/[/*]|\*)|\.describe\(/.test(line))
      .flatMap((line) => line.replaceAll(/\$\{[^{}]*\}/g, '_').match(/(['"`])(\\.|(?!\1)[^\\])*\1/g) ?? [])
      .filter((text) => ADVICE.test(text))
      .map((text) => ({ file, text })),
  );

test('advice names only flags that its command accepts', async () => {
  const flags = new Map<string, string[]>();
  for (const { name, load } of COMMANDS) flags.set(name, Object.keys((await load()).options));
  const ours = new Set([...flags.values()].flat());
  const wrong = sentences.flatMap(({ file, text }) => {
    const readers = READERS.find(([pattern]) => pattern.test(file))?.[1];
    const named = /(?:windtunnel |`)(\w+) --/.exec(text)?.[1];
    return [...text.matchAll(/(?<=[ ('"`])--([a-z][a-z\d-]+)/g)].flatMap(([, flag]) => {
      if (readers === undefined || flags.get(named)?.includes(flag)) return [];
      // Other programs have flags too.
      if (!ours.has(flag) && /\b(npm|npx|node|git|docker|prometheus)\b/i.test(text)) return [];
      return readers
        .filter((name) => !flags.get(name).includes(flag))
        .map((name) => `${file}: ${name} has no --${flag}: ${text}`);
    });
  });
  expect(sentences.length).toBeGreaterThan(500);
  expect(wrong).toEqual([]);
});

test("advice that names an option also names its flag, or says that it is a scenario's", () => {
  const options = ['scenario', 'executors', 'workloads', 'systems', 'containers'].flatMap(
    (page) =>
      readFileSync(join(ROOT, `docs/reference/${page}.md`), 'utf8').match(/(?<=^\| `[\w.*]*)\b[a-z]+[A-Z]\w+(?=`)/gm) ?? [],
  );
  expect(options).toEqual(expect.arrayContaining(['operationTimeout', 'gracefulStop', 'maxVUs']));
  const namesOption = new RegExp(`\\b(${options.join('|')})\\b`);
  const composed = { file: 'client-use.ts', text: adviseOnTimeout({ ms: 1, option: 'operationTimeout' }) };
  const wrong = [...sentences, composed].filter(
    ({ file, text }) => !NEEDS_SCENARIO.test(file) && namesOption.test(text) && !/--[a-z]|scenario/.test(text),
  );
  expect(wrong.map(({ file, text }) => `${file}: ${text}`)).toEqual([]);
});
