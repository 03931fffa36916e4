// Finds the changed files that belong to the tests, so that one commit's tests can run against the other's server.
//
// A file of the server that is taken for a test brings its regression to both sides. A name alone therefore proves nothing: a file
// is certain only if its text, the test command or the user confirms it. The gate also compares without moving the others.

import { normalize } from 'node:path/posix';

const TEST_FILE = /(^|\/)(.+[.-](test|spec|cy|e2e)\.[cm]?[jt]sx?|.+_test\.(py|rb|exs)|.+_spec\.rb|(test_.+|tests)\.py)$/;
const TEST_FOLDER = /(^|\/)((\w+[-_])?tests?([-_]\w+)?|__tests__|specs?|e2e|cypress|playwright)\//;
/** An application may have a route or a module about tests. */
const SOURCE_FOLDER = /(^|\/)(apps?|lib|main|routes|pages|views|controllers|handlers|models|modules)\/((api|v\d)\/)*$/;
/** Only test runners read these files. */
const RUNNER_FILE = /(_test\.go|(^|\/)conftest\.py|\.(feature|hurl|bru|snap|postman_collection\.json))$/;
const TEST_DATA =
  /(^|\/)(tests?|__tests__|e2e|cypress|playwright|fixtures)\/.*\.(json|jsonl|ya?ml|csv|xml|sql|txt|md|png|jpe?g|pdf)$/;
/** Lines that declare a test or import a test library. */
const TEST_CODE = [
  /^\s*(RSpec\.)?(describe|it|test|scenario)(\.\w+)*[( ]\s*['"`]/m,
  /(from |require\()['"](node:test|vitest|supertest|chai|@playwright\/test|@jest\/globals|@cucumber\/cucumber)['"]/,
  /^(from|import) (pytest|unittest|django\.test|rest_framework\.test|org\.junit)\b/m,
  /^\s*(async )?def test_\w+\(.*\n(.*\n){0,60}?\s*(assert |self\.assert|expect\()/m,
  /^\s*(final )?class \w+.*TestCase\b/m,
];

export interface TestFiles {
  readonly certain: readonly string[];
  /** Files that have only the name or the folder of a test, such as helpers. */
  readonly assumed: readonly string[];
}

export interface TestFileEvidence {
  /** The user's files and folders. One that begins with '!' is not the tests'. The last match counts. */
  readonly listed: readonly string[];
  readonly command: string;
  /** The files on the command lines of servers. */
  readonly serverFiles: readonly string[];
  readonly readText: (path: string) => string;
}

/** @param changed paths from the root of the repository */
export function selectTestFiles(changed: readonly string[], evidence: TestFileEvidence): TestFiles {
  const { certain = [], assumed = [] } = Object.groupBy(changed, (path) => classify(path, evidence));
  return { certain, assumed };
}

/** Whether an entry of `listed` is this file, or one of its folders. */
export function coversPath(entry: string, path: string): boolean {
  return `${path}/`.startsWith(normalize(`${entry.replace(/^!/, '')}/`));
}

function classify(path: string, { listed, command, serverFiles, readText }: TestFileEvidence): keyof TestFiles | 'server' {
  const entry = listed.findLast((each) => coversPath(each, path));
  if (entry !== undefined) return entry.startsWith('!') ? 'server' : 'certain';
  if (RUNNER_FILE.test(path)) return 'certain';
  if (serverFiles.includes(path) || !hasTestName(path)) return 'server';
  if (TEST_DATA.test(path) || normalize(command.trim().split(/\s+/).at(-1) ?? '') === path) return 'certain';
  const text = readText(path);
  return TEST_CODE.some((pattern) => pattern.test(text)) ? 'certain' : 'assumed';
}

function hasTestName(path: string): boolean {
  const match = TEST_FOLDER.exec(path);
  if (match !== null && !SOURCE_FOLDER.test(`${path.slice(0, match.index)}/`)) return true;
  const folder = path.slice(0, path.lastIndexOf('/') + 1);
  return TEST_FILE.test(path) && (/\.(test|spec)\./.test(path) || !SOURCE_FOLDER.test(folder));
}
