// The blocks of one scenario in a run's short report. The reasons for the exit code follow after
// all scenarios.

import { join } from 'node:path';
import { formatDuration } from '../../../../runtime/duration.ts';
import { formatBytes, formatCount, plural, namesInShort } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { isAboutFailures, loadsWithoutSuccess } from '../../../result/evidence.ts';
import { describeSurveyFailures, failsAlikeUnderLoad } from '../../../result/survey-failures.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { callSentences } from '../causes/call-lines.ts';
import { type FailureRow, caughtFailureRows, failureRows } from '../figures/failures.ts';
import { shortFigures } from '../figures/figures.ts';
import { openQuestionList, briefFindings } from '../causes/finding-lines.ts';
import { clip, LONG_TABLE_ROWS, RANK, type ScreenPart } from '../layout/fit-screen.ts';
import { memberLists } from '../causes/member-sections.ts';
import { ownFigureList } from '../figures/own-metric-lines.ts';
import { describeFailureCauses, describeWarnings } from '../verdict/reason-sentences.ts';
import { briefReasonsOf, faultDoubts } from '../verdict/reasons.ts';
import { redirectedLoads } from '../figures/redirects.ts';
import { describeLinkCost, explainLinks } from '../figures/link-cost.ts';
import { otherNamesHint, repeatedRequests } from '../figures/request-remarks.ts';
import { unsteadyLoads } from '../figures/steadiness.ts';
import { fold } from '../layout/text.ts';
import { askedVerdicts } from '../verdict/verdict-lines.ts';
import {
  type Block,
  drawing,
  GAP,
  type List,
  type Marker,
  OPTIONAL_GAP,
  type Shortening,
  sentenceList,
} from '../layout/block.ts';
import { digestLegend, findDigest } from './digest-legend.ts';
import { figureBlocks } from './figures.ts';
import { phrase, quote } from '../layout/phrase.ts';
import { growthTable, warnOfEmptyLists } from '../causes/data-growth.ts';
import { labelLoad } from '../load-labels.ts';
import { countInstances } from '../causes/member-format.ts';
import { describeOutsideServers } from '../causes/outside-servers.ts';
import { describeSlowRoutes } from '../causes/slow-routes.ts';
import { describeConditions, describeCrowding } from '../figures/run-conditions.ts';
import { describeFaultCosts, describeOperationCosts } from '../sections/costs.ts';
import { briefThresholds } from '../sections/thresholds.ts';
import { maxRateBlocks } from '../sections/max-rate.ts';
import { saturationSection } from '../sections/saturation.ts';

/** Maximum screen lines for one sentence, and for a violation's explanation or a program's output. */
const MAX_SENTENCE_LINES = 3;
const MAX_EVIDENCE_LINES = 4;
const MAX_QUOTED_LINES = 12;

/** Names the pass from which a scenario's times are, by its option `passes`. */
const PASS_WORDS = new Map<unknown, string>([
  ['both', 'timed pass'],
  ['timed', 'timed pass'],
  ['survey', "the survey's short load"],
]);

