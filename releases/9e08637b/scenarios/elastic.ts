import { defineFault, defineScenario, type Evidence, reference } from '@windtunnel/harness/scenario';

interface Members {
  readonly voters: readonly string[];
}

export const vote = defineFault({
  kind: 'vote',
  summary: 'members of a running cluster get the data and a vote, and leave when the time is over',
  provenBy: 'who votes then, as the leader says',
  befalls: 'members',
  impact: 'slower',
  async begin({ members, everybody, address, clock, signal }) {
    /** Retries, because only the leader changes members, and a learner must catch up to vote. */
    const change = async (verb: 'add' | 'promote' | 'remove', member: string): Promise<Members> => {
      const request = {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ [verb]: member }),
      };
      for (const endMs = clock.now() + 30_000; clock.now() < endMs && !signal.aborted;) {
        for (const { id } of everybody) {
          const response = await fetch(`http://${address(id)}/members`, { ...request, signal }).catch(() => undefined);
          if (response?.ok === true) return (await response.json()) as Members;
        }
        await new Promise<void>((resolve) => clock.schedule(50, resolve));
      }
      throw new Error(`nobody could ${verb} ${member}`);
    };
    const seen: Evidence[] = [];
    const note = (member: string, { voters }: Members, votes: boolean) =>
      seen.push({
        holds: voters.includes(member) === votes,
        text: `${voters.toSorted().join(', ')} voted ${votes ? 'then' : 'afterwards'}`,
      });
    for (const member of members) {
      await change('add', member);
      note(member, await change('promote', member), true);
    }
    return {
      async end() {
        for (const member of members) note(member, await change('remove', member), false);
      },
      proof: () => seen,
    };
  },
});

export default defineScenario({
  name: 'elastic',
  description: 'A cluster grows from three voters to five and back, under load, and its leader crashes meanwhile.',
  system: reference({ nodes: 5, voters: 3 }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '2s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '26s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '26s',
      workload: { kind: 'set' },
    },
  },
  faults: [
    { kind: 'vote', target: 'n4', at: '5s', duration: '14s' },
    { kind: 'vote', target: 'n5', at: '7s', duration: '14s' },
    { kind: 'crash', target: 'leader', at: '12s', duration: '2s' },
  ],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
  },
});
