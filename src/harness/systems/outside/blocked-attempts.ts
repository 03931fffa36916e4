// Records when members try blocked servers, to judge an exit that leaves no error in the output. Many services try an outside server
// that they do not need, as for telemetry, and that must not excuse their crashes.

/** Time for a service to shut down after a refused connection, and for the engine to report its exit. */
const EXIT_WITHIN_MS = 10_000;

interface ServerAttempts {
  /** The number of successful rounds before the first attempt. */
  readonly firstRound: number;
  readonly lastRound: number;
  readonly lastMs: number;
}

export class BlockedAttempts {
  /** The attempts of each member, by the server's address. */
  readonly #members = new Map<string, Map<string, ServerAttempts>>();
  #successfulRounds = 0;

  add(member: string, address: string, atMs: number): void {
    const servers = this.#members.get(member) ?? new Map<string, ServerAttempts>();
    const firstRound = servers.get(address)?.firstRound ?? this.#successfulRounds;
    servers.set(address, { firstRound, lastRound: this.#successfulRounds, lastMs: atMs });
    this.#members.set(member, servers);
  }

  /** Call this at the end of a round in which every request has succeeded. */
  countSuccessfulRound(): void {
    this.#successfulRounds++;
  }

  explainsExit(member: string, exitMs: number): boolean {
    const servers = [...(this.#members.get(member)?.values() ?? [])];
    return servers.some((server) => exitMs - server.lastMs <= EXIT_WITHIN_MS && !hasWorkedWithout(server));
  }
}

/** Whether a whole successful round lies between two attempts. The round of the first attempt had begun before it. */
function hasWorkedWithout({ firstRound, lastRound }: ServerAttempts): boolean {
  return lastRound - firstRound >= 2;
}
