// Checks a scenario's options against each other, after the schema has checked each one by itself.

import { formatDuration } from '../../runtime/duration.ts';
import { clientsProblems } from '../workloads/clients/options.ts';
import { executorOf } from '../workloads/executors/registry.ts';
import type { UntimedFault, ValidFault } from '../faults/fault-kind.ts';
import { faultProblems } from '../faults/fault-options.ts';
import { meansOne, ROLE_ADVICE } from '../faults/members/selector.ts';
import { findUnknownLeaderOf, requiredLeaders, subjectOf } from '../faults/scheduling/begin-fault.ts';
import { collide, deletesData } from '../faults/kinds/together.ts';
import { factsOf } from '../systems/registry.ts';
import { checkProblems } from './check-options.ts';
import { dataProblems } from './data-consistency.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { hoursOf } from './nemesis.ts';
import { saturationProblems } from './saturation-consistency.ts';
import { packetProblems } from '../faults/network/on-packets.ts';
import { impossibleOn, systemProblems } from './system-consistency.ts';
import { isFlow, operationNames, type ScenarioData, type ValidLoad } from './valid-scenario.ts';
import { type ValidCheckedWorkload, type ValidWorkload, workloadKind } from '../workloads/registry.ts';
import { isFaultMetric } from './thresholds.ts';

/** Longest allowed run. The limit exists because a run keeps some data in memory for every second and millisecond. */
const MAX_DURATION_MS = 24 * 3_600_000;

/** Returns all problems, with the paths of their options. */
export function consistencyProblems(scenario: ScenarioData): string[] {
  const loads = Object.entries(scenario.loads);
  if (factsOf(scenario.system).hasTests) return testProblems(scenario);
  if (loads.length === 0) return ['loads must name at least one load, not {}'];
  return [
    ...loads.flatMap(([name, load]) => loadProblems(name, load)),
    ...sharedProblems(loads),
    ...loads.flatMap(([name, { workload }]) => workloadProblems(`loads.${name}.workload`, workload, scenario)),
    ...clientsProblems(scenario.clients),
    ...dataProblems(scenario),
    ...warmupProblems(scenario),
    ...scenario.faults.flatMap((fault, at) => [
      ...timeProblems(fault, `faults[${at}]`, scenario),
      ...untimedProblems(fault, `faults[${at}]`, scenario),
    ]),
    ...leaderProblems(scenario),
    ...overlapProblems(scenario),
    ...secondWipeProblems(scenario),
    ...nemesisProblems(scenario),
    ...rowProblems(scenario),
    ...saturationProblems(scenario),
    ...systemProblems(scenario),
    // Each expression of a metric has the same problem.
    ...new Set(thresholdProblems(scenario)),
    ...checkProblems(scenario),
  ];
}

function loadProblems(name: string, load: ValidLoad): string[] {
  const problems: string[] = [];
  if (!/^[A-Za-z][\w-]*$/.test(name))
    problems.push(`loads must be named with letters, digits, '-' and '_', beginning with a letter, not '${name}'`);
  if (load.startTimeMs + load.durationMs > MAX_DURATION_MS)
    problems.push(`loads.${name} must end within 24 hours, not after ${formatDuration(load.startTimeMs + load.durationMs)}`);
  problems.push(...executorProblems(`loads.${name}`, load));
  return problems;
}

function executorProblems(path: string, load: ValidLoad): string[] {
  const executor = executorOf(load);
  const workload = load.workload.kind;
  if (executor.workloads?.includes(workload) !== false) return executor.problems?.(path, load) ?? [];
  const known = executor.workloads.map((each) => `'${each}'`).join(' or ');
  return [`${path}.workload must be of kind ${known}: ${executor.kind} cannot send '${workload}'`];
}

/** Checked workloads of the same kind share their data, such as a bank's accounts, so their loads must agree on its options. */
function sharedProblems(loads: readonly (readonly [string, ValidLoad])[]): string[] {
  return loads.flatMap(([name, { workload }], at) => {
    const earlier = loads.slice(0, at).find(([, other]) => other.workload.kind === workload.kind);
    if (earlier === undefined) return [];
    const [first, other] = earlier;
    const [options, same] = [workload, other.workload] as [ValidCheckedWorkload, ValidCheckedWorkload];
    return (workloadKind(workload.kind).checked?.sharedOptions ?? [])
      .filter((option) => options[option] !== same[option])
      .map(
        (option) =>
          `loads.${name}.workload.${option} must be that of loads.${first} (${String(same[option])}), not ${String(options[option])}: all ${workload.kind} loads share their data`,
      );
  });
}

function workloadProblems(path: string, workload: ValidWorkload, { system }: ScenarioData): string[] {
  return workloadKind(workload.kind).problems?.(path, workload, factsOf(system)) ?? [];
}

