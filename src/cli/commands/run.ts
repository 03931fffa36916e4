// `windtunnel run SCENARIO...`: runs single scenarios, shipped ones or the user's own.

import { packageFolder } from '../../runtime/package-files.ts';
import { freshSeed } from '../../runtime/random.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { sum } from '../../runtime/sum.ts';
import type { ScenarioResult } from '../../harness/result/schema.ts';
import { checkFiles, listScenarios } from '../../harness/scenario/discover.ts';
import { PASSES } from '../../harness/scenario/valid-scenario.ts';
import { withOverrides } from '../../harness/scenario/validate.ts';
import { AGENT_OPTIONS, agentsOf } from '../options/agent-options.ts';
import {
  choice,
  type CommandDefinition,
  firstGiven,
  flag,
  grouped,
  groupsFirst,
  type Invocation,
  optionNames,
  text,
  wholeNumber,
} from '../command.ts';
import { EVERYDAY_INPUTS, INPUT_NOTE, INPUT_OPTIONS, SIZE_OPTIONS } from '../inputs/input-options.ts';
import { findSizeOverrides, listPossibleScripts } from '../../harness/inputs/inputs.ts';
import { loadInputs, printCoverage, refuseTestScenario } from '../../harness/inputs/load-inputs.ts';
import { readInputs } from '../inputs/read-inputs.ts';
import { K6_FLAGS, OTHER_FLAGS_OF_K6, passFlagsToScripts, prepareScriptOutput, saveStandardInput } from '../options/k6-flags.ts';
import { passLoadToScripts, SCRIPT_OPTIONS } from '../options/script-options.ts';
import { manifestsOf } from '../options/kubernetes-options.ts';
import { kindList } from '../kind-list.ts';
import { GENERATORS_OPTION, generatorsOf, RECORDING_OPTIONS, recordingOf, SEED_OPTION } from '../options/measure-options.ts';
import { CPU_PROFILE_OPTION } from '../options/member-options.ts';
import { scenarioList } from '../scenario-list.ts';
import { SYSTEM_OPTIONS, systemOf } from '../options/system-options.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { checkGrowth, GROWTH_OPTIONS, readGrowth } from '../options/growth-options.ts';
import { estimateLoadMs, MAX_RATE_OPTIONS, readMaxRate } from '../options/max-rate-options.ts';
import { describeBroken } from '../../harness/inputs/openapi/left-out-lines.ts';
import { refuseLoadFlags } from '../inputs/read-tests.ts';

/** The everyday flags come first in the help text. */
const GROUPS = ['Options', 'Load', 'k6 scripts', 'Result', 'Metrics and profiles', 'Traces', 'System'];

const OPTIONS = groupsFirst(GROUPS, {
  list: {
    short: 'l',
    description: 'list the scenarios, systems, executors, workloads and faults that come with windtunnel, and run nothing',
  },
  once: { description: 'run one iteration of each load, and print each request and response' },
  passes: {
    placeholder: 'NAME',
    description:
      'survey: send each route alone, and record what a request costs; timed: measure the load; both: do each on a fresh system; combined: measure the load while proxies record its queries and calls',
    defaultText: "both for a compose file, or the scenario's",
  },
  'count-calls': { description: 'with --passes combined: survey each route after the load, on the same system' },
  ...GROWTH_OPTIONS,
  ...INPUT_OPTIONS,
  ...SCRIPT_OPTIONS,
  ...K6_FLAGS,
  ...SYSTEM_OPTIONS,
  ...grouped('System', {
    nodes: {
      short: 'n',
      placeholder: 'N',
      description: 'number of nodes in the cluster, 1 to 9',
      defaultText: "the scenario's",
    },
    links: {
      placeholder: 'on|off',
      description: 'whether traffic goes through proxies (links), which network faults need',
      defaultText: "the scenario's",
    },
    'read-calls': {
      placeholder: 'on|off',
      description:
        'whether proxies record the queries and requests between services; off checks no background work, and removes the proxies that no fault needs',
      defaultText: "the scenario's, or on",
    },
  }),
  ...grouped('Load', {
    load: { multiple: true, placeholder: 'NAME', description: 'run only this load; may be repeated', defaultText: 'all loads' },
    vus: {
      short: 'u',
      placeholder: 'N',
      description: 'virtual users of every load, at the peak of a ramp; with --duration, they replace a number of iterations',
      defaultText: "the scenario's",
    },
    rate: {
      placeholder: 'R',
      description: "iterations a second of every load, at the peak of a ramp: '200', '30/min'",
      defaultText: "the scenario's",
    },
    duration: {
      short: 'd',
      placeholder: 'D',
      description: "how long every load lasts: '30s', '5m'",
      defaultText: "the scenario's",
    },
    ...MAX_RATE_OPTIONS,
    timeout: { ...SIZE_OPTIONS.timeout, defaultText: "the scenario's" },
    warmup: {
      placeholder: 'D',
      description: "length of the warm-up, which is measured separately; '0s' measures a cold start",
      defaultText: "the scenario's",
    },
  }),
  generators: GENERATORS_OPTION,
  seed: SEED_OPTION,
  ...AGENT_OPTIONS,
  'cpu-profile': CPU_PROFILE_OPTION,
  ...RECORDING_OPTIONS,
});

