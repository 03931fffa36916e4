// Reads and writes metrics as text: OpenMetrics 1.0 and the Prometheus text format 0.0.4. A family
// has its OpenMetrics name, which lacks the '_total' of a counter.

import { labelText, NAME, nameText, parseSample, type Sample, seriesText, unquoted } from './sample-line.ts';

export interface Family {
  readonly name: string;
  /** counter, gauge, histogram, summary, or unknown. */
  readonly type: string;
  /** Help text, still escaped. */
  readonly help: string;
  readonly samples: readonly Sample[];
}

/** Thrown for text that is not in the Prometheus or OpenMetrics format. The message quotes the invalid line. */
export class ExpositionError extends Error {
  override readonly name = 'ExpositionError';
}

const COMMENT = new RegExp(String.raw`^#[ \t]*(HELP|TYPE)[ \t]+(${NAME})[ \t]*(.*)$`, 's');
const NEXT_FAMILY = '\n# HELP ';
const SUFFIX = /_(?:total|created|bucket|count|sum)$/;

/** Limits for one scrape. If one is exceeded, the whole scrape is rejected, as in Prometheus. */
export const MAX_SAMPLES = 50_000;
export const LONGEST_SAMPLE = 8_192;
/** Help texts are truncated to this many characters. */
const LONGEST_HELP = 1_024;

/**
 * Parses metrics in the Prometheus or OpenMetrics text format.
 * @param text the whole text, or its lines
 * @throws ExpositionError
 */
export function parseExposition(text: string | Iterable<string>): Family[] {
  const families = new Map<string, { name: string; type: string; help: string; samples: Sample[] }>();
  const declared = new Map<string, Declaration>();
  let count = 0;
  for (const raw of typeof text === 'string' ? text.split('\n') : text) {
    // `trim` also removes a byte order mark.
    const line = raw.trim();
    if (line === '') continue;
    if (line.startsWith('#')) {
      declare(line.slice(0, LONGEST_SAMPLE), declared);
      continue;
    }
    if (++count > MAX_SAMPLES)
      throw new ExpositionError(
        `the metrics have more than ${MAX_SAMPLES} series, which is the limit for one scrape. Expose fewer series`,
      );
    if (line.length > LONGEST_SAMPLE)
      throw new ExpositionError(
        `the metrics have a line of more than ${LONGEST_SAMPLE} characters, which is the limit: ${JSON.stringify(line.slice(0, 60))}`,
      );
    const sample = parseSample(line);
    if (sample === undefined)
      throw new ExpositionError(`a line is not in the Prometheus text format: ${JSON.stringify(line.slice(0, 120))}`);
    const { key, type, help } = familyOf(sample.name, declared);
    const family = families.getOrInsert(key, { name: key, type, help, samples: [] });
    family.samples.push(sample);
  }
  return [...families.values()];
}

interface Declaration {
  readonly type?: string;
  readonly help?: string;
}

function declare(comment: string, declared: Map<string, Declaration>): void {
  const [, what, written, rest = ''] = COMMENT.exec(comment) ?? [];
  if (written === undefined) return;
  const name = unquoted(written);
  // Truncate before the first backslash, so that no escape sequence is cut in half.
  const text = rest.length > LONGEST_HELP ? `${rest.slice(0, LONGEST_HELP).split('\\', 1)[0]}…` : rest;
  declared.set(name, { ...declared.get(name), ...(what === 'TYPE' ? { type: text.toLowerCase() } : { help: text }) });
}

/**
 * Parses successive metrics texts of one Windtunnel registry. Only the families that changed since the previous text are parsed
 * again. Each family must begin with its HELP line.
 */
export class ExpositionReader {
  readonly #label: readonly [name: string, value: string];
  #blocks: readonly { readonly text: string; readonly families: readonly Family[] }[] = [];

  /** @param label is put in front of the labels of every sample */
  constructor(...label: readonly [name: string, value: string]) {
    this.#label = label;
  }

  /** @throws ExpositionError */
  read(exposition: string): Family[] {
    this.#blocks = exposition.split(NEXT_FAMILY).map((text, at) => {
      const before = this.#blocks[at];
      if (before?.text === text) return before;
      const families = parseExposition(at === 0 ? text : NEXT_FAMILY + text);
      return { text, families: withLabel(families, ...this.#label) };
    });
    return this.#blocks.flatMap(({ families }) => families);
  }
}

/** Finds the family of a sample: the one declared with the sample's full name, or else with its name without a suffix. */
function familyOf(sample: string, declared: ReadonlyMap<string, Declaration>) {
  const stem = sample.replace(SUFFIX, '');
  const found = declared.get(sample) ?? declared.get(stem);
  const name = declared.has(sample) ? sample : declared.has(stem) ? stem : sample;
  const type = found?.type === undefined || found.type === 'untyped' ? 'unknown' : found.type;
  const help = found?.help ?? '';
  if (type !== 'counter') return { key: name, type, help };
  // OpenMetrics requires the suffix '_total' for counters, so a counter without it gets the type 'unknown'.
  return sample.endsWith('_total') ? { key: stem, type, help } : { key: name, type: 'unknown', help };
}

/** Merges the families that have the same name. Both text formats require all samples of a family to be adjacent. */
export function mergeFamilies(expositions: readonly (readonly Family[])[]): Family[] {
  const merged = new Map<string, Family & { samples: Sample[] }>();
  for (const family of expositions.flat()) {
    const same = merged.get(family.name);
    if (same === undefined) merged.set(family.name, { ...family, samples: [...family.samples] });
    else for (const sample of family.samples) same.samples.push(sample);
  }
  return [...merged.values()];
}

/** Adds a label to every sample, in front of the sample's own labels. */
export function withLabel(families: readonly Family[], name: string, value: string): Family[] {
  const label = labelText(name, value);
  return families.map((family) => ({
    ...family,
    samples: family.samples.map((sample) => ({ ...sample, labels: joinLabels(label, sample.labels) })),
  }));
}

export function labelsText(labels: Readonly<Record<string, string>>): string {
  return joinLabels(...Object.entries(labels).map(([name, value]) => labelText(name, value)));
}

export function joinLabels(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(',');
}

export function familyHead({ name, type, help }: Omit<Family, 'samples'>, openMetrics: boolean): string {
  const shown = nameText(!openMetrics && type === 'counter' ? `${name}_total` : name);
  const shownType = !openMetrics && type === 'unknown' ? 'untyped' : type;
  return `# HELP ${shown} ${help}\n# TYPE ${shown} ${shownType}\n`;
}

/** Writes OpenMetrics, or the Prometheus text format, which has no exemplars. */
export function formatFamilies(families: readonly Family[], openMetrics: boolean): string {
  const line = ({ name, labels, value, exemplar }: Sample) =>
    `${seriesText(name, labels)} ${value}${openMetrics && exemplar !== undefined ? ` # ${exemplar}` : ''}\n`;
  const text = families.map((family) => familyHead(family, openMetrics) + family.samples.map(line).join('')).join('');
  return openMetrics ? `${text}# EOF\n` : text;
}