function warmupProblems({ warmupMs, totalDurationMs }: ScenarioData): string[] {
  if (warmupMs < totalDurationMs) return [];
  return [
    `warmup (${formatDuration(warmupMs)}) must be shorter than the scenario (${formatDuration(totalDurationMs)}), or nothing is measured`,
  ];
}

function timeProblems(fault: ValidFault, path: string, scenario: ScenarioData): string[] {
  const problems: string[] = [];
  const endMs = fault.atMs + fault.durationMs;
  if (endMs > scenario.totalDurationMs) {
    const [end, total] = [formatDuration(endMs), formatDuration(scenario.totalDurationMs)];
    problems.push(`${path} must end within the scenario, which lasts ${total}, not after ${end} (at + duration)`);
  }
  // A fault must not begin in the warm-up, because there would be no baseline to compare the fault's effects with.
  if (fault.atMs < scenario.warmupMs) {
    const [at, warmup] = [formatDuration(fault.atMs), formatDuration(scenario.warmupMs)];
    problems.push(`${path}.at must be after the warmup (${warmup}), so that there is a baseline to compare with, not at ${at}`);
  }
  return problems;
}

/** Returns the problems of a fault other than its timing. `systemProblems` reports faults that the system does not support. */
function untimedProblems(fault: UntimedFault, path: string, { system }: ScenarioData): string[] {
  if (impossibleOn(system, fault.kind) !== undefined) return [];
  const { members, network } = factsOf(system);
  return [...faultProblems(fault, path, members), ...(network === 'private' ? packetProblems(fault, path) : [])];
}

/**
 * Reports the faults whose leader the run cannot know, if they make every run INVALID. A fault that may be skipped does that only
 * if no other fault is left. A row of `resilience` is validated again when it runs.
 */
function leaderProblems(scenario: ScenarioData): string[] {
  const { system, faults, nemesis } = scenario;
  const { members } = factsOf(system);
  const isHopeless = (all: readonly UntimedFault[]): boolean =>
    all.every((fault) => findUnknownLeaderOf(fault, members) !== undefined);
  const report = (fault: UntimedFault, path: string): string[] => {
    const reason = findUnknownLeaderOf(fault, members);
    const isReported = impossibleOn(system, fault.kind) !== undefined || untimedProblems(fault, path, scenario).length > 0;
    return reason === undefined || isReported
      ? []
      : [`${path} (${fault.kind} of ${subjectOf(fault)}) needs a leader, but ${reason}. ${ROLE_ADVICE}`];
  };
  const leavesNone = nemesis === undefined && isHopeless(faults);
  const mix = nemesis !== undefined && isHopeless(nemesis.mix) ? nemesis.mix : [];
  return [
    ...faults.flatMap((fault, at) => (leavesNone || requiredLeaders(fault).length > 0 ? report(fault, `faults[${at}]`) : [])),
    ...mix.flatMap((fault, at) => report(fault, `nemesis.mix[${at}]`)),
  ];
}

/** Returns the problems of the faults in `resilience.rows`, as if each row were the scenario's `faults`. */
function rowProblems(scenario: ScenarioData): string[] {
  return Object.entries(scenario.resilience?.rows ?? {}).flatMap(([name, faults]) => {
    const own = faults.flatMap((fault, at) => {
      const impossible = impossibleOn(scenario.system, fault.kind);
      return impossible === undefined
        ? untimedProblems(fault, `faults[${at}]`, scenario)
        : [`faults[${at}] (${fault.kind}) ${impossible}`];
    });
    const all = own.length > 0 ? own : overlapProblems({ ...scenario, faults });
    return all.map((problem) => problem.replaceAll('faults[', `resilience.rows.${name}[`));
  });
}

function overlapProblems(scenario: ScenarioData): string[] {
  const { faults } = scenario;
  const { members } = factsOf(scenario.system);
  return faults.flatMap((fault, at) => {
    const earlier = faults.findIndex((other, index) => index < at && collide(fault, other, members));
    const other = faults[earlier];
    if (other === undefined) return [];
    const both = meansOne(fault.target ?? 'all', members) ? fault.target : other.target;
    return [
      `faults[${at}] must not overlap faults[${earlier}]: ${both} would still be down. Change \`at\` or \`duration\`, so that one fault ends before the other begins`,
    ];
  });
}

/**
 * Reports a second fault that deletes data, because a system survives only one wiped member at a time. The nemesis (the schedule
 * of random faults) limits its own wipes, but does not count the wipes in `faults`.
 */
function secondWipeProblems({ faults, nemesis }: ScenarioData): string[] {
  const paths = (all: readonly UntimedFault[], name: string) =>
    all.flatMap((fault, at) => (deletesData(fault) ? [`${name}[${at}]`] : []));
  const [first, ...others] = paths(faults, 'faults');
  const drawn = first === undefined ? [] : paths(nemesis?.mix ?? [], 'nemesis.mix');
  return [...others, ...drawn].map(
    (path) => `${path} must not be a second wipe: a system can be expected to survive only one loss of data at a time`,
  );
}

