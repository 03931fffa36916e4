// report.html: one run as a self-contained page.

import { runAgain } from '../text/verdict/next-steps.ts';
import { plainDeep } from '../text/layout/text.ts';
import type { Run } from '../../result/schema.ts';
import { scenarioId, type Stop } from './html/anchors.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { fileLink } from './html/file-link.ts';
import { type PageContent, renderDocument } from './html/document.ts';
import { markup } from './html/markup.ts';
import { type LiveState, overNote } from './parts/live-part.ts';
import { microPart } from './parts/micro-part.ts';
import { navigation, pageHeader, verdictBoard } from './parts/overview.ts';
import { runPart } from './parts/run-part.ts';
import { scenarioPart } from './parts/scenario-part.ts';
import type { ScenarioSpans } from './traces/trace-part.ts';

/** Maximum number of points on the time axes of all scenarios, and the minimum per scenario. */
const ALL_POINTS = 12_000;
const MIN_POINTS = 200;

/** Maximum number of points on a live page. It is lower, because that page is rebuilt every second. */
const LIVE_POINTS = 2_400;

/** Trace waterfalls are added only until the page has this many characters, which keeps it below 2 MB. */
const MAX_CHARACTERS = 1_900_000;
/** The room for waterfalls on a page that is larger anyway, as with hundreds of routes. */
const MIN_TRACE_CHARACTERS = 300_000;

export interface PageOptions {
  /** Whether the page will be next to run.json, so that it can link to files there. */
  readonly isBesideResult: boolean;
  /** The name of the page's folder. Its links to files work only there. */
  readonly folder?: string | undefined;
  /** State of a run that is still in progress or has just ended. */
  readonly live?: LiveState;
  /** Spans of the kept traces, by scenario. Without them there are no waterfalls. */
  readonly spans?: readonly (ScenarioSpans | undefined)[];
}

/** Renders the HTML page of a run. Text from the run cannot become markup or script, or hide or reorder other text. */
export function renderPage(run: Run, options: PageOptions): string {
  const { spans = [], ...without } = options;
  const page = pageOf(renderContent(run, without), options);
  const traced = spans.filter((each) => each !== undefined).length;
  if (traced === 0) return page;
  const traceBytes = (page.length > MAX_CHARACTERS ? MIN_TRACE_CHARACTERS : MAX_CHARACTERS - page.length) / traced;
  return pageOf(renderContent(run, options, traceBytes), options);
}

function pageOf(content: PageContent, { live }: PageOptions): string {
  const skipTo = { id: 'verdicts', name: 'the verdicts' };
  return renderDocument(content, { skipTo, ...(live && { alsoAllowed: "connect-src 'self'" }) });
}

/** Renders the page's title, body and chart data. `traceBytes` is the space for each scenario's trace waterfalls. */
export function renderContent(
  original: Run,
  { isBesideResult, folder, live, spans = [] }: PageOptions,
  traceBytes = 0,
): PageContent {
  const run = plainRun(original);
  const running = live?.kind === 'running' ? live : undefined;
  const charts = new ChartPlaces();
  const link = fileLink(isBesideResult);
  const mostPoints = Math.max(MIN_POINTS, Math.floor((running ? LIVE_POINTS : ALL_POINTS) / Math.max(1, run.scenarios.length)));
  const isAlone = run.scenarios.length === 1;
  const scenarios = run.scenarios.map((scenario, number) =>
    scenarioPart(
      scenario,
      {
        number,
        charts,
        mostPoints,
        link,
        traces: { spans: spans[number], mostBytes: traceBytes },
        again: runAgain(run, scenario),
        isUnderWay: running?.isUnderWay === true && number === run.scenarios.length - 1,
      },
      isAlone,
    ),
  );
  const stops = isAlone
    ? scenarios.flatMap((each) => each.stops)
    : run.scenarios.map(({ name }, at): Stop => [scenarioId(at), name]);
  const title = run.scenarios.length === 0 ? run.id : `${run.scenarios.map(({ name }) => name).join(', ')} · ${run.id}`;
  const body = markup`${pageHeader(run, running !== undefined)}
${navigation(run, stops)}
<main>
<noscript><p class="alarm">The charts need scripts, which this browser does not run. Everything else is here.</p></noscript>
${live?.kind === 'over' && overNote(live)}
${verdictBoard(run, running)}
${scenarios.map(({ html }) => html)}
${microPart(run)}
${runPart(run, link, running !== undefined)}
</main>`.text;
  return {
    title: `${running ? '● ' : ''}${title} · Windtunnel`,
    body,
    data: { ...charts.data, folder, ...(running && { isLive: true }) },
  };
}

/** Like `plainDeep`, but skips the timelines, which are long and contain no free text. */
function plainRun({ scenarios, ...rest }: Run): Run {
  return {
    ...plainDeep(rest),
    scenarios: scenarios.map(({ timeline, requestTimeline, ...other }) => ({ ...plainDeep(other), timeline, requestTimeline })),
  };
}
