// Exit codes of the command line, and the errors that know theirs.

export const EXIT = {
  passed: 0,
  error: 1,
  regression: 94,
  violated: 95,
  invalid: 96,
  thresholds: 99,
  configuration: 104,
  interrupted: 105,
} as const;

/** A failure that users can fix. The command line prints its message, and ends with its code. */
export class ExpectedError extends Error {
  /** A getter, so that it is no field of an error that a program logs or compares. */
  get exitCode(): number {
    return EXIT.error;
  }
}

/** An expected error in what a scenario says. */
export class ConfigurationError extends ExpectedError {
  override get exitCode(): number {
    return EXIT.configuration;
  }
}
