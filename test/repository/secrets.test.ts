// Lists the places where text leaves the process. A new file or field fails here until somebody has decided about its secrets.

import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { documentWithoutSecrets } from '../../src/harness/result/storage/secrets.ts';

const ROOT = resolve(import.meta.dirname, '../..');

/** Names that white space separates, by the reason for which they are listed. */
type Listing = Readonly<Record<string, string>>;

const CALLERS: Listing = {
  'exit: the terminal': 'runtime/terminal-guard runtime/clean-up report/text/exchange-lines',
  'exit: documents, from which reports and the live page are made': 'result/storage/secrets cli/recorded-command',
  'exit: logs and other files': `systems/members/log-file load/statistics/files/request-log load/statistics/files/point-output
    check/output/violation-files observe/profiles/profiler k6/console load/users/final-reads systems/kinds/compose/app/app-tests`,
  'exit: spans and metrics': 'telemetry/span-secrets observe/metrics/hidden-labels observe/metrics/request-metrics',
  'exit: a child and its parent know different secrets': 'run/serve-order run/child-run',
  'only the request knows its own secrets': 'workloads/http/answer',
  'the text is cut or split before its exit': `runtime/plain-text check/output/stored-pictures observe/profiles/call-tree
    inputs/openapi/trial/openapi-trial scenario/hooks systems/packaging/build-image
    systems/kinds/compose/setup-commands workloads/clients/event-stream telemetry/statement-names`,
  'the text is an id, which is matched or grouped as it is shown': `gate/lists/listed-ids benchmarks/formats/figures
    run/observers/links/link-results inputs/coverage observe/findings/headline observe/ledger/call-account observe/ledger/ledger
    observe/calls/call-totals observe/calls/route-calls survey/survey-record run/suite/run-suite observe/logs/log-patterns observe/otlp/member-signals`,
  'a generated scenario gets a variable in place of a secret': 'inputs/har/values inputs/source/request-variables',
};

const WRITERS: Listing = {
  'hides secrets as it writes': `check/output/violation-files explore/hunt/carry-out
    explore/resilience/command/write-reports run/plan/run-record k6/console
    run/serve-order load/statistics/files/detail-log load/statistics/files/point-files load/statistics/files/request-log
    observe/metrics/record observe/profiles/profiler systems/members/log-file`,
  'gets documents or spans without secrets': `cli/gate/gate-reports gate/gate-files sweep/sweep-files observe/traces/trace-file report/page/write-page
    result/storage/files result/storage/whole-file run/display/job-summary run/display/make-report run/display/terminal-display`,
  'checkers need the real values of a history': 'history/writer load/generators/agents/agent cli/commands/check',
  "keeps a message that was taken from a user's queue, whole and outside the results": 'workloads/checked/queue-guard',
  "passes on the output of a user's script or program": `scenario/script/handle-summary observe/profiles/go-profile
    systems/found/found-process systems/suite/suite-files`,
  'writes a scenario, which must run': `cli/options/k6-flags explore/resilience/command/carry-out
    explore/hunt/player explore/resilience/player run/attach/attachment
    inputs/source/generated-scenario inputs/source/request-variables inputs/source/scenario-file`,
  'writes the input of another process': `benchmarks/micro/instructions/program benchmarks/micro/runners/vitest-server
    cli/cluster/cluster-access gate/bisect/lean-install gate/trees/packages/python-environment load/generators/agents/agent-server observe/stack/stack
    observe/stack/stack-files run/child-run runtime/shared-secret runtime/typescript systems/docker/links/link-program
    systems/kinds/compose/app/links-program
    systems/kinds/compose/build-order systems/kinds/compose/project systems/network/switch-program systems/packaging/image-content
    systems/sandbox/files/mount-layers`,
  "writes a member's own data": `faults/disks/damaged-files systems/disk/disk-program systems/disk/file-tree systems/disk/fuse-wire
    systems/disk/unsynced-data systems/sandbox/files/moved-paths`,
  'writes no text from outside': `benchmarks/micro/yardstick cli/commands/cluster cli/commands/doctor cli/gate/gate-validation
    run/stage-file
    cli/gate/instructions-validation cli/init/init-example observe/profiles/member-agents
    observe/profiles/runtimes/python/python gate/validation/instructions-corpus systems/disk/probe
    systems/docker/shared-images systems/namespaces/relay-program systems/network/private-network telemetry/trace-destination`,
  'guards the terminal': 'runtime/terminal-guard',
};

