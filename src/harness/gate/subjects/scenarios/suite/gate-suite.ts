// Gates a scenario whose traffic is the project's own tests.

import { EXIT, ExpectedError } from '../../../../../runtime/exit-code.ts';
import { namesInShort, plural } from '../../../../../runtime/numbers.ts';
import { ExperimentError } from '../../../../compare/rounds/experiment.ts';
import { capitalise } from '../../../../report/text/layout/phrase.ts';
import type { GatedScenario } from '../../../../result/documents/gate.ts';
import type { JudgedRow } from '../../../../result/documents/rows.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import { RouteTable } from '../../../../result/routes/route-table.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { describeUnseenQueries } from '../../../../survey/unseen-queries.ts';
import { factsOf } from '../../../../systems/registry.ts';
import { answerSuite } from '../../../../verdict/suite-answers.ts';
import { type GateLists, makeId } from '../../../lists/listed-ids.ts';
import type { GateContext } from '../../subject-group.ts';
import { answerLinks, askAboutRoute } from '../counts/count-questions.ts';
import { pairRoutes } from '../counts/counted-routes.ts';
import type { LineSource } from '../lines/add-lines.ts';
import type { LoadContext } from '../loads/count-load.ts';
import { describeNewRoute } from '../loads/new-routes.ts';
import { judgePlans } from '../plans/judge-plans.ts';
import { answerDeaths } from '../scenario-questions.ts';
import { sidesOf } from '../scenario-sides.ts';
import {
  avoidOverlap,
  chooseTests,
  type ChosenTests,
  compareSuiteRuns,
  hasPassed,
  pairPlannedRuns,
  pairRuns,
} from './compare-runs.ts';
import { pairByStatus } from './judge-suite.ts';
import { type SuiteRun, SuiteRuns } from './suite-runs.ts';
import { BASE_GAP, WITHOUT_BASE_ADVICE } from '../../../trees/base-entry.ts';
import { accept } from '../../../lists/accepted.ts';
import { withoutCounts } from '../scenario-rows.ts';
import { isFlagged, selectWorstOfEach } from '../counts/worst-rows.ts';

export interface GatedSuite extends LineSource {
  readonly subjects: readonly JudgedRow[];
  readonly answers: readonly Question[];
  readonly summary: GatedScenario;
}

const FRESH_CHECKOUT_NOTE =
  'Each commit runs in a fresh checkout, without your .venv and your build output. If `run` passes with these tests, activate the virtual environment instead of naming its folder, and build with --prepare.';

type Judgement = Partial<Pick<GatedSuite, 'subjects' | 'answers' | 'routes'>> & { readonly summary?: Partial<GatedScenario> };

/** @throws the signal's reason; like `sidesOf` if HEAD has no system */
export async function gateSuite(scenario: ValidScenario, given: GateContext & GateLists): Promise<GatedSuite> {
  const { name } = scenario;
  let whyNoBase = given.trees.baseFailure?.message;
  const sides = await sidesOf(scenario, given.trees).catch((error: unknown) => {
    if (!(error instanceof ExpectedError)) throw error;
    whyNoBase ??= error.message;
    return sidesOf(scenario, { ...given.trees, base: given.trees.head });
  });
  const context = { ...given, sides, learnedRoutes: new RouteTable().learned };
  const runs = new SuiteRuns(scenario, context);
  const notes = new Set<string>();
  const judge = async (): Promise<Judgement> => {
    const ofHead = await runs.play('head');
    if (whyNoBase !== undefined) return withoutBase(name, whyNoBase);
    if (ofHead.reading.single.length === 0 || ofHead.end.silentMs !== undefined) return {};
    return judgeCommits(name, runs, await runs.addSqlite(ofHead), context, notes);
  };
  const {
    subjects = [],
    answers = [],
    summary,
    routes = {},
  } = await judge().catch((error: unknown): Judgement => {
    if (!(error instanceof ExperimentError)) throw error;
    return runs.all.every(({ side }) => side === 'head')
      ? withoutBase(name, error.message)
      : { subjects: [withoutCounts(name, 'failed', error.message)] };
  });
  const [first] = runs.all;
  if (first === undefined || !hasPassed(first)) notes.add(FRESH_CHECKOUT_NOTE);
  if (runs.shorterWaitNote !== undefined) notes.add(runs.shorterWaitNote);
  const deaths = runs.all.flatMap((run) => run.deaths.map((death) => ({ ...death, side: run.side })));
  return {
    id: name,
    subjects,
    routes,
    notes,
    answers: [...runs.all.slice(0, 1).flatMap((run) => answerRun(name, run)), ...answers, ...answerDeaths(name, deaths)],
    get summary(): GatedScenario {
      return {
        name,
        measures: [],
        countsOnly: true,
        testRuns: runs.all.length,
        ...summary,
        ...routes,
        ...(notes.size > 0 && { notes: [...notes] }),
      };
    },
    profileHead: async () => (await runs.play('head', [], 'profiles')).reading.single,
  };
}

