// The tests that may be skipped in CI. Any other skipped test fails the run, unless it has the tag `nightly` and it is not night.

export interface AllowedSkip {
  /** Path of the test file, from the root of the repository. */
  readonly file: string;
  /** Matches the full names of the tests. Default: all tests of the file. */
  readonly name?: RegExp;
  readonly reason: string;
}

export const ALLOWED_SKIPS: readonly AllowedSkip[] = [
  {
    file: 'src/harness/systems/sockets/socket-watch.long.test.ts',
    name: /IPv6/,
    reason: 'some kernels of CI machines have no IPv6',
  },
  {
    file: 'src/harness/workloads/host-addresses.test.ts',
    name: /on the loopback network/,
    reason: 'macOS has only one loopback address',
  },
  {
    file: 'test/e2e/observe/jaeger.long.test.ts',
    name: /over otlp/,
    reason: "conda-forge's Jaeger is too old to take OTLP; the workflow `stack` tests that",
  },
];
