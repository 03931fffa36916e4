// Compares the values that services give to the profilers' variables, in a system with profilers and in one without.

import { readEnvironments } from '../../systems/members/process-environments.ts';
import type { SeenMember } from '../../systems/members/seen-member.ts';

/** A variable that loads an agent, and that would have been empty without it. */
export interface AgentVariable {
  readonly member: string;
  readonly variable: string;
  readonly value: string;
  /** Whether the agent has seen that its runtime ignores a value of the service. */
  readonly hidesValue: boolean;
}

/** Entries of the form 'NAME=value', of all processes of each member. */
type Environments = Map<string, ReadonlySet<string>>;

export class OwnSettings {
  readonly #plain: Environments = new Map();
  readonly #profiled: Environments = new Map();
  readonly #variables: AgentVariable[] = [];

  get lacksComparison(): boolean {
    return this.#variables.length > 0 && this.#plain.size === 0;
  }

  /** @param variables empty for a system without profilers */
  async read(members: readonly SeenMember[], variables: readonly AgentVariable[]): Promise<void> {
    const environments = variables.length === 0 ? this.#plain : this.#profiled;
    this.#variables.push(...variables);
    const relevant = members.filter(
      ({ id }) => this.#variables.length === 0 || this.#variables.some(({ member }) => member === id),
    );
    await Promise.all(
      relevant.map(async (member) => {
        const entries = member.family === undefined ? await member.readEnvironments?.() : readEnvironments(member.family).entries;
        environments.set(member.id, new Set([...(environments.get(member.id) ?? []), ...(entries ?? [])]));
      }),
    );
  }

  /** Values may contain ports and folders, which differ between systems. So only the numbers of options and paths are compared. */
  findHidden(): AgentVariable | undefined {
    return this.#variables.find(
      (each) => each.hidesValue || countOwnParts(this.#plain, each) > countOwnParts(this.#profiled, each),
    );
  }
}

function countOwnParts(environments: Environments, { member, variable, value }: AgentVariable): number {
  const parts = [...(environments.get(member) ?? [])]
    .filter((entry) => entry.startsWith(`${variable}=`))
    .map((entry) => entry.slice(variable.length + 1).replaceAll(value, ''))
    .map((own) => own.match(/[^\s:]+/g)?.length ?? 0);
  return Math.max(0, ...parts);
}
