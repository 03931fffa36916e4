// JUnit XML, for the test reports of CI servers. It fits the schemas of both Ant and Jenkins. A `failure` says that the system
// did something wrong, and an `error` says that the run could not decide.

import { EXIT } from '../../../runtime/exit-code.ts';
import { noSuccessWords } from '../text/figures/loads-table.ts';
import { formatNanoseconds } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { outcomeOf } from '../text/verdict/outcome.ts';
import { describeReason } from '../text/verdict/reason-sentences.ts';
import { nameSubject } from '../text/verdict/subject-sentences.ts';
import { observedText, shownThresholds, thresholdNote } from '../text/verdict/threshold-table.ts';
import { nameOfCheck } from '../../result/evidence.ts';
import type { PassFailure } from '../../result/parts/pass-failures.ts';
import type { Reason } from '../../result/parts/reasons.ts';
import type { CheckResult, FaultWindow, Microbenchmark, Run, ScenarioResult, ThresholdResult } from '../../result/schema.ts';
import { showLoad } from '../../result/shown-names.ts';
import { isWarning, reasonsFor } from '../../verdict/decide.ts';
import type { Reporter } from './reporter.ts';
import { showVerdict } from '../../result/shown-verdict.ts';

interface Case {
  /** Name of the test case. It contains no measured value, because CI servers track a case from run to run by its name. */
  readonly name: string;
  readonly outcome: 'passed' | 'failure' | 'error' | 'skipped';
  /** Lines of text that describe the outcome. The first one becomes the case's message. */
  readonly lines: readonly (string | undefined)[];
  readonly durationMs?: number;
}

export interface Suite {
  readonly name: string;
  readonly startedAt: string;
  readonly durationMs: number;
  readonly properties?: Readonly<Record<string, string | number | undefined>>;
  readonly cases: readonly Case[];
}

export const junit: Reporter = {
  name: 'junit',
  makes: 'the JUnit XML for CI',
  defaultFile: 'junit.xml',
  render: (run) =>
    renderSuites([runSuite(run), ...run.scenarios.map(scenarioSuite), ...microSuites(run)], run.environment.hostname),
};

export function renderSuites(suites: readonly Suite[], hostname: string): string {
  const lines = numbered(suites).flatMap((suite, id) => suiteLines(suite, id, hostname));
  return ['<?xml version="1.0" encoding="UTF-8"?>', '<testsuites>', ...lines, '</testsuites>', ''].join('\n');
}

/**
 * Returns a suite with one case whose outcome is given by the run's exit code, so that the report fails whenever the run does.
 */
function runSuite(run: Run): Suite {
  const { passed, words, reasons } = outcomeOf(run);
  const isFailure = [EXIT.violated, EXIT.thresholds, EXIT.regression].some((code) => code === run.exit.code);
  const outcome = passed ? 'passed' : isFailure ? 'failure' : 'error';
  return {
    name: 'windtunnel',
    startedAt: run.startedAt,
    // This suite has no duration, because CI servers add up the times of all suites and would count the run twice.
    durationMs: 0,
    properties: { run: run.id, commit: run.environment.git?.commit, exitCode: run.exit.code },
    cases: [{ name: 'the run passes', outcome, lines: [words, ...reasons] }],
  };
}

function scenarioSuite(scenario: ScenarioResult): Suite {
  const { name, status, statusReason, invalid, startedAt, durationMs, seed } = scenario;
  const reasons = reasonsFor(scenario);
  const judged = [
    ...scenario.loads.map((load, at): Case => {
      const reason = reasons.find((each) => each.kind === 'load-without-success' && each.load === at);
      const outcome = reason === undefined ? 'passed' : 'failure';
      const words = outcome === 'failure' ? noSuccessWords(load, scenario) : `${load.ok} of ${load.ended} operations succeeded`;
      return {
        name: `${nameLoad(load.load)} has successes`,
        outcome: reason !== undefined && isWarning(reason) ? 'skipped' : outcome,
        lines: [words],
      };
    }),
    ...shownThresholds(scenario).map(thresholdCase),
    ...scenario.checks.map(checkCase),
    ...scenario.faults.map(faultCase),
    ...reasons.flatMap((reason) => reasonCase(reason, scenario) ?? []),
    ...(scenario.skippedFaults ?? []).map((fault): Case => ({
      name: faultName(fault),
      outcome: 'skipped',
      lines: [fault.reason],
    })),
  ];
  // Do not trust passed cases in an incomplete or invalid scenario. They might have failed in a complete and valid run.
  const doubt = status !== 'complete' ? 'the scenario ended early' : invalid.length > 0 ? 'the scenario is invalid' : undefined;
  const doubted = (each: Case): Case =>
    doubt === undefined || each.outcome !== 'passed'
      ? each
      : { ...each, outcome: 'skipped', lines: [`undecided: ${doubt}`, ...each.lines] };
  const ending = status === 'complete' ? 'passed' : status === 'aborted' ? 'failure' : 'error';
  const cases: Case[] = [
    { name: 'runs to its end', outcome: ending, lines: [statusReason ?? status], durationMs },
    doubted({
      name: 'the measurement is valid',
      outcome: invalid.length === 0 ? 'passed' : 'error',
      lines: invalid,
    }),
    ...judged.map(doubted),
    ...(scenario.passFailures ?? []).map(passFailureCase),
  ];
  return { name, startedAt, durationMs, properties: { system: scenario.target, seed }, cases };
}

