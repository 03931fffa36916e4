// The blocks of a gate's report.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { formatNanoseconds, formatPercent, plural } from '../../../../runtime/numbers.ts';
import { digestLegend, findDigest } from './digest-legend.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import type { Gate } from '../../../result/documents/gate.ts';
import { type GateRow, isMeasured } from '../../../result/documents/rows.ts';
import { nameQuestion } from '../../../result/parts/questions.ts';
import { isBlocking } from '../../../verdict/questions.ts';
import {
  byImportance,
  causePhrase,
  type Change,
  changeSentence,
  changesTable,
  findLargest,
  listNames,
} from '../comparison/change.ts';
import { describeCount } from '../comparison/comparison-changes.ts';
import { type GateChange, gateChanges, isQuiet, reasonsBeyondRows } from '../gate/gate-changes.ts';
import { makeIdShortener } from '../gate/route-names.ts';
import { describeGateCoverage } from '../gate/gate-coverage.ts';
import { countsText } from '../comparison/comparison-format.ts';
import { fixedLines } from '../layout/fit-screen.ts';
import {
  adviceText,
  findMargin,
  gateCounts,
  gateHeadline,
  injectionText,
  methodText,
  treeText,
  unaffectedTexts,
} from '../gate/gate-format.ts';
import { growthPhrase } from '../comparison/growth-format.ts';
import { plainDeep, rule } from '../layout/text.ts';
import {
  type Block,
  drawing,
  GAP,
  type Item,
  numberColumn,
  type Paragraph,
  paragraph,
  type Row,
  type Table,
  textColumn,
  type Outcome,
} from '../layout/block.ts';
import { entryLines, entryRemarks } from './gate-entries.ts';
import { routeRemarks } from './gate-routes.ts';
import { countsTable } from './counts.ts';
import { type Phrase, phrase, quote, quoteName, series } from '../layout/phrase.ts';
import { isNamedBy } from '../../../result/routes/gate-names.ts';
import { COUNT_TOPIC } from '../../../verdict/gate-questions.ts';

/** Returns the report of a gate. `path` is the path of gate.json, as the terminal shows it. */
export function gateBlocks(original: Gate, path?: string): Block[] {
  const gate = plainDeep(original);
  const changes = gateChanges(gate);
  const surplus = new Set(listHardlySent(changes).slice(MAX_HARDLY_SENT));
  const largest = findLargest<Change>([...changes, ...gate.counts.map(describeCount)]);
  return [
    GAP,
    { kind: 'sides', base: treeText(gate.base), head: treeText(gate.head), place: 'top' },
    changesTable(
      'gate',
      changes.filter((each) => !surplus.has(each) && !isInvisible(each)),
      foldedText(changes),
      largest,
    ),
    grownFunctionsTable(gate.subjects),
    countsTable(gate.counts, false),
    ...passingRows(changes),
    GAP,
    ...gateRemarks(gate),
    ...entryLines(gate),
    GAP,
    paragraph(largest === undefined ? '' : changeSentence(largest), { place: 'title', only: 'markdown' }),
    ...verdict(gate, changes, path),
  ];
}

/** Whether a row says nothing in the terminal, such as a change that is too small to show in its rounded values. The page has it. */
function isInvisible({ direction, base, head, isCost, row, causes = [] }: GateChange): boolean {
  // A regression has ended the gate before the first round of this benchmark.
  if (row.overtaken === true && row.kind !== 'scenario' && countRounds(row) === 0) return true;
  // A cluster has dozens of costs.
  if (isCost === true && direction === 'none') return true;
  return direction === 'small' && base.text === head.text && causes.length === 0;
}

/** More routes with hardly a sample are probably one route with a value in its path. The table leaves the others out. */
const MAX_HARDLY_SENT = 10;

function listHardlySent(changes: readonly GateChange[]): GateChange[] {
  return changes.filter(({ row }) => row.fewSamples && !row.suspected && countRounds(row) <= 1);
}

function countRounds(row: GateRow): number {
  return row.type === 'timed' ? row.first.rounds.length : 0;
}