function readOnOrOff(invocation: Invocation<typeof OPTIONS>, name: 'links' | 'read-calls'): boolean | undefined {
  return text(invocation, name) === undefined ? undefined : choice(invocation, name, ['on', 'off'], 'on') === 'on';
}

export const run: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  elsewhere: {
    ...OTHER_FLAGS_OF_K6,
    '--users': '--vus',
    '--threshold': '`thresholds` in a scenario, which windtunnel init writes from the same arguments',
    '--password': 'the variables API_USER and API_PASSWORD',
  },
  everyday: [
    ...EVERYDAY_INPUTS,
    'tests',
    'once',
    'passes',
    'grow',
    'env-file',
    'env',
    'load',
    'vus',
    'rate',
    'duration',
    'find-max-rate',
    'seed',
    'iterations',
    'stage',
    'verbose',
    'results',
    'reporter',
    'ui',
  ],
  notes: `${INPUT_NOTE} A k6 script can also run without a SYSTEM.

Examples:
  windtunnel run compose.yaml --openapi /openapi.json
  windtunnel run ./shop.scenario.ts --once
  windtunnel run ./shop.scenario.ts --env-file staging.env --load buyers --vus 200 --duration 5m
  windtunnel run ./load.js -e BASE_URL=http://localhost:3000 --vus 20 --duration 1m`,
  moreNotes: `SYSTEM may also be a built-in scenario from --list. These test Windtunnel's own Raft cluster, or etcd.

More examples:
  windtunnel run leader-crash
  windtunnel run steady --nodes 5 --duration 1m
  windtunnel run leader-crash --target etcd
  windtunnel run steady --target compose
  windtunnel run steady --target external --endpoint 127.0.0.1:7401 --endpoint 127.0.0.1:7402
  windtunnel run ./shop.scenario.ts --on kubernetes --agents 4 --agent-image registry.example/windtunnel:1`,
  async run(invocation) {
    const folder = packageFolder('scenarios');
    if (flag(invocation, 'list')) {
      const out = process.stdout;
      const options = { width: widthOf(out), colour: wantsColour(out) };
      out.write((await scenarioList(folder, options)) + kindList(options));
      return EXIT.passed;
    }
    const maxRate = readMaxRate(invocation);
    await using cleanup = createCleanup();
    const inputs = await readInputs({ ...invocation, positionals: await saveStandardInput(invocation.positionals, cleanup) });
    if (inputs.kind === 'scenarios' && inputs.names.length === 0)
      throw new UsageError(
        `run takes a compose file, a URL, a k6 script or a scenario: the path of a module, or one of ${(await listScenarios(folder)).join(', ')}`,
      );
    if (flag(invocation, 'once') && text(invocation, 'tests') !== undefined)
      throw new UsageError('--once tries a load, and the tests run only once anyway: leave out --once or --tests');
    refuseLoadFlags(invocation, inputs, [
      ...optionNames({ ...SIZE_OPTIONS, ...GROWTH_OPTIONS }),
      'passes',
      'read-calls',
      'load',
      'agents',
      'on',
      'cpu-profile',
      'requests',
    ]);
    const replacing = inputs.kind === 'described' ? firstGiven(invocation, ['target', 'nodes', 'links']) : undefined;
    if (replacing !== undefined)
      throw new UsageError(
        `--${replacing} changes the system of a scenario, not a compose file or a URL: leave out --${replacing}`,
      );
    const overrides = {
      loads: invocation.options['load']?.flatMap((names) => names.split(',')),
      ...findSizeOverrides(inputs),
      nodes: wholeNumber(invocation, 'nodes', 1, 9),
      links: readOnOrOff(invocation, 'links'),
      readCalls: readOnOrOff(invocation, 'read-calls'),
      passes: text(invocation, 'passes') === undefined ? undefined : choice(invocation, 'passes', PASSES, 'both'),
      countCalls: flag(invocation, 'count-calls'),
      generators: generatorsOf(invocation),
      system: systemOf(invocation),
    };
    if (overrides.countCalls && overrides.readCalls === false)
      throw new UsageError('--count-calls needs to read the traffic between services: leave out --read-calls off');
    if (overrides.countCalls && overrides.passes === 'timed')
      throw new UsageError('--count-calls needs the survey: leave out --passes timed');
    const growth = readGrowth(invocation);
    const recording = recordingOf(invocation);
    passLoadToScripts({ ...invocation, positionals: listPossibleScripts(inputs) }, inputs.size);
    await passFlagsToScripts(invocation);
    const isMeasured = firstGiven(invocation, ['once', 'dry-run']) === undefined;
    const usesDefaultPasses = overrides.passes === undefined && overrides.readCalls !== false;
    const keepsSystem = isMeasured && (usesDefaultPasses || (overrides.passes === 'both' && overrides.readCalls !== false));
    await using loaded = await loadInputs(inputs, {
      leavesOut: isMeasured ? 'unusable' : 'none',
      keepsSystem,
      maySplit: true,
      isVerbose: flag(invocation, 'verbose'),
    });
    const scenarios = loaded.scenarios.map((scenario) => {
      const { script } = scenario;
      if (script?.isAlone !== true) return withOverrides(scenario, overrides);
      // The script has already applied the users and the duration, by the rules of k6.
      const judged = { ...scenario, script: { ...script, isAlone: !flag(invocation, 'strict') } };
      return withOverrides(judged, { ...overrides, vus: undefined, durationMs: undefined });
    });
    await checkGrowth(growth, scenarios);
    const terminal = await prepareScriptOutput(
      invocation,
      scenarios.some(({ script }) => script),
    );
    // More users may need more rows than a data file has.
    if ((overrides.vus ?? overrides.ratePerSecond) !== undefined)
      for (const scenario of scenarios) await checkFiles(scenario, scenario.name);
    const loadMs = sum(scenarios, (scenario) => estimateLoadMs(scenario, maxRate));
    if (flag(invocation, 'dry-run')) {
      process.stdout.write(await manifestsOf(invocation, loadMs));
      return EXIT.passed;
    }
    const seed = wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed();
    if (flag(invocation, 'once')) {
      const other = firstGiven(invocation, ['agents', 'on', 'reporter', 'requests', 'ui', 'grow', 'grow-with', 'grow-for']);
      if (other !== undefined) throw new UsageError(`--once runs on this machine and measures nothing: leave out --${other}`);
      for (const scenario of scenarios) refuseTestScenario(scenario);
      const [{ tryOnce }, { createTerminalDisplay }] = await Promise.all([
        import('../../harness/run/plan/try-once.ts'),
        import('../../harness/run/display/terminal-display.ts'),
      ]);
      return await tryOnce(scenarios, seed, createTerminalDisplay());
    }
    const agents = await agentsOf(invocation, loadMs);
    const { measure } = await import('../measure.ts');
    let results: readonly ScenarioResult[] = [];
    const code = await measure(invocation, {
      agents,
      seed,
      scenarios,
      startedSystem: loaded.startedSystem,
      fit: loaded.fit,
      growth,
      maxRate,
      notes: describeBroken(loaded.broken ?? []),
      onResults: (all) => (results = all),
      profiles: flag(invocation, 'cpu-profile'),
      ...recording,
      ...terminal,
    });
    printCoverage(loaded, code, results);
    return code;
  },
};
