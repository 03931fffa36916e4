// The sets of outages, each of which has a tally of its own.

import { JOB_REPORTS } from './job-reports.ts';
import { type Outage, OUTAGES } from './outages.ts';
import { POSTMORTEMS } from './postmortems.ts';

interface Corpus {
  readonly name: string;
  readonly outages: readonly Outage[];
  /** The nightly test fails if fewer outages are named. */
  readonly minNamed: number;
  /** Set if a fixed form may have other weaknesses than that of its report, so that only the report's rows judge it. */
  readonly fixesOnlyReport?: true;
}

export const CORPORA: readonly Corpus[] = [
  { name: 'libraries', outages: OUTAGES, minNamed: 18 },
  { name: 'postmortems', outages: POSTMORTEMS, minNamed: 9 },
  { name: 'jobs', outages: JOB_REPORTS, minNamed: 9, fixesOnlyReport: true },
];
