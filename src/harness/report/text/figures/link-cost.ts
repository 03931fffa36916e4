// Says why the measured times include links, how much those add, and how to measure without them.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatPercent } from '../../../../runtime/numbers.ts';
import type { LinkCost, LinkUse } from '../../../result/parts/links.ts';
import type { ScenarioResult } from '../../../result/schema.ts';

/** A smaller share of the mean time is not mentioned. */
const MIN_SHARE = 0.05;
/** The high estimate is far too high for a service that mostly waits. So it counts only from this share, and for busy links. */
const HIGH = { share: 0.25, cores: 0.05 };

const FIRST_STEPS: Readonly<Record<NonNullable<LinkUse['keptFor']>, string>> = {
  faults: 'leave out the faults and ',
  recordDetails: 'leave out recordDetails and ',
  network: "leave out network: 'links' and ",
};

type LinkedRun = Partial<Pick<ScenarioResult, 'linkUse' | 'configuration' | 'ledger' | 'faults'>>;

/** Returns one remark if a timed pass, whose connections are usually direct, has counted background work under faults. */
export function explainLinks(run: LinkedRun): string[] {
  const { configuration, faults = [] } = run;
  const isTimedPass = configuration?.['passes'] === 'both' || configuration?.['passes'] === 'timed';
  if (!isTimedPass || faults.length === 0 || !countsWork(run)) return [];
  return ['the timed pass ran with proxies between the services, to check whether the faults lose or repeat background work'];
}

function countsWork({ ledger }: LinkedRun): boolean {
  return ledger !== undefined && ledger.pass !== 'survey';
}

/** Returns one remark, or none if links added little. */
export function describeLinkCost(run: LinkedRun): string[] {
  const { linkUse, configuration } = run;
  const { cost, keptFor } = linkUse ?? {};
  if (cost === undefined || !isNoticeable(cost)) return [];
  const firstStep = keptFor === undefined ? '' : FIRST_STEPS[keptFor];
  const loss = countsWork(run) ? ', which also turns off the check of background work' : '';
  const flag = configuration?.['passes'] === 'survey' ? '--passes both' : `--read-calls off${loss}`;
  return [
    `Windtunnel's proxies between the services ${describeAddedTime(cost)}. To measure without them, ${firstStep}use ${flag}`,
  ];
}

function isNoticeable({ meanMs, cores, lowMs, highMs }: LinkCost): boolean {
  return lowMs > MIN_SHARE * meanMs || (highMs > HIGH.share * meanMs && cores > HIGH.cores);
}

function describeAddedTime({ meanMs, cpuMs, lowMs, highMs }: LinkCost): string {
  // The links then also worked for jobs that outlasted their requests, or on several cores at once.
  if (lowMs >= meanMs) return `used ${formatDuration(cpuMs)} of CPU time for each request`;
  const range = (format: (ms: number) => string): string => [...new Set([lowMs, highMs].map((ms) => format(ms)))].join(' to ');
  const share = range((ms) => formatPercent(ms / meanMs));
  return `added about ${range(formatDuration)} to a request, which is ${share} of the mean time`;
}