/** Returns the short report of one scenario. `folder` is the folder of run.json, as shown to the user. */
export function scenarioBlocks(scenario: ScenarioResult, folder: string): Block[] {
  const redirected = redirectedLoads(scenario).map((text) => `redirected: ${text}`);
  const unsteady = unsteadyLoads(scenario).map((text) => `not steady: ${text}`);
  const skipped = (scenario.skippedFaults ?? []).map(({ kind, target, reason }) => `${kind} of ${target} skipped: ${reason}`);
  const moreWarnings = (count: number): string => `${plural(count, 'more warning')} on the page`;
  // The notes of a k6 script say what has run differently than in k6, so none may vanish from a full screen.
  const notes: Shortening = scenario.script ? { rank: RANK.cause, keep: 1, more: moreWarnings } : { rank: RANK.detail, keep: 1 };
  return [
    { kind: 'heading', text: quote(scenario.name), facts: scenarioFacts(scenario) },
    ...alarm(scenario),
    OPTIONAL_GAP,
    ...maxRateBlocks(scenario),
    ...figureBlocks(scenario, shortFigures(scenario), true),
    saturationSection(scenario),
    ...(scenario.dataGrowth === undefined ? [] : [GAP, growthTable(scenario.dataGrowth)]),
    { ...sentences('!', describeConditions(scenario), { rank: RANK.verdict, keep: 3 }), tone: 'doubtful' },
    { ...sentences('!', describeLinkCost(scenario), { rank: RANK.cause, keep: 1 }), tone: 'doubtful' },
    OPTIONAL_GAP,
    ...briefThresholds(scenario),
    { ...sentences('!', describeCrowding(scenario), { rank: RANK.cause, keep: 1 }), tone: 'doubtful' },
    sentences('·', describeLeftOut(scenario), { rank: RANK.cause, keep: 1 }),
    verdicts(scenario),
    { ...sentences('!', describeOutsideServers(scenario), { rank: RANK.cause, keep: 2 }), tone: 'doubtful' },
    { ...sentences('!', scenario.telemetryGaps ?? [], { rank: RANK.verdict, keep: 2, more: moreWarnings }), tone: 'doubtful' },
    { ...sentences('✗', describeFailureCauses(scenario), { rank: RANK.cause, keep: 1, more: moreWarnings }), tone: 'bad' },
    { ...sentences('!', describeWarnings(scenario), { rank: RANK.cause, keep: 1, more: moreWarnings }), tone: 'doubtful' },
    { ...sentences('!', [...redirected, ...faultDoubts(scenario)], { rank: RANK.cause, keep: 1 }), tone: 'doubtful' },
    { ...ownFigureList(scenario), shortening: { rank: RANK.figure, keep: 1 } },
    failures(scenario),
    sentences('·', briefReasonsOf(scenario), { rank: RANK.figure, keep: 1 }),
    sentences('·', describeFaultCosts(scenario), { rank: RANK.cause, keep: 1 }),
    sentences('·', describeOperationCosts(scenario), { rank: RANK.detail, keep: 1 }),
    sentences('·', [...warnOfEmptyLists(scenario), ...otherNamesHint(scenario), ...repeatedRequests(scenario)], {
      rank: RANK.cause,
      keep: 1,
    }),
    ...findings(scenario),
    sentences('·', describeSlowRoutes(scenario).slice(0, 1), { rank: RANK.cause, keep: 1 }),
    sentences('·', callSentences(scenario, scenario.survey !== undefined), {
      rank: scenario.survey !== undefined ? RANK.figure : RANK.aside,
    }),
    sentences('·', explainLinks(scenario), { rank: RANK.detail }),
    ...memberLists(scenario, folder),
    sentences('!', [...unsteady, ...listNotes(scenario), ...skipped], notes),
    drawing((_, width) => quotations(scenario, width, folder)),
  ];
}

/** Leaves out the note on the survey's failures if the load has had the same errors. */
function listNotes(scenario: ScenarioResult): string[] {
  const failing = scenario.survey?.routes.filter(({ failed }) => failed > 0) ?? [];
  const repeated = failing.every((route) => failsAlikeUnderLoad(route, scenario)) ? describeSurveyFailures(failing) : [];
  return (scenario.notes ?? []).filter((note) => !repeated.includes(note));
}

function describeLeftOut({ name: own, leftOut = [], configuration }: ScenarioResult): string[] {
  const names = new Set(leftOut.map(({ name, figure }) => figure ?? name.replace(`${own}: `, '')));
  return names.size === 0 ? [] : [`--passes ${String(configuration['passes'])} leaves out ${namesInShort([...names])}`];
}

function sentences(marker: Marker, texts: readonly string[], shortening: Shortening): List {
  return { ...sentenceList(marker, texts), maxLines: MAX_SENTENCE_LINES, shortening };
}

/** Returns the duration, seed, members and traffic, the most important first. */
function scenarioFacts({
  durationMs,
  seed,
  nodes,
  network = [],
  simulatedDisks,
  configuration,
  machineFit,
  survey,
}: ScenarioResult): string[] {
  const duration = durationMs > 0 ? [formatDuration(durationMs)] : [];
  if (survey?.suite !== undefined) return [...duration, "the project's tests"];
  const pass = PASS_WORDS.get(configuration['passes']);
  const connections = sum(network, (each) => each.connections);
  const bytesReceived = sum(network, (each) => each.bytesReceived);
  return [
    ...duration,
    ...(pass === undefined ? [] : [pass]),
    ...(machineFit === undefined ? [] : [`${machineFit.size} load`]),
    `seed ${seed}`,
    ...(nodes.length === 0 ? [] : [countInstances(nodes)]),
    ...(simulatedDisks === undefined ? [] : ['simulated disks']),
    ...(connections === 0 ? [] : [plural(connections, 'load generator connection')]),
    ...(bytesReceived === 0 ? [] : [`${formatBytes(bytesReceived)} received`]),
  ];
}

function alarm({ status, invalid }: ScenarioResult): Block[] {
  if (invalid.length > 0)
    return [{ kind: 'alarm', label: 'INVALID', text: 'do not use these numbers', pointer: 'the reasons are below' }];
  return status === 'complete' ? [] : [{ kind: 'alarm', label: status.toUpperCase(), text: 'not all of it was run' }];
}

/** These stay on the fullest screen. */
function verdicts(scenario: ScenarioResult): List {
  const items = askedVerdicts(scenario).map(({ symbol, mood, words }) => ({
    text: quote(words),
    marker: symbol,
    markerTone: mood,
  }));
  return { kind: 'list', marker: '·', items, maxLines: MAX_SENTENCE_LINES };
}