const KEPT_FIELDS: Listing = {
  'ids, and names from the scenario or the system': `* account added unreached untimed after before benchmark caller causedBy code columns count except experiment figure method nearest forwardedTo from id load
    loggedErrors member metric name node nodes operation operations part path peer profile profiled removed route scenario service subject table tables target
    threshold timed to type variables withMostCalls workload`,
  'paths and addresses':
    'address endpoint explanationFile file files folder historyFiles log metricsFile outside page readFrom runs sentTo survey unread url',
  'the machine and the commits': `architecture base branch commit cpuModel governor harnessVersion head host hostname kernel
    machineName nodeVersion platform ref valgrind`,
  "Windtunnel's own words": `checker failure finishedAt generator histogram imitates kind label machine notCounted phase promised protocol
    protocols recoveryUnknown remedy runtime startedAt strongest summary symptoms through topic what words wouldTell`,
  "the user's reason in accepted.json": 'accepted',
  'hidden before the text was cut or quoted':
    'at command conclusion evidence example headline library pattern place sentence text title',
};

const namesIn = (listing: Listing): string[] => Object.values(listing).join(' ').split(/\s+/).sort();

const sources = globSync('src/**/*.ts', { cwd: ROOT, exclude: ['**/node_modules'] })
  .filter((file) => !/\.test(-d)?\.ts$|\/testing\/|^src\/(reference\/|runtime\/secrets\.ts)/.test(file))
  .map((file) => ({
    name: file.replaceAll(/^src\/(harness\/)?|\.ts$/g, ''),
    code: readFileSync(join(ROOT, file), 'utf8').replaceAll(/^\s*(\/\/|\/?\*).*/gm, ''),
  }));
const filesWith = (pattern: RegExp): string[] => sources.flatMap(({ name, code }) => (pattern.test(code) ? name : [])).sort();

test('only the listed files call hideSecrets; other code relies on an exit, and cuts with excerpt or safeLine', () => {
  expect(filesWith(/\bhideSecrets\b/)).toEqual(namesIn(CALLERS));
});

test('only the listed files write a file, or use standard output below the command line', () => {
  const writing = filesWith(
    /\b((write|append)File(Sync)?|createWriteStream|writeWhole)\b|\bwriteSync\(|\bopen(Sync)?\(.*(, '(w|a|r\+)|O_RDWR|O_WRONLY)/,
  );
  const printing = filesWith(/\bprocess(\.stdout|\[\w+\]\.write)|\bconsole\.log\(/).filter((name) => !name.startsWith('cli/'));
  expect([...new Set([...writing, ...printing])].sort()).toEqual(namesIn(WRITERS));
});

test('one module has the patterns for the names of secrets', () => {
  // The OpenAPI planner looks for the fields with which to log in, and hides nothing.
  const others = filesWith(/\|secret\||passw[\w()?:]*\|(secret|token|passphrase)/i).filter(
    (name) => !name.startsWith('inputs/openapi/'),
  );
  // The pattern of hidden-values lists example passwords, which are values.
  expect(others).toEqual(['runtime/hidden-values', 'runtime/secret-names']);
});

interface TextField {
  readonly name: string;
  readonly isFree: boolean;
  readonly isHidden: boolean;
}

function listTextFields(schema: unknown, name = '', parent = ''): TextField[] {
  if (typeof schema !== 'object' || schema === null) return [];
  const { type, properties = {}, additionalProperties, propertyNames: _keys, ...rest } = schema as Record<string, unknown>;
  if (type === 'string') {
    const isHidden = !JSON.stringify(documentWithoutSecrets({ [parent]: { [name]: 'token=marked' } })).includes('marked');
    return [{ name, isHidden, isFree: !('enum' in rest || 'const' in rest || 'pattern' in rest) }];
  }
  return [
    ...Object.entries({ ...(properties as object), '*': additionalProperties }).flatMap(([key, each]) =>
      listTextFields(each, key, name),
    ),
    ...Object.values(rest).flatMap((each) => listTextFields(each, name, parent)),
  ];
}

test('each free text of a document is hidden or listed, and no enum is hidden', () => {
  const fields = ['', 'gate.', 'hunt.', 'resilience.'].flatMap((kind) =>
    listTextFields(JSON.parse(readFileSync(join(ROOT, `results/${kind}schema.json`), 'utf8'))),
  );
  const kept = new Set(fields.flatMap(({ name, isFree, isHidden }) => (isFree && !isHidden ? name : [])));
  expect([...kept].sort()).toEqual(namesIn(KEPT_FIELDS));
  expect(fields.filter(({ isFree, isHidden }) => isHidden && !isFree)).toEqual([]);
});
