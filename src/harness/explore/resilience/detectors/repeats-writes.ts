import { formatCount, plural } from '../../../../runtime/numbers.ts';
import type { LinkCall, LinkStatement } from '../../../result/documents/details.ts';
import { isVerified } from '../../../result/evidence.ts';
import { REMEDIES } from '../advice/remedies.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { lostResponse } from '../failures/lost-response.ts';
import { callsOn } from '../call-lists.ts';
import { areDistinct, excessCalls, measureCallRate } from '../link-calls.ts';

/** A request or a statement. */
type Write = Omit<LinkCall, 'protocol'>;

interface RepeatedWrite {
  readonly route: string;
  readonly evidence: string;
  /** Whether single repeats were seen. Otherwise their number is estimated from the calls for each request. */
  readonly isExact: boolean;
  /** The observation that the repeats did no harm, if there is one. */
  readonly excuse: string | undefined;
}

/** A write whose response was lost, and a later call with the same method, path and body. */
type Repeat = readonly [first: Write, again: Write];

const MIN_REPEATS = { exact: 2, estimated: 5 };
/** Share of the lost writes that must be repeated, because two requests may be equal by chance. */
const MIN_SHARE = 0.15;
const MIN_FACTOR = 1.15;
const MAX_ROUTES = 5;

export const repeatsWrites: WeaknessDetector = {
  kind: 'repeats-writes',
  harm: 'wrong-data',
  explains: ['repeated-work'],
  remedy:
    'Send the same Idempotency-Key with every attempt of a write, or do not repeat a write whose outcome is unknown. If the repeat is harmless, show that with `verify`, or accept it.',
  detect(evidence) {
    const isDatabase = callsOn(evidence.row, evidence.statements, evidence.members).length > 0;
    const when = describeFailure(evidence.row);
    const how = isDatabase ? `${when}, so it is applied twice` : `without an idempotency key ${when}, so it may be applied twice`;
    return findRepeatedWrites(evidence)
      .filter(({ excuse }) => excuse === undefined)
      .slice(0, MAX_ROUTES)
      .map(({ route, evidence: observation, isExact }): Detection => ({
        service: evidence.row.from,
        key: route,
        label: `repeats ${isDatabase ? route.replace(/ .*/, '').toUpperCase() : route}`,
        sentence: `\`${evidence.row.from}\` repeats the write \`${route}\` ${how}.`,
        ...(isDatabase && { remedy: REMEDIES.singleWrite }),
        evidence: [observation],
        certainty: isExact ? (isDatabase ? 'certain' : 'likely') : 'possible',
      }));
  },
};

export function notesOnRepeatedWrites(evidence: RowEvidence): string[] {
  const { from, to } = evidence.row;
  return findRepeatedWrites(evidence).flatMap(({ route, excuse }) =>
    excuse === undefined ? [] : [`\`${from}\` repeats \`${route}\` to \`${to}\` without an idempotency key, but ${excuse}.`],
  );
}

function findRepeatedWrites(evidence: RowEvidence): RepeatedWrite[] {
  const { row, linkCalls, statements, members, result } = evidence;
  if (row.failure !== lostResponse) return [];
  const writes = callsOn(row, [...linkCalls, ...statements.map(asWrite)], members).filter(({ isWrite }) => isWrite === true);
  const found = [...Map.groupBy(writes, ({ route }) => route)].flatMap(([route, calls]) => judgeRoute(route, calls, evidence));
  const rules = result.checks.filter(({ hook }) => hook === 'verify');
  if (rules.length === 0 || rules.some(({ verdict }) => verdict === 'unknown')) return found;
  // A database has applied the write twice, and rules that hold may be about other data. A service may have recognised the repeat.
  const isDatabase = callsOn(row, statements, members).length > 0;
  if (isDatabase && isVerified(result)) return found;
  const excuse = isVerified(result) ? '`verify` holds' : undefined;
  return found.map((each) => ({ ...each, excuse }));
}

