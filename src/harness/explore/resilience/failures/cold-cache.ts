import type { Failure } from '../failure.ts';
import { findCollapsed, OVERLOAD, planPatience, hasWaited } from '../overload.ts';
import type { Dependency } from '../row-plan.ts';
import type { RunEvidence } from '../run-evidence.ts';
import type { Survey } from '../survey.ts';
import { membersOf } from '../traffic.ts';

const DOWN_MS = 200;
const CACHE_NAME = /cache|varnish/i;
/** The commands of Redis with which a cache is read and filled. Queues, counters and scripts need others. */
const CACHE_COMMAND = /^(M?GET|GETEX|M?SET|P?SETEX|SETNX|HM?GET|HGETALL|HM?SET|DEL|UNLINK|EXISTS|P?EXPIRE|P?TTL|PING|INFO)\b/;

export const coldCache: Failure = {
  name: 'cold-cache',
  summary: 'a cache restarts without its data',
  actsOn: 'dependency',
  ...OVERLOAD,
  appliesTo: (dependency, survey) =>
    CACHE_NAME.test(dependency.to) || survey.figuresOf(dependency).some(({ protocol }) => protocol === 'redis'),
  whyLeftOut(dependency, survey, { isOptional }) {
    if (CACHE_NAME.test(dependency.to) || isOptional || isUsedAsCache(dependency, survey)) return survey.whyRateFixed;
    return 'this Redis may hold the only copy of its data. If it is a cache, give --optional';
  },
  plan({ to }, context) {
    const replicas = membersOf(to, context.survey.replicas);
    return {
      faults: (replicas.length > 0 ? replicas : [to]).map((target) => ({ fault: { kind: 'wipe', target }, durationMs: DOWN_MS })),
      load: { giveUpMs: planPatience(context).giveUpMs },
    };
  },
  whyUntested: (run) => OVERLOAD.whyUntested(run) ?? whyNoCache(run),
  // The deleted data may be missed by a check, which is no fault of the service.
  skipsDetector: (kind, run) => kind === 'wrong-results' || OVERLOAD.skipsDetector(kind, run),
  notes: ({ row: { to } }) =>
    CACHE_NAME.test(to)
      ? [`\`${to}\` is assumed to be a cache because of its name. If it is none, give --skip ${to}:cold-cache.`]
      : [],
  imitates: () => 'a cache that is flushed or replaced at a busy time',
  describe: ({ to }) => `when \`${to}\` is emptied under load`,
  describePast: ({ to }) => `\`${to}\` was emptied`,
};

/** Whether the caller only reads and fills keys, and has another dependency from which the values may come. */
function isUsedAsCache(dependency: Dependency, survey: Survey): boolean {
  const commands = survey.figuresOf(dependency).filter(({ role }) => role !== 'control');
  return (
    commands.some(({ name }) => /^\w*GET/.test(name)) &&
    commands.every(({ name }) => CACHE_COMMAND.test(name)) &&
    survey.dependencies.some(({ from, to }) => from === dependency.from && to !== dependency.to)
  );
}

function whyNoCache(run: RunEvidence): string | undefined {
  const collapsed = findCollapsed(run);
  const hasQueue = collapsed.some(({ operation, last }) => hasWaited(operation, last));
  if (!run.isWatchedLongest || collapsed.length === 0 || hasQueue) return undefined;
  return `requests keep failing at once, so \`${run.row.to}\` may hold data that cannot be rebuilt, such as sessions: leave the test out with --skip`;
}