/** Returns the title of the folded rows, such as '2 same, 1 undecided, probably not slower by more than 20%'. */
function foldedText(changes: readonly GateChange[]): string {
  const folded = changes.flatMap(({ isFolded, row }) => (isFolded ? row : []));
  const { same = [], undecided = [] } = Object.groupBy(folded, (each) => each.verdict);
  const bound = undecided.every(isQuiet) ? `, probably not slower by more than ${formatPercent(findMargin(undecided))}` : '';
  return [
    ...(same.length === 0 ? [] : [`${same.length} same`]),
    ...(undecided.length === 0 ? [] : [`${undecided.length} undecided${bound}`]),
  ].join(', ');
}

/** Lists the functions whose time grew in the CPU profiles of the benchmarks and scenarios that became slower. */
function grownFunctionsTable(subjects: readonly GateRow[]): Table {
  const timed = subjects.filter((row) => row.type === 'timed');
  const rows = timed.flatMap(({ id, grown = [] }): Row['cells'][] => {
    const functions = grown.map(({ name, base, head }) => [
      phrase`  ${quote(name)}`,
      formatNanoseconds(base),
      formatNanoseconds(head),
    ]);
    return grown.length === 0 ? [] : [[{ text: quote(id), tone: 'strong' }, '', ''], ...functions];
  });
  return {
    kind: 'table',
    title: 'functions that take more time, per operation',
    keepsNames: true,
    columns: [textColumn(), numberColumn('BASE'), numberColumn('HEAD')],
    rows: rows.map((cells) => ({ cells, foldedUnder: 'Profiles of what got slower' })),
  };
}

const MAX_UNREAD = 10;

function unreadFiles({ unread = [] }: Gate): Paragraph[] {
  if (unread.length === 0) return [];
  const more = unread.length > MAX_UNREAD ? `, and ${unread.length - MAX_UNREAD} more` : '';
  const advice = 'If a benchmark runs code that is built from these files, build both commits with --prepare.';
  const files = series(unread.slice(0, MAX_UNREAD).map(quote));
  return [paragraph(phrase`${files}${more}. ${advice}`, { label: 'changed, but not read', tone: 'doubtful' })];
}

function unreachedPhrase({ unreached = [] }: Gate): Phrase {
  const more = unreached.length > MAX_UNREAD ? [`and ${unreached.length - MAX_UNREAD} more`] : [];
  return series([...unreached.slice(0, MAX_UNREAD).map(quote), ...more]);
}

/** Returns the notes below the rows. A paragraph may be empty. */
export function gateRemarks(gate: Gate): Paragraph[] {
  const { unused, counting, lapsed = [], skipped = [], scenarios = [], added, removed, broken } = gate;
  const remark = (label: string, text: Phrase): Paragraph => paragraph(text, { label, tone: 'doubtful' });
  const timed = counting?.timed ?? [];
  const unmatched = gate.unmatched ?? [];
  const whyTimed = phrase`Timed, because only synchronous functions can be counted: ${series(timed.map(quote))}`;
  return [
    paragraph(series(unaffectedTexts(gate).map(quote)), { label: 'not affected', tone: 'faint' }),
    ...scenarios.flatMap(routeRemarks),
    ...unreadFiles(gate),
    remark('changed, but not seen to run', unreachedPhrase(gate)),
    paragraph(packagesPhrase(gate), { label: 'packages' }),
    ...[...new Set(scenarios.flatMap(({ notes = [] }) => notes))].map((note) => remark('note', note)),
    ...unused
      .filter(({ benchmark }) => !unmatched.some((each) => each.benchmark === benchmark && each.nearest !== undefined))
      .map(({ benchmark, commit }) =>
        remark(
          'unused acceptance',
          phrase`${quote(benchmark)}${commit === undefined ? '' : phrase` (${quote(commit.slice(0, 7))})`} ${whyUnused(benchmark, gate)}`,
        ),
      ),
    ...[...Map.groupBy(unmatched, ({ file }) => file)].map(([file, entries]) =>
      remark(
        `unused in ${file}`,
        phrase`nothing in this gate matches ${quote(entries.map(describeUnmatched).join(', '))}. Correct the name, or remove the entry if no other gate needs it.`,
      ),
    ),
    ...(timed.length === 0 ? [] : [paragraph(whyTimed, { indent: 0, tone: 'doubtful' })]),
    ...lapsed.map(({ benchmark, commit = '' }) =>
      remark(
        'lapsed acceptance',
        phrase`${quote(benchmark)} names ${quote(commit.slice(0, 7))}, which is not part of HEAD: after a rebase, name the new commit`,
      ),
    ),
    ...skipped.map(({ file, reason }) => remark('not run', quote(`${file}: ${reason}`))),
    remark('only in HEAD', series(added.map(quote))),
    remark('only in BASE', series(removed.map(quote))),
    remark('if renamed', added.length > 0 && removed.length > 0 ? 'pair these names in results/renamed.json' : ''),
    ...[...new Set(broken.map(({ error }) => error))].map((error) => remark('not measured', quote(error))),
    ...describeAcceptedGaps(gate).map((text) => remark('undecided, but accepted', quote(text))),
    ...entryRemarks(gate),
  ];
}