/** Rejects like `SuiteRuns.play`. */
async function judgeCommits(
  name: string,
  runs: SuiteRuns,
  ofHead: SuiteRun,
  context: LoadContext,
  notes: Set<string>,
): Promise<Judgement> {
  if (ofHead.totals.streams > 0)
    notes.add('The tests use WebSockets or event streams. The queries for their messages were not compared.');
  for (const missing of hasCalls(ofHead) ? describeUnseenQueries(ofHead.reading) : []) notes.add(`${capitalise(missing)}.`);
  const files = await runs.findTestFiles(ofHead);
  for (const entry of files.unmatched)
    notes.add(`--test-files ${entry} matches no tracked file. Give a file or a folder, from the root of the repository.`);
  const chosen = await avoidOverlap(runs, await chooseTests(runs, ofHead, [...files.certain, ...files.assumed]), context);
  if (chosen.files.length > 0) notes.add(describeChoice(chosen));
  const counts = await compareSuiteRuns(name, runs, chosen, context);
  const plans = judgePlans(name, await pairPlannedRuns(runs, chosen), counts);
  for (const note of plans.notes) notes.add(note);
  const rows = [...counts, ...plans.subjects];
  const ofRoutes = answerComparison(name, chosen, ofHead, context);
  const comparison = { ...ofRoutes, answers: [...(ofRoutes.answers ?? []), ...plans.questions] };
  const hasFailed = !hasPassed(ofHead) || rows.some((each) => accept(each, context.acceptances).verdict === 'slower');
  if (files.assumed.length === 0 || hasFailed) return { subjects: rows, ...comparison };
  context.onNote?.(
    `The server may use ${namesInShort(files.assumed)}, so the commits are also compared with their own versions.`,
  );
  const withCertain = await chooseTests(runs, ofHead, files.certain);
  const unmovedCounts = await compareSuiteRuns(name, runs, withCertain, context);
  const unmovedPlans = judgePlans(name, await pairPlannedRuns(runs, withCertain), unmovedCounts).subjects;
  const unmoved = [...unmovedCounts, ...unmovedPlans.filter(({ id }) => !rows.some((each) => each.id === id))];
  const ofBase = chosen.base.some(hasPassed) ? answerBase(name, withCertain, ofHead) : [];
  return {
    subjects: selectWorstOfEach([...rows, ...unmoved.filter(isFlagged).map((each) => blameFiles(each, files.assumed))]),
    ...comparison,
    answers: [...comparison.answers, ...ofBase],
  };
}

function withoutBase(name: string, reason: string): Judgement {
  return { answers: [askAboutBase(name, reason)], summary: { notCompared: 'without BASE' } };
}

function askAboutBase(figure: string, reason: string): Question {
  return { topic: 'commit', name: BASE_GAP, figure, answer: 'not answered', reason, remedy: WITHOUT_BASE_ADVICE };
}

function answerRun(name: string, { side, problems, log }: SuiteRun): Question[] {
  const located = problems.map((each) => ({
    ...each,
    reason: `in ${side.toUpperCase()}, ${each.reason} (see ${log} beside gate.json)`,
  }));
  return answerSuite(name, located, EXIT.error);
}