function passFailureCase({ pass, member, exitCode, reason, lastLines = [] }: PassFailure): Case {
  return {
    name: member === undefined ? `the ${pass} finds nothing wrong` : `member ${member} survives the ${pass}`,
    outcome: exitCode === EXIT.invalid ? 'error' : 'failure',
    lines: [reason, ...lastLines],
  };
}

/** Returns a case for a reason or warning that no other case shows. A warning is a skipped case. */
function reasonCase(reason: Reason, scenario: ScenarioResult): Case | undefined {
  const name = reasonCaseName(reason, scenario);
  if (name === undefined) return undefined;
  const lastLines = reason.kind === 'casualty' ? (scenario.casualties?.[reason.casualty]?.lastLines ?? []) : [];
  const outcome = isWarning(reason) ? 'skipped' : reason.exitCode === EXIT.invalid ? 'error' : 'failure';
  return { name, outcome, lines: [describeReason(reason, scenario), ...lastLines] };
}

function reasonCaseName(reason: Reason, scenario: ScenarioResult): string | undefined {
  switch (reason.kind) {
    case 'casualty':
      return `member ${scenario.casualties?.[reason.casualty]?.member} survives`;
    case 'never-succeeded':
    case 'too-many-failures':
      return `successes of ${nameSubject(reason.subject, scenario)}`;
    case 'not-recovered':
    case 'still-waiting':
      return `recovery of ${nameSubject(reason.subject, scenario)}`;
    case 'no-progress':
      return `progress of ${nameSubject(reason.subject, scenario)}`;
    case 'stopped-working':
    case 'outage':
      return `${reason.subject === undefined ? nameLoad(reason.load) : nameSubject(reason.subject, scenario)} keeps working`;
    case 'unfinished-work':
    case 'repeated-work':
      return `${scenario.ledger?.entries[reason.entry]?.effect.from} has no ${reason.kind.replace('-', ' ')}`;
    case 'unchecked-work':
      return `${scenario.ledger?.entries[reason.entry]?.effect.from} has no unfinished work`;
    case 'doubtful-work':
      return `${scenario.ledger?.unsteady[reason.write]?.from} has no unfinished work`;
    case 'still-slow':
      return `${nameLoad(reason.load)} is fast again after the faults`;
    case 'redirected':
      return `requests of ${nameLoad(reason.load)} end where they are sent`;
    case 'script-stopped':
      return 'the script does not stop the test';
    case 'empty-threshold':
      return `threshold ${scenario.thresholds[reason.threshold]?.metric} has samples`;
    case 'late-generator':
      return 'the times are reliable';
    case 'recovery-unknown':
      return 'recovery after the last fault';
    case 'ambiguous-threshold':
    case 'low-percentile':
      return `threshold ${scenario.thresholds[reason.threshold]?.metric} is unambiguous`;
    case 'held-without-warm-up':
      return `threshold ${scenario.thresholds[reason.threshold]?.metric} holds with the warm-up`;
    case 'cut-off':
      return `${nameLoad(scenario.loads[reason.load]?.load)} finishes its iterations`;
    case 'out-of-rows':
      return `${nameLoad(scenario.loads[reason.load]?.load)} has enough rows`;
    default:
      return undefined;
  }
}

function nameLoad(load = ''): string {
  return showLoad(load) === load ? `load ${load}` : showLoad(load);
}

function thresholdCase(result: ThresholdResult): Case {
  const { metric, threshold, passed, undecided, observed } = result;
  const value = observed === undefined ? 'nothing was measured' : `observed ${observedText(result)}`;
  return {
    name: `threshold ${metric} ${threshold}`,
    outcome: passed ? (result.unsampled === true ? 'skipped' : 'passed') : undecided === true ? 'error' : 'failure',
    lines: [undecided === true ? `undecided: ${value}` : value, thresholdNote(result)],
  };
}

function checkCase(check: CheckResult): Case {
  const { verdict, reason, explanation } = check;
  return {
    name: `check ${nameOfCheck(check)}`,
    outcome: ({ valid: 'passed', violated: 'failure', unknown: 'error' } as const)[verdict],
    lines: [reason === undefined ? showVerdict(verdict) : `${showVerdict(verdict)}: ${reason}`, explanation],
  };
}