/** A statement counts only if it was committed and added something. So a repeat that met a unique key is harmless. */
function asWrite({ from, to, name, startMs, digest, isCumulative, fault }: LinkStatement): Write {
  return {
    from,
    to,
    route: name.replaceAll('`', ''),
    startMs,
    digest,
    isWrite: isCumulative,
    ...(fault === 'lost' && { fault }),
  };
}

function judgeRoute(route: string, all: readonly Write[], evidence: RowEvidence): RepeatedWrite[] {
  const { row, fault } = evidence;
  const calls = withoutKeyedRepeats(all);
  const lost = calls.filter((call) => call.fault === 'lost');
  const repeats = areDistinct(all, evidence) ? findRepeats(calls) : [];
  const repeated = new Set(repeats.map(([first]) => first)).size;
  const hasNewKeys = lost.some(({ keyDigest }) => keyDigest !== undefined) ? ', each time with a new key' : '';
  if (repeated >= Math.max(MIN_REPEATS.exact, MIN_SHARE * new Set(lost.map(({ digest }) => digest)).size)) {
    const observation = `${plural(repeated, 'write')} reached \`${row.to}\` again after a lost response${hasNewKeys}, in ${plural(repeats.length, 'repeat')}`;
    return [{ route, evidence: observation, isExact: true, excuse: whyHarmless(repeats, row.to) }];
  }
  // The writes are all alike, or their repeats differ, as by a timestamp.
  const rate = measureCallRate(row, calls, [fault.startMs, fault.endMs], evidence, false);
  if (rate === undefined || lost.length === 0 || rate.factor < MIN_FACTOR || excessCalls(rate) < MIN_REPEATS.estimated) return [];
  const observation = `\`${row.to}\` got ${plural(rate.calls, 'write')} for ${plural(rate.requests, 'request')}${hasNewKeys}; before, ${formatCount(rate.calmCalls)} for ${formatCount(rate.calmRequests)}`;
  return [{ route, evidence: observation, isExact: false, excuse: undefined }];
}

/** Keeps the first call with each idempotency key, because the dependency can recognise the later ones. */
function withoutKeyedRepeats(calls: readonly Write[]): Write[] {
  const keys = new Set<string>();
  return calls.filter(({ keyDigest }) => keyDigest === undefined || (!keys.has(keyDigest) && keys.add(keyDigest)));
}

function findRepeats(calls: readonly Write[]): Repeat[] {
  return [...Map.groupBy(calls, ({ digest }) => digest).values()].flatMap((same) => {
    const [first, ...later] = same.slice(
      Math.max(
        0,
        same.findIndex(({ fault }) => fault === 'lost'),
      ),
    );
    return first?.fault === 'lost' ? later.map((again): Repeat => [first, again]) : [];
  });
}

/** The link has seen the lost responses too. They show if the dependency knew a repeat by its body, or if the call only reads. */
function whyHarmless(all: readonly Repeat[], dependency: string): string | undefined {
  const describe = ({ status, responseDigest }: Write): string => `${status} ${responseDigest}`;
  const repeats = all.filter((pair) => pair.every(({ responseDigest }) => responseDigest !== undefined));
  if (repeats.length === 0) return undefined;
  const [firsts, agains] = [new Set(repeats.map(([first]) => first)), repeats.map(([, again]) => again)];
  const firstResponses = new Set([...firsts].map(describe));
  const isReplayed = repeats.every(([first, again]) => describe(first) === describe(again));
  if (isReplayed && firstResponses.size > Math.max(1, firsts.size / 2))
    return `\`${dependency}\` gave each repeat the response of its first call, while other calls got other responses`;
  const hasOtherStatus = repeats.every(([first, again]) => first.status !== again.status && (again.status ?? 0) < 500);
  const hasFixedResponse = new Set(agains.map(describe)).size === 1 && !agains.some((each) => firstResponses.has(describe(each)));
  return hasOtherStatus || hasFixedResponse
    ? `\`${dependency}\` responded to repeats differently than to first calls`
    : undefined;
}
