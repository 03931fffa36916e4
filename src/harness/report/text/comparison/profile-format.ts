// Says which functions have grown between two results, and which profiles could not be compared.

import { formatLatency, formatShare, plural } from '../../../../runtime/numbers.ts';
import type { Comparison } from '../../../result/documents/comparison.ts';
import type { GrownFunction, ProfileComparison } from '../../../result/documents/profile-comparison.ts';
import { type Phrase, phrase, quoteName, series } from '../layout/phrase.ts';
import { nameCause } from './change.ts';

const MAX_FUNCTIONS = 6;
const MAX_ROUTES = 3;

interface Sighting extends GrownFunction {
  readonly profile: ProfileComparison;
}

/** With several scenarios, each sentence begins with its own. */
export function profilePhrases({ profiles = [], measurements }: Comparison): Phrase[] {
  const timed = measurements.filter(({ kind }) => kind === 'scenario').map(({ experiment }) => experiment);
  const hasSeveral = new Set([...timed, ...profiles.map(({ scenario }) => scenario)]).size > 1;
  return [...Map.groupBy(profiles, ({ scenario }) => scenario)].flatMap(([scenario, own]) =>
    [...describeGrown(own), ...describeOthers(own)].map((text) => (hasSeveral ? phrase`${quoteName(scenario)}: ${text}` : text)),
  );
}

/** A function that has grown in the load and in several routes gets one sentence. */
function describeGrown(profiles: readonly ProfileComparison[]): Phrase[] {
  const sightings = profiles.flatMap((profile) => profile.grown.map((each): Sighting => ({ ...each, profile })));
  const ranked = sightings.toSorted((a, b) => rankSource(a) - rankSource(b) || b.head.ms - b.base.ms - (a.head.ms - a.base.ms));
  const functions = Map.groupBy(ranked, ({ profile, code }) => JSON.stringify([profile.service, code.name, code.file]));
  const sentences = [...functions.values()].map(describeFunction);
  if (sentences.length <= MAX_FUNCTIONS) return sentences;
  const more = plural(sentences.length - MAX_FUNCTIONS, 'more function');
  return [...sentences.slice(0, MAX_FUNCTIONS), `${more} grew: --format json lists them`];
}

/** The load has more samples than the survey, so its figures come first. */
function rankSource({ profile }: Sighting): number {
  return profile.source === 'load' ? 0 : 1;
}

function describeFunction(sightings: readonly Sighting[]): Phrase {
  const [{ profile, code, base, head }, ...others] = sightings as [Sighting, ...Sighting[]];
  const name = nameCause({ kind: 'function', name: code.name, service: profile.service, code });
  const where = profile.route === undefined ? '' : phrase` for ${quoteName(profile.route)}`;
  const atMost = base.isUpperBound === true ? 'at most ' : '';
  const times = `${atMost}${base.ms === 0 ? '0' : formatLatency(base.ms)} → ${formatLatency(head.ms)} a request`;
  const routes = [...new Set(others.flatMap((each) => each.profile.route ?? []))];
  const grewIn = routes.length === 0 ? '' : phrase`; it ${where === '' ? 'grew' : 'also grew'} in ${nameRoutes(routes)}`;
  // The share of a route that hardly computed before is not known.
  if (base.share >= head.share) return phrase`${name} has ${formatShare(head.share)} of the CPU time${where} (${times})${grewIn}`;
  const shares = `${atMost}${formatShare(base.share)} to ${formatShare(head.share)}`;
  return phrase`${name} grew from ${shares} of the CPU time${where} (${times})${grewIn}`;
}

function nameRoutes(routes: readonly string[]): Phrase {
  const named = series(routes.slice(0, MAX_ROUTES).map(quoteName));
  return routes.length > MAX_ROUTES ? phrase`${named} and ${plural(routes.length - MAX_ROUTES, 'other route')}` : named;
}

/** Services with the same outcome share a sentence. */
function describeOthers(profiles: readonly ProfileComparison[]): Phrase[] {
  const withGrowth = new Set(profiles.filter(({ grown }) => grown.length > 0).map(({ service }) => service));
  const others = profiles.filter(({ service, notCompared }) => notCompared !== undefined || !withGrowth.has(service));
  return [...Map.groupBy(others, ({ source, notCompared }) => `${source} ${notCompared}`).values()].map((same) => {
    const { source, notCompared } = same[0] as ProfileComparison;
    const services = series(same.map(({ service }) => quoteName(service)));
    if (notCompared === undefined) return phrase`no function of ${services} has a clearly larger share of the CPU time`;
    if (notCompared === 'other requests')
      return phrase`the profiles of ${services} were not compared, because the loads have another mix of requests`;
    const [having, lacking] = notCompared === 'only in base' ? ['BASE', 'HEAD'] : ['HEAD', 'BASE'];
    if (source === 'survey') return phrase`only the survey of ${having} has profiles of ${services}, so they were not compared`;
    return phrase`only ${having} has a profile of ${services} under load: to compare its functions, record ${lacking} with --cpu-profile too`;
  });
}
