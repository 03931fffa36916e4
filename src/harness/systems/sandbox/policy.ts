// The kinds of the user's programs that Windtunnel starts on this machine, and what each may reach. All else is out of reach: a
// program's writes are private, and it sees neither the Unix sockets nor the processes of the user.

export interface Policy {
  /** 'run': only the services of the run. 'internet': also other machines, and the registries that the user's settings name. */
  readonly network: 'run' | 'internet';
  /** The environment variables whose Unix sockets stay reachable. */
  readonly socketVariables: readonly string[];
  /** The setting with which the programs work on the user's own files. */
  readonly sharedFiles: string;
  /** The setting with which the programs run without a sandbox. */
  readonly wayOut: string;
}

export const APP_POLICY: Policy = {
  network: 'run',
  socketVariables: [],
  sharedFiles: '--app-files shared',
  wayOut: '--app-files shared --app-network shared, with --app and --port',
};

/** The programs of a gate's commit write mostly to its own folder, which is not private. Git asks the SSH agent for dependencies. */
export const TREE_POLICY: Policy = {
  network: 'internet',
  socketVariables: ['SSH_AUTH_SOCK'],
  sharedFiles: 'WINDTUNNEL_MOUNTS=off',
  wayOut: 'WINDTUNNEL_MOUNTS=off',
};

export interface ProgramRules {
  readonly policy: Policy;
  /** See `ChildCommand`. These processes run until the sandbox closes. */
  readonly survivors?: 'all' | 'daemons';
}

export const PROGRAM_KINDS = {
  application: { policy: APP_POLICY },
  setup: { policy: APP_POLICY },
  seed: { policy: APP_POLICY },
  tests: { policy: APP_POLICY },
  install: { policy: TREE_POLICY, survivors: 'daemons' },
  // A build may start a server for the benchmarks.
  build: { policy: TREE_POLICY, survivors: 'all' },
  // The daemon of a build tool serves the next round too.
  benchmark: { policy: TREE_POLICY, survivors: 'daemons' },
} as const satisfies Record<string, ProgramRules>;

export type ProgramKind = keyof typeof PROGRAM_KINDS;
