// Says whether Windtunnel itself sent the load on time.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import type { ScenarioResult, GeneratorInstrument, Instrument } from '../../../result/schema.ts';
import { type Section, paragraph, section } from '../layout/block.ts';
import { phrase, series } from '../layout/phrase.ts';

export function generatorSection({ instrument, phases, survey }: ScenarioResult): Section {
  if (survey?.suite !== undefined) return section('load generator', []);
  const { generators = [] } = instrument;
  const warmupMs = phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0;
  const items = generators.map((each) => ({
    text: phrase`generator ${String(each.generator)}: ${series([...listDelays(each), `${formatCount(each.dropped)} dropped`], ' ·')}`,
  }));
  return section('load generator', [
    paragraph(series([...listDelays(instrument), ...worstMoment(generators, warmupMs)], ' ·'), { indent: 4 }),
    { kind: 'list', only: 'page', marker: '-', items: items.length > 1 ? items : [] },
  ]);
}

function listDelays({ lag, eventLoopDelay, cpu }: Omit<Instrument, 'generators'>): string[] {
  return [
    `started late by ${lag.p99 === undefined ? '' : `p99 ${formatDuration(lag.p99)}, `}at most ${formatDuration(lag.max)}`,
    `event loop late by p99 ${formatDuration(eventLoopDelay.p99)}, at most ${formatDuration(eventLoopDelay.max)}`,
    `${cpu.toFixed(2)} cores`,
  ];
}

/** Says when the generators were furthest behind their schedule after the warm-up, and which generator that was. */
function worstMoment(generators: readonly GeneratorInstrument[], warmupMs: number): string[] {
  const moments = generators
    .flatMap(({ generator, moments: all }) => all.map((moment) => ({ ...moment, generator, lagMax: moment.lagMax ?? 0 })))
    .filter(({ atMs }) => atMs >= warmupMs);
  const [first, ...others] = moments;
  if (first === undefined) return [];
  const worst = others.reduce((found, moment) => (moment.lagMax > found.lagMax ? moment : found), first);
  const who = generators.length === 1 ? '' : `generator ${worst.generator} of ${generators.length} `;
  return [`worst: ${who}at ${formatDuration(worst.atMs)}, ${formatDuration(worst.lagMax)} late`];
}
