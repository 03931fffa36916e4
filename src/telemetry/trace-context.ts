// Reads and writes the headers traceparent and tracestate of W3C Trace Context level 2.

import { sum } from '../runtime/sum.ts';
import { type Parsed, quote, trimOptionalSpace } from './header-text.ts';

export interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  readonly sampled: boolean;
  /**
   * Whether the last 56 bits of the trace id are random. Samplers compare them with a threshold
   * (section 3.2.2.5.2).
   */
  readonly random: boolean;
}

export const SAMPLED = 1;
const RANDOM = 2;

const NO_TRACE = '0'.repeat(32);
const NO_SPAN = '0'.repeat(16);
const TRACEPARENT = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(?:-|$)/;
/**
 * Matches the usual header, which needs no further checks. Its last character is '0' to '3', so the two lowest bits of its
 * character code are the flags.
 */
const USUAL_TRACEPARENT = /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-0[0-3]$/;

/**
 * Reads a traceparent (section 3.2). Later versions are read like version 00, with '-' before any
 * further fields (section 3.2.4). Refuses version ff, all-zero ids, upper case and other lengths.
 */
export function parseTraceparent(text: string): Parsed<TraceParent> {
  // Windtunnel's HTTP and gRPC loads send this form with every request.
  if (USUAL_TRACEPARENT.test(text)) return { ok: true, value: fieldsOf(text, text.charCodeAt(54)) };
  const refuse = (why: string): Parsed<TraceParent> => ({ ok: false, problem: `traceparent ${quote(text)}: ${why}` });
  const header = trimOptionalSpace(text);
  if (!TRACEPARENT.test(header)) return refuse('the header is not version-traceid-spanid-flags in lower-case hexadecimal');
  const version = header.slice(0, 2);
  const value = fieldsOf(header, Number.parseInt(header.slice(53, 55), 16));
  if (version === 'ff') return refuse('version ff is invalid');
  if (version === '00' && header.length > 55) return refuse('version 00 must have nothing after the flags');
  if (value.traceId === NO_TRACE) return refuse('the trace id is all zeros');
  if (value.spanId === NO_SPAN) return refuse('the span id is all zeros');
  return { ok: true, value };
}

function fieldsOf(header: string, flags: number): TraceParent {
  const { sampled, random } = traceFlagsFrom(flags);
  return { traceId: header.slice(3, 35), spanId: header.slice(36, 52), sampled, random };
}

/** Writes version 00. Flags unknown to level 2 are sent as zero (section 3.2.2.5.3). */
export function formatTraceparent(parent: TraceParent): string {
  return `00-${parent.traceId}-${parent.spanId}-0${traceFlagsOf(parent)}`;
}

/** Returns the flags as a number, as OpenTelemetry uses them. */
export function traceFlagsOf({ sampled, random }: Pick<TraceParent, 'sampled' | 'random'>): number {
  return (sampled ? SAMPLED : 0) + (random ? RANDOM : 0);
}

export function traceFlagsFrom(flags: number): Pick<TraceParent, 'sampled' | 'random'> {
  return { sampled: (flags & SAMPLED) !== 0, random: (flags & RANDOM) !== 0 };
}

const KEY_CHARACTERS = '[a-z0-9_*/-]';
const KEY = `(?:[a-z]${KEY_CHARACTERS}{0,255}|[a-z0-9]${KEY_CHARACTERS}{0,240}@[a-z]${KEY_CHARACTERS}{0,13})`;
const VALUE = '[\\x20-\\x2b\\x2d-\\x3c\\x3e-\\x7e]{0,255}[\\x21-\\x2b\\x2d-\\x3c\\x3e-\\x7e]';
const MEMBER = new RegExp(`^(${KEY})=${VALUE}$`);

const MAX_MEMBERS = 32;
/** The length that vendors should propagate (section 3.3.1.5). Longer states are shortened. */
const LONGEST_TRACESTATE = 512;
const LARGE_MEMBER = 128;

/**
 * Reads tracestate headers (section 3.3), joined by commas. A malformed member, a repeated key or
 * more than 32 members invalidate everything. Returns normalised text to pass on, or ''. To stay
 * within 512 characters it drops whole members: first those above 128 characters, then the last
 * ones.
 */
export function parseTracestate(headers: readonly string[]): Parsed<string> {
  if (headers.length === 0) return { ok: true, value: '' };
  const members = headers
    .flatMap((header) => header.split(','))
    .map(trimOptionalSpace)
    .filter((member) => member !== '');
  const refuse = (why: string): Parsed<string> => ({ ok: false, problem: `tracestate ${quote(headers.join(','))}: ${why}` });
  if (members.length > MAX_MEMBERS) return refuse(`the header has ${members.length} members, but the limit is ${MAX_MEMBERS}`);
  const keys = new Set<string>();
  for (const member of members) {
    const key = MEMBER.exec(member)?.[1];
    if (key === undefined) return refuse(`${quote(member)} is not key=value`);
    if (keys.has(key)) return refuse(`the key ${quote(key)} appears twice`);
    keys.add(key);
  }
  return { ok: true, value: shorten(members).join(',') };
}

function shorten(members: string[]): string[] {
  const length = () => sum(kept, (member) => member.length) + Math.max(0, kept.length - 1);
  let kept = members;
  if (length() > LONGEST_TRACESTATE) kept = kept.filter((member) => member.length <= LARGE_MEMBER);
  while (length() > LONGEST_TRACESTATE) kept = kept.slice(0, -1);
  return kept;
}