const MAX_PACKAGES = 10;

function packagesPhrase({ packages = [] }: Gate): Phrase {
  const shown = packages
    .slice(0, MAX_PACKAGES)
    .map(({ name, base = 'none', head = 'none' }) => quote(`${name} ${base} → ${head}`));
  return series([...shown, ...(packages.length > MAX_PACKAGES ? [`and ${packages.length - MAX_PACKAGES} more`] : [])]);
}

function describeAcceptedGaps(gate: Gate): string[] {
  const open = gate.questions.filter((each) => each.answer === 'not answered');
  return [...Map.groupBy(open, ({ accepted }) => accepted)].flatMap(([reason, all]) =>
    reason === undefined ? [] : `${listNames(all.map(nameQuestion).map(makeIdShortener(gate)))}: ${reason}`,
  );
}

/** Says how to decide the rows that are open. */
export function gateAdvice(gate: Gate, changes: readonly GateChange[]): string {
  const { length } = listHardlySent(changes);
  if (length > MAX_HARDLY_SENT)
    return `${length} routes had hardly any request. If their paths differ only in a value, give them one name (name, or tags.name in k6).`;
  const remedies = gate.exit.code === EXIT.invalid ? changes.map(({ blocking, row }) => blocking && row.remedy) : [];
  return [...new Set(remedies), adviceText(gate)].filter(Boolean).join(' ');
}

/** Returns the reasons, causes and warnings that no row shows. */
export function gateFindings(gate: Gate): Item[] {
  const growth = gate.subjects
    .filter(isMeasured)
    .flatMap((each) => each.growth ?? [])
    .map(growthPhrase);
  return [
    ...[...reasonsBeyondRows(gate).map(makeIdShortener(gate)).map(quote), ...growth].map((text) => ({ text })),
    ...(gate.warnings ?? []).map((text): Item => ({ text: quote(text), marker: '!', tone: 'doubtful' })),
  ];
}

function hasNoVerdict({ direction }: Change): boolean {
  return direction === 'open' || direction === 'failed';
}

/** Whether a small rise comes from a query that fails its route anyway, and that the verdict names. */
function isSideEffect({ name, direction, ratio = 1, causes = [] }: Change, changes: readonly Change[]): boolean {
  const failing = changes.filter((each) => each.direction === 'worse' && each.name === name);
  const named = new Set(failing.flatMap((each) => each.causes ?? []).map((cause) => cause.name));
  return direction === 'small' && ratio >= 1 && named.size > 0 && causes.every((cause) => named.has(cause.name));
}

