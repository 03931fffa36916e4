// Reads and writes metrics as text: OpenMetrics 1.0 and the Prometheus text format 0.0.4. A family
// has its OpenMetrics name, which lacks the '_total' of a counter.

export interface Sample {
  /** Metric name with its suffix: '..._total', '..._bucket'. */
  readonly name: string;
  /** Labels in exposition format, without the braces: 'method="read",outcome="ok"', or ''. */
  readonly labels: string;
  /** The value as written, so that nothing is lost: '0.25', '1e+06', '+Inf', 'NaN'. */
  readonly value: string;
  /** '{trace_id="..."} 0.25 1796000000.1', or undefined. */
  readonly exemplar: string | undefined;
}

export interface Family {
  readonly name: string;
  /** counter, gauge, histogram, summary, or unknown. */
  readonly type: string;
  /** Help text, still escaped. */
  readonly help: string;
  readonly samples: readonly Sample[];
}

/** Text that is not an exposition. The message contains the line. */
export class ExpositionError extends Error {
  override readonly name = 'ExpositionError';
}

const COMMENT = /^# (HELP|TYPE) ([a-zA-Z_:][\w:]*) ?(.*)$/;
// name {labels} value timestamp # exemplar. Labels may contain braces, blanks and escaped quotes.
const SAMPLE = /^([a-zA-Z_:][\w:]*)(?:\{((?:[^"}]|"(?:[^"\\]|\\.)*")*)\})? +(\S+)(?: +-?[\d.eE+-]+)?(?: # (\{.*))?$/;
const NEXT_FAMILY = '\n# HELP ';
const SUFFIX = /_(?:total|created|bucket|count|sum)$/;

/** @throws ExpositionError */
export function parseExposition(text: string): Family[] {
  const families = new Map<string, { name: string; type: string; help: string; samples: Sample[] }>();
  const declared = new Map<string, { type?: string; help?: string }>();
  for (const raw of text.split('\n')) {
    const line = raw.trimEnd();
    if (line === '') continue;
    if (line.startsWith('#')) {
      const [, what, name, rest = ''] = COMMENT.exec(line) ?? [];
      if (name !== undefined)
        declared.set(name, { ...declared.get(name), ...(what === 'TYPE' ? { type: rest } : { help: rest }) });
      continue;
    }
    const [, name, labels = '', value, exemplar] = SAMPLE.exec(line) ?? [];
    if (name === undefined || value === undefined || !isValue(value))
      throw new ExpositionError(`not a line of metrics: ${JSON.stringify(line.slice(0, 120))}`);
    const { key, type, help } = familyOf(name, declared);
    let family = families.get(key);
    if (family === undefined) families.set(key, (family = { name: key, type, help, samples: [] }));
    family.samples.push({ name, labels, value, exemplar });
  }
  return [...families.values()];
}

/**
 * Reads the expositions of one of our registries, and parses only the families that changed since
 * the last one. Each family must begin with its HELP line.
 */
export class ExpositionReader {
  readonly #label: readonly [name: string, value: string];
  #blocks: readonly { readonly text: string; readonly families: readonly Family[] }[] = [];

  /** @param label to put in front of those of every sample */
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

/** A sample belongs to the family of its whole name, or of its name without a suffix. */
function familyOf(sample: string, declared: ReadonlyMap<string, { type?: string; help?: string }>) {
  const stem = sample.replace(SUFFIX, '');
  const found = declared.get(sample) ?? declared.get(stem);
  const name = declared.has(sample) ? sample : declared.has(stem) ? stem : sample;
  const type = found?.type === undefined || found.type === 'untyped' ? 'unknown' : found.type;
  const help = found?.help ?? '';
  if (type !== 'counter') return { key: name, type, help };
  // OpenMetrics has no counter without '_total'.
  return sample.endsWith('_total') ? { key: stem, type, help } : { key: name, type: 'unknown', help };
}

/** Case-insensitive, because prom-client writes 'Nan' when it has measured nothing. */
function isValue(text: string): boolean {
  return /^(?:[+-]?inf|nan)$/i.test(text) || (text !== '' && Number.isFinite(Number(text)));
}

/** Merges expositions. Both formats want each family in one piece. */
export function mergeFamilies(expositions: readonly (readonly Family[])[]): Family[] {
  const merged = new Map<string, Family & { samples: Sample[] }>();
  for (const family of expositions.flat()) {
    const same = merged.get(family.name);
    if (same === undefined) merged.set(family.name, { ...family, samples: [...family.samples] });
    else same.samples.push(...family.samples);
  }
  return [...merged.values()];
}

/** Puts a label in front of those of every sample. */
export function withLabel(families: readonly Family[], name: string, value: string): Family[] {
  const label = labelText(name, value);
  return families.map((family) => ({
    ...family,
    samples: family.samples.map((sample) => ({ ...sample, labels: joinLabels(label, sample.labels) })),
  }));
}

export function labelText(name: string, value: string): string {
  return `${name}="${value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')}"`;
}

export function labelsText(labels: Readonly<Record<string, string>>): string {
  return joinLabels(...Object.entries(labels).map(([name, value]) => labelText(name, value)));
}

export function joinLabels(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(',');
}

export function familyHead({ name, type, help }: Omit<Family, 'samples'>, openMetrics: boolean): string {
  const shown = !openMetrics && type === 'counter' ? `${name}_total` : name;
  const shownType = !openMetrics && type === 'unknown' ? 'untyped' : type;
  return `# HELP ${shown} ${help}\n# TYPE ${shown} ${shownType}\n`;
}

/** Writes OpenMetrics, or the Prometheus text format, which has no exemplars. */
export function formatFamilies(families: readonly Family[], openMetrics: boolean): string {
  const line = ({ name, labels, value, exemplar }: Sample) =>
    `${name}${labels === '' ? '' : `{${labels}}`} ${value}${openMetrics && exemplar !== undefined ? ` # ${exemplar}` : ''}\n`;
  const text = families.map((family) => familyHead(family, openMetrics) + family.samples.map(line).join('')).join('');
  return openMetrics ? `${text}# EOF\n` : text;
}