function faultCase(fault: FaultWindow): Case {
  const { proven, observations } = fault.proof;
  const lines = proven ? observations : ['no effect was observed', ...observations];
  return { name: faultName(fault), outcome: proven ? 'passed' : 'error', lines };
}

function faultName({ kind, target }: Pick<FaultWindow, 'kind' | 'target'>): string {
  return `fault ${kind} of ${target} has an effect`;
}

function microSuites({ microbenchmarks, startedAt }: Run): Suite[] {
  const cases = microbenchmarks.map(microCase);
  const durationMs = sum(cases, (each) => each.durationMs ?? 0);
  return cases.length === 0 ? [] : [{ name: 'microbenchmarks', startedAt, durationMs, cases }];
}

function microCase({ id, status, error, nanoseconds, samples, operationsPerSample }: Microbenchmark): Case {
  return {
    name: id,
    outcome: ({ ok: 'passed', failed: 'error', idle: 'skipped' } as const)[status],
    lines: [error ?? (nanoseconds === undefined ? status : `median ${formatNanoseconds(nanoseconds.median)}`)],
    durationMs: ((nanoseconds?.mean ?? 0) * samples * operationsPerSample) / 1e6,
  };
}

/**
 * Makes names unique by appending ' (2)', ' (3)' and so on. If several cases have the same name, GitLab keeps only one of them.
 */
function numbered<T extends { readonly name: string }>(all: readonly T[]): T[] {
  const taken = new Set<string>();
  return all.map((each) => {
    let { name } = each;
    for (let count = 2; taken.has(name); count++) name = `${each.name} (${count})`;
    taken.add(name);
    return { ...each, name };
  });
}

function suiteLines({ name, startedAt, durationMs, properties = {}, ...suite }: Suite, id: number, hostname: string): string[] {
  const cases = numbered(suite.cases);
  const having = (outcome: Case['outcome']): Case[] => cases.filter((each) => each.outcome === outcome);
  const head = attributes({
    name,
    package: 'windtunnel',
    id,
    // The time is in UTC. Ant's schema allows neither a time zone nor fractions of a second.
    timestamp: startedAt.slice(0, 'YYYY-MM-DDThh:mm:ss'.length),
    hostname: hostname || 'localhost',
    tests: cases.length,
    failures: having('failure').length,
    errors: having('error').length,
    skipped: having('skipped').length,
    time: seconds(durationMs),
  });
  // Ant's schema does not allow output in a case that passed, so what such a case measured goes into the suite's output.
  const observed = having('passed').map((each) => `${each.name}: ${joinCaseLines(each) || 'yes'}`);
  return [
    `  <testsuite${head}>`,
    '    <properties>',
    ...Object.entries(properties).flatMap(([key, value]) =>
      value === undefined ? [] : [`      <property${attributes({ name: key, value })}/>`],
    ),
    '    </properties>',
    ...cases.map((each) => caseLine(each, name)),
    `    <system-out>${escaped(observed.join('\n'))}</system-out>`,
    '    <system-err/>',
    '  </testsuite>',
  ];
}

/**
 * Formats one test case. GitLab shows only a case's `classname` and text, so the suite's name is repeated in `classname`, and the
 * message in the text.
 */
function caseLine(each: Case, classname: string): string {
  const { name, outcome, durationMs = 0 } = each;
  const head = `    <testcase${attributes({ classname, name, time: seconds(durationMs) })}`;
  if (outcome === 'passed') return `${head}/>`;
  const text = joinCaseLines(each);
  const details = attributes({ message: text.split('\n', 1).join(''), ...(outcome !== 'skipped' && { type: outcome }) });
  return `${head}><${outcome}${details}>${escaped(text)}</${outcome}></testcase>`;
}

function joinCaseLines({ lines }: Case): string {
  return lines.filter((line) => line !== undefined).join('\n');
}

function seconds(ms: number): string {
  return (ms / 1_000).toFixed(3);
}

/** Formats XML attributes. Tabs and line feeds are escaped, because parsers would turn them into spaces. */
function attributes(values: Readonly<Record<string, string | number>>): string {
  return Object.entries(values)
    .map(([name, value]) => ` ${name}="${escaped(String(value)).replaceAll(/["\t\n]/g, reference)}"`)
    .join('');
}

/** Escapes text for XML. Control characters and lone surrogates, which XML cannot hold, are written as \uXXXX. */
function escaped(text: string): string {
  const shown = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return text.replaceAll(/(?![\t\n\r])[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu, shown).replaceAll(/[&<>\r]/g, reference);
}

function reference(character: string): string {
  return { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }[character] ?? `&#${character.charCodeAt(0)};`;
}