/** Names the causes of the changes that pass. Below the verdict, they would read as reasons for a failure. */
function passingRows(changes: readonly GateChange[]): Block[] {
  const passing = byImportance(changes)
    .filter(({ row, isFolded, causes }) => row.kind === 'scenario' && !isFolded && causes !== undefined)
    .filter((each) => each.direction !== 'worse' && !hasNoVerdict(each) && !isSideEffect(each, changes));
  // One more query in a shared function shows in the queries and the rows of every route.
  const byCause = Map.groupBy(passing, (each) => (each.direction === 'small' ? (each.causes?.[0]?.name ?? each) : each));
  const items = [...byCause.values()].flatMap(([first, ...others]): Item[] => {
    if (first === undefined) return [];
    const routes = new Set(others.map(({ name }) => name).filter((name) => name !== first.name));
    const more = routes.size === 0 ? '' : `; also in ${plural(routes.size, 'other route')}`;
    return [{ text: phrase`${first.word}: ${changeSentence(first)}${more}`, marker: '·', tone: 'faint' }];
  });
  if (items.length === 0) return [];
  return [
    GAP,
    paragraph('Changes that do not fail the gate:', { only: 'terminal' }),
    { kind: 'list', marker: '-', only: 'terminal', items },
  ];
}

/** Describes a row with its main cause, but does not repeat the query that the rows above have named for its route. */
function describeRegression(change: Change, above: readonly Change[]): Phrase {
  const [cause] = change.causes ?? [];
  const named = new Set(above.flatMap(({ name, causes = [] }) => (name === change.name ? causes.map((each) => each.name) : [])));
  if (
    cause?.kind !== 'statement' ||
    cause.unit === 'calls' ||
    cause.plan !== undefined ||
    named.size > 1 ||
    !named.has(cause.name)
  )
    return changeSentence(change);
  const format = (value: number): string => (cause.unit === 'ms' ? formatNanoseconds(value * 1e6) : plural(value, 'row'));
  const effect = `${cause.unit === 'ms' ? 'takes' : 'returns'} ${format(cause.head)}${cause.base === 0 ? '' : ` (${format(cause.base)} before)`}`;
  return phrase`${changeSentence({ ...change, causes: [] })}; the query named above ${effect}`;
}

/** Says how to find the line of a query, if the gate has found none, and explains the digest of a shortened query. */
function queryHints(changes: readonly GateChange[]): Paragraph[] {
  const queries = byImportance(changes).flatMap(({ direction, isFolded, causes = [] }) =>
    causes.filter(({ kind }) => kind === 'statement' && !isFolded).map((cause) => ({ ...cause, direction })),
  );
  const ofLine = phrase`With the same load on HEAD, ${quoteName('npx --no-install windtunnel run')} names the source line of a slow or repeated query, if the service runs on Node, Python or the JVM.`;
  return [
    paragraph(
      queries.some(({ direction, issuedAt, plan }) => direction === 'worse' && (issuedAt ?? plan) === undefined) ? ofLine : '',
    ),
    digestLegend(findDigest(queries.map(({ name }) => shortenStatement(name)))),
  ];
}

/** Repeats the rows that fail the gate below the verdict, with their causes, because a terminal shows its last lines. */
function failingRows(gate: Gate, changes: readonly GateChange[]): Item[] {
  const failing = changes.filter(({ blocking, isFolded, causes }) => !isFolded && (causes ?? blocking) !== undefined);
  const { ofScenarios = [], others = [] } = Object.groupBy(byImportance(failing), ({ row }) =>
    row.kind === 'scenario' ? 'ofScenarios' : 'others',
  );
  const alike = Map.groupBy(ofScenarios.filter(hasNoVerdict), ({ word, note }) => [word, note].filter(Boolean).join(': '));
  return [
    ...ofScenarios
      .filter(({ direction }) => direction === 'worse')
      .map((each, at, all) => ({
        text: describeRegression(each, all.slice(0, at)),
        detail: series(each.causes?.slice(1).map(causePhrase) ?? []),
      })),
    ...others.map(({ blocking }) => ({ text: blocking?.reason ?? '' })),
    ...summariseRisenCounts(gate),
    ...[...alike].map(([why, all]) => ({ text: `${listNames(all.map(({ name, figure }) => `${name} ${figure}`))}: ${why}` })),
  ];
}

