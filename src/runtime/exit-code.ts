// Exit codes of the command line, and the error classes that carry one.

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
  /** The exit code. It is a getter, so that it does not show when a program logs or compares the error. */
  get exitCode(): number {
    return EXIT.error;
  }
}

/** An expected error in a scenario's options. */
export class ConfigurationError extends ExpectedError {
  override get exitCode(): number {
    return EXIT.configuration;
  }
}

/** A signal has ended the command before it had a result. */
export class InterruptedError extends ExpectedError {
  override readonly name = 'InterruptedError';

  override get exitCode(): number {
    return EXIT.interrupted;
  }
}

/** The command line is wrong. Exit code 1. */
export class UsageError extends ExpectedError {
  override readonly name = 'UsageError';
}