function describeChoice({ tests, files }: ChosenTests): string {
  const choice = {
    head: 'Both commits ran those of HEAD.',
    base: 'Those of HEAD fail on BASE, so both commits ran those of BASE.',
    own: 'Neither version passes on both commits, so each ran its own.',
  }[tests];
  return `The gate took ${plural(files.length, 'changed file')} for tests: ${namesInShort(files)}. ${choice} --test-files PATH adds a file or folder, and --test-files '!PATH' takes one out.`;
}

/** A rise that moves with these files is either more test data, or a regression in code of the server. */
function blameFiles(subject: JudgedRow, files: readonly string[]): JudgedRow {
  return {
    ...subject,
    verdict: 'undecided',
    suspected: true,
    reason: `the rise comes from ${namesInShort(files)}, which may belong to the tests or to the server`,
    remedy: "Name a file or folder of the tests with --test-files PATH, and one of the server with --test-files '!PATH'.",
  };
}

function answerComparison(
  name: string,
  chosen: ChosenTests,
  ofHead: SuiteRun,
  context: LoadContext,
): Omit<Judgement, 'subjects'> {
  const { base, head, crossed } = chosen;
  const readings = pairRuns(crossed === undefined ? base : [...base, crossed], head);
  const compared = new Set(pairByStatus(readings).map((route) => route.name));
  const all = pairRuns(base, [ofHead]);
  const routes = pairRoutes({ base: { ...all.base, sent: all.base.single }, head: { ...all.head, sent: all.head.single } });
  const ofRoutes = routes.map((route): Question => {
    if (compared.has(route.name)) return { ...askAboutRoute(name, route), answer: 'held' };
    const why =
      route.base.sent === 0
        ? 'was sent only to HEAD'
        : route.head.sent === 0
          ? 'was sent only to BASE'
          : 'has another status in HEAD';
    return {
      ...askAboutRoute(name, route),
      answer: 'outside the scope',
      reason: `${route.name} ${why}, so its counts have nothing to be compared with`,
    };
  });
  const added = routes.filter((route) => !compared.has(route.name) && route.head.sent > 0);
  return {
    answers: [
      ...ofRoutes,
      ...answerLinks(name, readings),
      ...answerBase(name, chosen, ofHead),
      ...answerEvidence(name, ofHead, compared.size, context),
    ],
    summary: { countedRoutes: compared.size },
    routes: added.length === 0 ? {} : { addedRoutes: added.map(describeNewRoute) },
  };
}

function answerBase(name: string, { base }: ChosenTests, ofHead: SuiteRun): Question[] {
  if (ofHead.problems.length > 0) return [];
  const run = base.find(hasPassed) ?? base[0];
  return run.problems.slice(0, 1).map(({ reason }) => askAboutBase(name, `in BASE, ${reason} (see ${run.log} beside gate.json)`));
}

function hasCalls({ reading }: SuiteRun): boolean {
  return reading.hasStatements === true || reading.single.some(({ calls, unread }) => calls.length + unread.size > 0);
}

function answerEvidence(name: string, ofHead: SuiteRun, comparedRoutes: number, { scenarios }: LoadContext): Question[] {
  if (comparedRoutes === 0)
    return [
      {
        topic: 'scenario',
        name,
        figure: 'counts',
        answer: 'not answered',
        reason: 'the two commits got no request in common',
        remedy: 'Run tests that send HTTP requests to routes which both commits have.',
      },
    ];
  if (hasCalls(ofHead) || scenarios.some(({ system }) => factsOf(system).hasTests !== true)) return [];
  const [missing = 'no query or call of the application was seen'] = describeUnseenQueries(ofHead.reading);
  const reason = `${missing}, so a new loop of queries would not show`;
  const remedy =
    'Let the tests use a database server of the compose file, or give a load too, such as --url, so that times are compared.';
  return [{ topic: 'link', name: makeId(name, 'queries'), answer: 'not answered', reason, remedy }];
}