/** One change often raises dozens of counts, which their table has listed already. */
function summariseRisenCounts(gate: Gate): Item[] {
  const risen = gate.questions.filter(isBlocking).filter(({ topic }) => topic === COUNT_TOPIC);
  if (risen.length <= 1) return risen.map(({ reason }) => ({ text: reason }));
  return [{ text: `${risen.length} counts rose. They are marked 'more' in the table of counts above.` }];
}

function describeUnmatched({ benchmark, nearest }: NonNullable<Gate['unmatched']>[number]): string {
  return nearest === undefined ? `'${benchmark}'` : `'${benchmark}' (did you mean '${nearest}'?)`;
}

/** Advises removing an entry of accepted.json only if the gate showed that its benchmark is not slower. */
function whyUnused(listed: string, { subjects, counts }: Gate): string {
  const compared = counts.find(({ benchmark, count }) => `${benchmark} ${count}` === listed);
  if (compared !== undefined)
    return compared.verdict === 'more' ? 'rose by more than its entry allows' : 'did not rise: it can be removed';
  const id = subjects.find((each) => isNamedBy(listed, each))?.id ?? listed;
  // A mean or a memory metric is listed only if it seems to have changed. Otherwise its benchmark's verdict stands for it.
  const { verdict } = subjects.find((each) => each.id === id) ?? subjects.find((each) => id.startsWith(`${each.id} `)) ?? {};
  if (verdict === 'same' || verdict === 'faster' || verdict === 'skipped') return 'is not slower: it can be removed';
  if (verdict === 'slower' && subjects.some((each) => each.id === id)) return 'is slower than its entry allows';
  if (verdict === 'accepted' && subjects.some((each) => each.id === id)) return 'is accepted by another entry';
  const rest = listed.slice(listed.indexOf(' ') + 1);
  const alike = subjects.find((each) => each.kind === 'scenario' && isNamedBy(rest, each));
  if (verdict === undefined && alike !== undefined)
    return 'was not measured under that name. If it is meant for this gate, remove its first word, which names another scenario';
  return `${verdict === undefined ? 'was not measured' : 'has no verdict'}, so its entry may still be needed`;
}

function verdict(gate: Gate, changes: readonly GateChange[], path: string | undefined): Block[] {
  const { subjects, counts, scenarios } = gate;
  // Leave the advice out of the Markdown if all undecided benchmarks are folded away there.
  const isAdviceFolded = subjects.length > 0 && changes.every(({ direction, isFolded }) => direction !== 'open' || isFolded);
  return [
    drawing((style, width) => [fixedLines([rule('verdict', style, width)])]),
    paragraph(
      subjects.length + counts.length === 0 && scenarios === undefined ? 'nothing was measured' : series(gateCounts(gate)),
      {
        only: 'terminal',
      },
    ),
    paragraph(counts.length === 0 ? '' : countsText(counts), { only: 'terminal' }),
    paragraph(quote(injectionText(gate) ?? ''), { place: 'top', tone: 'doubtful' }),
    paragraph(methodText(gate, true), { place: 'footer', tone: 'faint' }),
    // The paths are not wrapped, so that they can be copied.
    drawing((style) => [
      fixedLines(path === undefined ? [] : [path, path.replace(/json$/, 'html')].map((each) => `  ${style.faint(each)}`)),
    ]),
    gateOutcome(gate),
    { kind: 'list', marker: '-', only: 'terminal', items: failingRows(gate, changes) },
    { kind: 'list', marker: '-', place: 'top', items: gateFindings(gate) },
    ...queryHints(changes),
    paragraph(quote(gateAdvice(gate, changes)), { only: isAdviceFolded ? 'terminal' : undefined }),
    paragraph(describeGateCoverage(gate)),
  ];
}

export function gateOutcome(gate: Gate): Outcome {
  const { code } = gate.exit;
  const common = { kind: 'outcome', words: gateHeadline(gate), exitCode: code } as const;
  if (code === EXIT.passed) return { ...common, symbol: '✓', tone: 'good', emoji: '✅' };
  return { ...common, symbol: '✗', tone: 'bad', emoji: code === EXIT.invalid ? '❔' : '❌' };
}