function failures(scenario: ScenarioResult): List {
  const all = shownFailures(scenario);
  // Leave out the only error of a load without any success. The reason for the exit code already names that error.
  const inReasons = loadsWithoutSuccess(scenario).filter(({ load }) => all.filter((row) => row.load === load).length === 1);
  const rows = all.filter((row) => !inReasons.some(({ load }) => load === row.load));
  const items = rows.map((row) => {
    const message = row.sample === undefined ? '' : phrase`: ${quote(row.sample)}`;
    return { text: phrase`${formatCount(row.count)} failed with ${quote(failureName(row, scenario))}${message}` };
  });
  const more = (count: number): string => {
    const failed = sum(rows.slice(-count), (row) => row.count);
    return `${formatCount(failed)} failed with ${plural(count, count < rows.length ? 'other error' : 'error')}`;
  };
  const shortening = { rank: RANK.cause, keep: 1, more };
  return { kind: 'list', marker: '✗', tone: 'doubtful', items, maxLines: MAX_SENTENCE_LINES, shortening };
}

/** Returns the most frequent errors first. Errors that a flow caught come last. */
function shownFailures(scenario: ScenarioResult): FailureRow[] {
  return [failureRows(scenario), caughtFailureRows(scenario)].flatMap((rows) => rows.toSorted((a, b) => b.count - a.count));
}

/** Names an error, such as 'HTTP_500 in buyers, maybe applied'. */
function failureName({ load, code, outcome }: FailureRow, scenario: ScenarioResult): string {
  const { loads, script } = scenario;
  const isUncertain = outcome === 'info' && script === undefined;
  return `${code}${loads.length > 1 && load !== undefined ? ` in ${labelLoad(load, scenario)}` : ''}${isUncertain ? ', maybe applied' : ''}`;
}

/** Lists the findings. Open questions are added only if a threshold on speed was missed. */
function findings({ diagnosis, survey, thresholds: all }: ScenarioResult): Block[] {
  if (diagnosis === undefined) return [];
  const digest = findDigest(diagnosis.findings.map(({ sentence, conclusion = sentence }) => conclusion));
  const isFastEnough = all.every((each) => each.passed || isAboutFailures(each));
  const more = (count: number): string =>
    `${plural(count, count < diagnosis.findings.length ? 'more finding' : 'finding')} on the page`;
  return [
    {
      ...briefFindings(diagnosis.findings),
      ...((survey?.routes.length ?? 0) > LONG_TABLE_ROWS && { maxDetailLines: MAX_EVIDENCE_LINES }),
      shortening: { rank: RANK.cause, keep: 1, more },
    },
    { ...digestLegend(digest), indent: 4, shortening: { rank: RANK.aside, explains: digest } },
    { ...openQuestionList(isFastEnough ? [] : diagnosis.notKnown), shortening: { rank: RANK.aside } },
  ];
}

/** Shows drawings of violations and the last output of programs, with their line breaks. */
function quotations(
  { checks, casualties = [], passFailures = [], statusReason = '', survey }: ScenarioResult,
  width: number,
  folder: string,
): ScreenPart[] {
  const quoted = (lines: readonly string[], head: readonly string[] = []): ScreenPart => ({
    rank: RANK.figure,
    head,
    items: lines
      .filter((line) => line.trim() !== '')
      .map((line) => clip(fold(`      ${line}`, width), MAX_SENTENCE_LINES, width)),
  });
  const ofTests = quoted(survey?.suite?.lastLines ?? [], ['    the last lines of the tests:']);
  const [reason = '', ...output] = statusReason.split('\n');
  // Introduce the program's output with the last sentence of the reason, because that sentence says whose output follows. The
  // verdict shows the whole reason.
  const source = fold(`    ${reason.split(/(?<=\.) (?=[A-Z])/).at(-1)}`, width);
  return [
    ...checks.flatMap(({ explanation = '', explanationFile: file }): ScreenPart[] => [
      quoted(explanation.split('\n').slice(0, MAX_QUOTED_LINES), ['']),
      { rank: RANK.cause, items: file === undefined ? [] : [[`      ${join(folder, file)}`]] },
    ]),
    ...casualties.map(({ member, lastLines }) =>
      quoted(lastLines.slice(-MAX_QUOTED_LINES), [`    the last lines of ${member}:`]),
    ),
    ...passFailures
      .filter(({ member }) => !casualties.some((each) => each.member === member))
      .map(({ pass, member, lastLines = [] }) =>
        quoted(lastLines.slice(-MAX_QUOTED_LINES), [`    the last lines of ${member} in the ${pass}:`]),
      ),
    quoted(output.slice(-MAX_QUOTED_LINES), source),
    // One item, because a short screen would cut off the last lines first.
    { ...ofTests, rank: RANK.cause, items: ofTests.items.length === 0 ? [] : [ofTests.items.flat()] },
  ];
}
