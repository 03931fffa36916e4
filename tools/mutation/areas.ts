// The areas of the mutation tests. The tests of an area must use fakes for processes, signals and
// networks, because a mutant may do anything that its code can reach.

/** Glob patterns, relative to `src/harness`. */
export interface Area {
  /** The code to mutate. Tests and their helpers are never mutated. */
  readonly sources: readonly string[];
  readonly tests: readonly string[];
  /** Sources and tests to leave out. */
  readonly exclude?: readonly string[];
}

/** The generated applications, in virtual time. */
export const GENERATED = '../../test/generated/seeds{,.long}.test.ts';

export const AREAS: Readonly<Record<string, Area>> = {
  verdict: {
    sources: ['verdict/**/*.ts'],
    tests: [
      'verdict/**/*.test.ts',
      'report/text/verdict/{exit,scenario-answers}.test.ts',
      'gate/subjects/scenarios/open-questions.test.ts',
    ],
  },
  thresholds: {
    sources: [
      'scenario/thresholds.ts',
      'load/statistics/*/{threshold-verdicts,fault-threshold,operation-figures,flow-figures}.ts',
    ],
    tests: ['scenario/thresholds.test.ts', 'load/statistics/*/{threshold-verdicts,operation-figures,flow-figures}.test.ts'],
  },
  checkers: {
    sources: ['check/**/*.ts'],
    tests: ['check/**/*.test.ts'],
    exclude: [
      // These files describe a verdict that is already decided.
      'check/linearizability/{anomaly,explanation}.ts',
      'check/output/{operation-line,render,report,stored-pictures,violation-files,violation-page}.ts',
      // These files start threads or programs, in which no mutant is active.
      'check/{check-histories,judge-files,judge-worker}.ts',
      'check/linearizability/{share-worker,shares,shares.test}.ts',
      'check/{reading-limits,scale}.test.ts',
    ],
  },
  proofs: {
    sources: ['faults/**/*.ts'],
    tests: ['faults/**/*.test.ts'],
    exclude: [
      // These files choose the time, the targets and the options of a fault, or judge the system.
      'faults/**/{member-failures,fault-kind,fault-options,giving-up,leaders,on-packets,partition-shape}.ts',
      'faults/**/{presence,registry,selector,traffic-options}.ts',
      // These files damage real files.
      'faults/**/{corrupt-file,damaged-files,damaged-files.test}.ts',
    ],
  },
  survey: { sources: ['survey/**/*.ts'], tests: ['survey/**/*.test.ts', GENERATED] },
  // The other folders of observe/ read processes, write files or serve ports.
  observe: {
    sources: ['observe/{calls,findings,ledger}/**/*.ts'],
    tests: [
      'observe/{calls,findings,ledger}/**/*.test.ts',
      'run/observers/links/run-calls.test.ts',
      'survey/**/*.test.ts',
      GENERATED,
    ],
  },
  // The other folders of gate/ run git, installers and benchmarks.
  gate: {
    sources: ['gate/{gate-verdict,shard}.ts', 'gate/{lists,subjects/scenarios}/**/*.ts'],
    tests: [
      'gate/*.test.ts',
      'gate/{lists,subjects/scenarios}/**/*.test.ts',
      'survey/growth/growth.test.ts',
      'report/text/gate/route-names.test.ts',
      GENERATED,
    ],
    exclude: [
      // These files start programs, or copy and remove files.
      'gate/lists/accepted{,.test}.ts',
      'gate/subjects/scenarios/{explain-slower,scenario-process,scenario-sides,scenario-sides.test,side-launcher}.ts',
      // This file serves a port.
      'gate/subjects/scenarios/figures/call-counter.ts',
    ],
  },
  compare: {
    sources: ['compare/**/*.ts'],
    tests: ['compare/**/*.test.ts', 'gate/subjects/scenarios/counts/*.test.ts', GENERATED],
    // This file runs git.
    exclude: ['compare/trends/commit-graph.ts'],
  },
};
