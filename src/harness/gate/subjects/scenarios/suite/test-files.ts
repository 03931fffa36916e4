// Finds the changed files that belong to the tests, so that one commit's tests can run against the other's server.
//
// Only the conventions of test runners can tell. A file of the server that is taken for a test could hide a regression, whereas the
// opposite mistake only raises an alarm. So a file stays with its commit in any doubt, and the gate names those that it moves.

const TEST_FILE =
  /(^|\/)(.+[.-](test|spec|cy|e2e)\.[cm]?[jt]sx?|.+_test\.(go|py|rb|exs)|.+_spec\.rb|(test_.+|conftest)\.py|.+\.(feature|hurl|bru|postman_collection\.json))$/;
const TEST_FOLDER = /(^|\/)((\w+[-_])?tests?([-_]\w+)?|__tests__|specs?|e2e|cypress|playwright)\//;
/** An application may have a route or a module about tests. */
const SOURCE_FOLDER = /(^|\/)(apps?|lib|main|routes|pages|views|controllers|handlers|models|modules)\/((api|v\d)\/)*$/;

export function isTestFile(path: string): boolean {
  const match = TEST_FOLDER.exec(path);
  if (match !== null && !SOURCE_FOLDER.test(`${path.slice(0, match.index)}/`)) return true;
  const folder = path.slice(0, path.lastIndexOf('/') + 1);
  return TEST_FILE.test(path) && (/\.(test|spec)\.|_test\.go$/.test(path) || !SOURCE_FOLDER.test(folder));
}
