import { expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../runtime/assert.ts';
import { parseInvocation } from './command.ts';
import { allCommands } from './main.ts';
import { findHidingRule, recordCommand } from './recorded-command.ts';

const commands = await allCommands();
const flags = commands.flatMap((command) =>
  Object.entries(command.options).flatMap(([name, spec]) => (spec.placeholder === undefined ? [] : { command, name, spec })),
);

function record([name, ...args]: readonly string[]): string[] {
  const command = commands.find((each) => each.name === name);
  return recordCommand(parseInvocation(known(command, 'the command exists'), args));
}

test('every flag with a value has a rule in recorded-command.ts', () => {
  expect(flags.filter(({ name, spec }) => findHidingRule(name, spec) === undefined).map(({ name }) => name)).toEqual([]);
});

test('the value of a flag without a rule is hidden', () => {
  const command = { name: 'new', options: { licence: { placeholder: 'TEXT', description: '' } } };
  expect(recordCommand(parseInvocation(command, ['--licence', 'abc']))).toEqual(['new', '--licence', '***']);
});

/** Values by placeholder, with % for the secret. Every other flag gets a URL. */
const SAMPLES: Readonly<Record<string, readonly string[]>> = {
  URL: ['me:%@a:1', 'a/?k=%', 'https://%@a/#%'],
  "'NAME: VALUE'": ['x-odd: %'],
  BODY: ['%', 'a=%', '{"a":["%"]}'],
  JSON: ['{"a":"%"}'],
  'NAME:PASSWORD': ['me:%'],
  PHRASE: ['%'],
  'NAME=VALUE': ['A=%', 'A=1&%=', 'A=b\n%'],
  'KEY=VALUE': ['a=%'],
  COMMAND: ['PAT=%x8y make', "./bench --password '%'", 'curl -u me:% a', 'curl -H "x-odd: %-abcd" a', './bench %7x8y9z0w'],
};

test('no flag of any command records a secret, in any spelling', () => {
  // Each secret is new, and too short for the patterns of `hideSecrets`, so only the flag's own rule can hide it.
  let count = 0;
  const distinct = new Map(flags.map((flag) => [`${flag.name} ${flag.spec.short} ${flag.spec.placeholder}`, flag]));
  for (const { command, name, spec } of distinct.values()) {
    const { short, aliases = [], placeholder = '' } = spec;
    const letter = Object.values(command.options).find((other) => other.short && !other.placeholder)?.short ?? '';
    const starts = [
      ...[name, ...aliases].flatMap((long) => [`--${long} `, `--${long}=`]),
      ...(short === undefined ? [] : [`-${short} `, `-${short}`, `-${letter}${short} `, `-${letter}${short}`]),
    ];
    for (const sample of SAMPLES[placeholder] ?? ['otlp=http://a/?k=%'])
      for (const start of starts) {
        const value = sample.replaceAll('%', `ZQ${1_000 + count++}`);
        const args = start.endsWith(' ') ? [start.trim(), value] : [start + value];
        expect(record([command.name, ...args]).join(' ')).not.toContain('ZQ');
      }
  }
});

test.each([
  ['run a.js -e A=b -veC=10 --env=D=e=f', 'run a.js -e A=*** -veC=*** --env=D=***'],
  ['http -kH X-Odd:abc -X PUT -ume:123 --header=Cookie:1', 'http -kH X-Odd:*** -X PUT -u*** --header=Cookie:***'],
  ['http me:123@a:1/x https://token@a/ -- a:1/?k=v', 'http ***@a:1/x https://***@a/ -- a:1/?k=***'],
  ['http -d {"token":"x"} --data-raw @x --form-string a=@x', 'http -d {"token":"***"} --data-raw *** --form-string a=***'],
  ['run --traces otlp=https://me:123@a/v1?k=v', 'run --traces otlp=https://***@a/v1?k=***'],
])('%s', (given, recorded) => {
  expect(record(given.split(' ')).join(' ')).toBe(recorded);
});

test.each([
  ['run', './my?.scenario.ts', '-u', '1000', '-d', '30s', '--ui', '--seed', '150690221843704'],
  ['run', 'compose.yaml', '-H', '@headers.txt'],
  ['http', '-H', 'accept: text/html', '-d', '@body.json', '-F', 'a=@b.png', '--threshold', 'errors{code:HTTP_500}:count==0'],
  ['grpc', 'localhost:1', 'a.B/C', '-d', '{"id":7}'],
  ['gate', '--command', 'GOMAXPROCS=1 go test -bench BenchmarkSHA256Sum1K', '--prepare', 'python -u make.py --no-auth release'],
  ['gate', '--command', 'ONLY=BenchmarkSHA256Sum1K ./run --key-size 2048 --auth basic --tokens 1000,2000'],
])('harmless values of %s stay', (...args) => {
  expect(record(args)).toEqual(args);
});

test("a password that is the folder's name leaves the command as it is", () => {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue('/home/ada/microblog');
  vi.stubEnv('DATABASE_URL', 'postgres://ada:microblog@db');
  onTestFinished(() => {
    cwd.mockRestore();
    vi.unstubAllEnvs();
  });
  const args = ['run', 'compose.yaml', '--app', 'gunicorn microblog:app'];
  expect(record(args)).toEqual(args);
});
