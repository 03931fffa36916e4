// Holds the state, tokens and data rows of one load's virtual users in one generator.

import type { Clock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { hashText, type SeedHash, seedOfHash } from '../../../runtime/seed-hash.ts';
import type { NumberedAction } from '../action.ts';
import type { UserClients } from '../clients/client-use.ts';
import type { IterationContext } from '../inputs.ts';
import type { LoadFiles } from './load-files.ts';
import { Tokens } from './tokens.ts';

/** Holds the result of the scenario's `setup`, which runs after the drivers have connected. */
export interface SetupResult {
  value: unknown;
}

export interface LoadUsersOptions extends Partial<LoadFiles> {
  readonly load: string;
  readonly clock: Clock;
  /** Random numbers that are equal in all generators. */
  readonly random: Random;
  readonly setup?: SetupResult | undefined;
}

interface OwnOfUser {
  readonly state: object;
  readonly token: IterationContext['token'];
  clients: UserClients | undefined;
}

const NOTHING = Object.freeze({});

const renewedStates = new WeakSet<object>();

/** Whether `renew` has made this state. A k6 script keeps its own in the variables of its modules, which must begin anew too. */
export function isRenewed(state: object): boolean {
  return renewedStates.has(state);
}

export class LoadUsers {
  readonly #options: LoadUsersOptions;
  readonly #users = new Map<number, OwnOfUser>();
  readonly #sharedTokens: Tokens;
  /** The part of the iterations' seeds that they have in common. */
  readonly #loadHash: SeedHash;

  constructor(options: LoadUsersOptions) {
    this.#options = options;
    this.#sharedTokens = new Tokens(options.clock);
    this.#loadHash = hashText(`${options.random.seed}/${options.load}/`);
  }

  /**
   * Returns the context of an operation. Each operation has its own random numbers, so that they do not depend on other
   * operations.
   */
  contextOf({ iteration, user }: Pick<NumberedAction, 'iteration' | 'user'>): IterationContext {
    const { setup, files = NOTHING } = this.#options;
    const { state, token } = this.#ownOf(user);
    const data = this.#rowsOf(iteration, user);
    // This equals a fork with the label 'LOAD/ITERATION', and takes a fraction of its time.
    const random = new Random(seedOfHash(hashText(String(iteration), this.#loadHash)));
    return { iteration, user, random, state, data, files, setup: setup?.value, token };
  }

  /** Returns a user's clients. All flows of a mix share them, and therefore the user's cookies. */
  clientsOf(user: number, make: () => UserClients): UserClients {
    return (this.#ownOf(user).clients ??= make());
  }

  /** Lets a user begin anew. The function that it returns gives the user its earlier state and cookies back. */
  renew(user: number): () => void {
    const earlier = this.#ownOf(user);
    this.#users.delete(user);
    renewedStates.add(this.#ownOf(user).state);
    return () => void this.#users.set(user, earlier);
  }

  /**
   * Chooses a row of each data file. Users and iterations are numbered across generators, so generators do not repeat each other.
   */
  #rowsOf(iteration: number, user: number): object {
    const { load, random, tables = [] } = this.#options;
    if (tables.length === 0) return NOTHING;
    const data: Record<string, unknown> = {};
    for (const { name, rows, order, per } of tables) {
      const number = per === 'user' ? user : iteration;
      const index = order === 'random' ? random.fork(`${load}/data/${name}/${number}`).integer(0, rows.length - 1) : number;
      data[name] = rows.at(index % rows.length);
    }
    return data;
  }

  #ownOf(user: number): OwnOfUser {
    let own = this.#users.get(user);
    // Give a user new state if a ramp-down has cancelled its operation. The user has lost its cookies, so it must log in again.
    if (own === undefined || own.clients?.use.isCancelled === true) {
      let tokens: Tokens | undefined;
      const token: OwnOfUser['token'] = (renew, options = {}) =>
        (options.per === 'generator' ? this.#sharedTokens : (tokens ??= new Tokens(this.#options.clock))).get(renew, options);
      this.#users.set(user, (own = { state: {}, token, clients: undefined }));
    }
    return own;
  }
}
