// Reads OpenTelemetry's environment variables by the rules of its specification: an empty variable
// is unset, case does not matter in booleans and choices, and an invalid value is reported and then
// ignored.

import { attempt } from '../runtime/attempt.ts';

/** Receives a sentence about a variable that is ignored. */
export type Warn = (message: string) => void;

export const warnOnStandardError: Warn = (message) => void process.stderr.write(`windtunnel: ${message}\n`);

/** The longest timer. A timeout of 0 means no limit. */
const FOR_EVER_MS = 2 ** 31 - 1;

export class OtelVariables {
  readonly #environment: NodeJS.ProcessEnv;
  readonly warn: Warn;

  /** @param warn default: says nothing, for processes whose parent has warned already */
  constructor(environment: NodeJS.ProcessEnv, warn: Warn = () => {}) {
    this.#environment = environment;
    this.warn = warn;
  }

  text(name: string): string | undefined {
    return this.#environment[name]?.trim() || undefined;
  }

  isTrue(name: string): boolean {
    return this.choice(name, ['true', 'false']) === 'true';
  }

  choice<Choice extends string>(name: string, choices: readonly Choice[]): Choice | undefined {
    return this.#read(name, `one of ${choices.join(', ')}`, (text) => choices.find((each) => each === text.toLowerCase()));
  }

  /** A number from 0 to 1. */
  share(name: string): number | undefined {
    return this.#read(name, 'a number from 0 to 1', (text) =>
      Number(text) >= 0 && Number(text) <= 1 ? Number(text) : undefined,
    );
  }

  port(name: string): number | undefined {
    return this.#read(name, 'a port', (text) => (/^[1-9]\d*$/.test(text) && Number(text) < 2 ** 16 ? Number(text) : undefined));
  }

  timeoutMs(name: string): number | undefined {
    const read = (text: string) => (/^\d+$/.test(text) ? Math.min(Number(text) || FOR_EVER_MS, FOR_EVER_MS) : undefined);
    return this.#read(name, 'a whole number of milliseconds', read);
  }

  #read<Value>(name: string, expected: string, parse: (text: string) => Value | undefined): Value | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const value = parse(text);
    if (value === undefined) this.warn(`${name}='${text}' is ignored: it must be ${expected}`);
    return value;
  }
}

export interface OtlpSettings {
  readonly protocol: 'http/protobuf' | 'http/json';
  readonly compression: 'gzip' | 'none';
  readonly timeoutMs: number | undefined;
}

/** OpenTelemetry's exporter reads the headers itself, but drops bad ones without a word. */
export function otlpSettingsOf(variables: OtelVariables): OtlpSettings {
  const either = <Value>(option: string, read: (name: string) => Value | undefined) =>
    read(`OTEL_EXPORTER_OTLP_TRACES_${option}`) ?? read(`OTEL_EXPORTER_OTLP_${option}`);
  either('HEADERS', (name) => checkHeaders(variables, name));
  return {
    protocol: either('PROTOCOL', (name) => variables.choice(name, ['http/protobuf', 'http/json'])) ?? 'http/protobuf',
    compression: either('COMPRESSION', (name) => variables.choice(name, ['gzip', 'none'])) ?? 'none',
    timeoutMs: either('TIMEOUT', (name) => variables.timeoutMs(name)),
  };
}

/** The warning leaves out the text, which is often a secret. */
function checkHeaders(variables: OtelVariables, name: string): undefined {
  for (const [at, pair] of (variables.text(name)?.split(',') ?? []).entries())
    if (pair.trim() !== '' && (!/^\s*[^=\s]+\s*=/.test(pair) || percentDecoded(pair) === undefined))
      variables.warn(`entry ${at + 1} of ${name} is ignored: it must be name=value, with ',' and '%' written as %2C and %25`);
}

/** Undefined if the encoding is malformed. */
export function percentDecoded(text: string): string | undefined {
  return attempt(() => decodeURIComponent(text));
}

const SAMPLERS = ['always_on', 'always_off', 'traceidratio'].flatMap((name) => [name, `parentbased_${name}`]);

/** Share of the traces that OTEL_TRACES_SAMPLER chooses. A load's requests have no parent. */
export function sampledShareOf(variables: OtelVariables): number | undefined {
  const sampler = variables.choice('OTEL_TRACES_SAMPLER', SAMPLERS);
  if (sampler === undefined) return undefined;
  if (sampler.endsWith('traceidratio')) return variables.share('OTEL_TRACES_SAMPLER_ARG') ?? 1;
  return sampler.endsWith('always_on') ? 1 : 0;
}