/** Minimum interval between faults. With a shorter interval, the report of a day-long run would be unreadable. */
const SHORTEST_EVERY_MS = 1_000;

function nemesisProblems(scenario: ScenarioData): string[] {
  const { nemesis, warmupMs, recoveryMs, totalDurationMs } = scenario;
  if (nemesis === undefined) return [];
  const { every, lasts, mix } = nemesis;
  const problems = mix.flatMap((template, at) => untimedProblems(template, `nemesis.mix[${at}]`, scenario));
  if (every.shortestMs < SHORTEST_EVERY_MS)
    problems.push(`nemesis.every must be at least ${formatDuration(SHORTEST_EVERY_MS)}, not ${formatDuration(every.shortestMs)}`);
  if (lasts.longestMs >= every.shortestMs) {
    const [longest, shortest] = [formatDuration(lasts.longestMs), formatDuration(every.shortestMs)];
    problems.push(
      `nemesis.lasts must be shorter than nemesis.every (${shortest}), so that a fault ends before the next one begins, not ${longest}`,
    );
  }
  const { fromMs, untilMs } = hoursOf(nemesis, scenario);
  if (fromMs < warmupMs)
    problems.push(`nemesis.from must be after the warmup (${formatDuration(warmupMs)}), not at ${formatDuration(fromMs)}`);
  if (untilMs > totalDurationMs - recoveryMs) {
    const [total, recovery] = [formatDuration(totalDurationMs), formatDuration(recoveryMs)];
    problems.push(
      `nemesis.until must be at most ${formatDuration(Math.max(0, totalDurationMs - recoveryMs))}, not ${formatDuration(untilMs)}: the scenario lasts ${total}, and the system gets its last ${recovery} to recover`,
    );
  }
  if (problems.length === 0 && fromMs + every.longestMs + lasts.longestMs > untilMs) {
    const [room, needed] = [Math.max(0, untilMs - fromMs), every.longestMs + lasts.longestMs].map(formatDuration);
    problems.push(
      `nemesis must have room for a fault: nemesis.every and nemesis.lasts together may take ${needed}, but between the warmup and the recovery at the end there are ${room}; let the load last longer`,
    );
  }
  return problems;
}

function thresholdProblems({ thresholds, loads, faults, nemesis, saturation }: ScenarioData): string[] {
  return thresholds.flatMap(({ metric, selector: { name, tags } }) => {
    const option = `thresholds['${metric}']`;
    const ofLoads = Object.entries(loads).filter(([load]) => tags.load === undefined || load === tags.load);
    const operations = ofLoads.flatMap(([, { workload }]) => operationNames(workload));
    const kinds = [...faults, ...(nemesis?.mix ?? [])].map(({ kind }) => kind);
    if (name === 'knee' && saturation === undefined)
      return [
        `${option} needs the option saturation: { p99: '250ms' }, which says up to which response time a rate counts as sustained`,
      ];
    if ((isFaultMetric(name) || tags.fault !== undefined) && kinds.length === 0)
      return [`${option} measures the effect of faults, but the scenario has none. Add a fault, or remove the threshold`];
    const [method = '', url] = tags.operation?.split(' ') ?? [];
    const [sender] = ofLoads.find(([, { workload }]) => url !== undefined && 'url' in workload && workload.url === url) ?? [];
    if (sender !== undefined && operations.includes(method) && !operations.includes(tags.operation ?? ''))
      return [`${option} names a request that is a load of its own: select it with {load:${sender}}`];
    return [
      ...unknownName(option, 'load', tags.load, Object.keys(loads)),
      // A function's step names are only known at run time.
      ...(ofLoads.length === 0 || ofLoads.some(([, { workload }]) => isFlow(workload))
        ? []
        : unknownName(option, 'operation', tags.operation, operations)),
      ...unknownName(option, 'fault', tags.fault, [...kinds, ...faults.flatMap((fault) => fault.name ?? [])]),
    ];
  });
}

/** Reports a load, operation or fault that a threshold names, but that the scenario does not have. */
function unknownName(option: string, what: string, name: string | undefined, known: readonly string[]): string[] {
  if (name === undefined || known.includes(name)) return [];
  const there = [...new Set(known)].join(', ');
  return [`${option} names the ${what} '${name}', which does not exist. Choose from: ${there}${didYouMean(name, known)}`];
}

function testProblems({ loads, faults, nemesis, thresholds, hooks, passes, readCalls }: ScenarioData): string[] {
  const given = {
    loads: Object.keys(loads)[0],
    faults: faults[0],
    nemesis,
    thresholds: thresholds[0],
    'setup, verify or teardown': hooks,
    passes,
    readCalls,
  };
  return Object.entries(given)
    .filter(([, value]) => value !== undefined)
    .map(
      ([option]) => `${option} cannot be combined with app.tests, which is no steady load. Write a second scenario for the load`,
    );
}
