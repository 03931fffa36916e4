// Clients that append to lists and read them, and retry failed operations as the real client does.
// A list shows its whole history, so few errors stay hidden.

import type { Clock } from '../runtime/clock.ts';
import { sleep } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import type { NodeId } from '../reference/raft/protocol.ts';
import { RpcError, toRpcError } from '../reference/rpc/errors.ts';
import type { Query, QueryAnswer } from '../reference/rpc/wire.ts';
import { WriteSessions, type WriteTicket } from '../reference/rpc/write-sessions.ts';
import { HEAVY } from './database.ts';
import { History } from './history.ts';
import type { Weather } from './weather.ts';

export interface ClientOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly weather: Weather;
  readonly nodes: readonly NodeId[];
  /** Sends a request to a node. Never settles if the request or its answer is lost. */
  readonly send: (node: NodeId, query: Query, signal: AbortSignal) => Promise<QueryAnswer>;
}

export const LISTS = ['a', 'b', 'c'] as const;

const SETUP = `CREATE TABLE lists (key TEXT PRIMARY KEY, size INTEGER NOT NULL, elements TEXT NOT NULL, CHECK (size >= 0));
  INSERT INTO lists VALUES ${LISTS.map((key) => `('${key}', 0, '')`).join(', ')}`;

/**
 * Size of the padding in some results. The padding is twice as long in hexadecimal. Such a result is large enough that the
 * store's sessions keep it in another way than small results.
 */
const PADDING_BYTES = 600;

export class Clients {
  readonly history: History;
  readonly #options: ClientOptions;
  #leader: NodeId | undefined;
  #nextElement = 1;
  #nextSession = 1;
  #isReady = false;
  #isOver = false;
  #underWay = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.history = new History(options.clock);
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  get areDone(): boolean {
    return this.#isOver && this.#underWay === 0;
  }

  start(): void {
    void this.#setUp();
    const { clients } = this.#options.weather;
    // Each pair of clients shares its sessions, so that a session has several writes in flight.
    for (let at = 0; at < clients; at += 2) {
      const shared = { sessions: this.#newSessions() };
      for (let process = at; process < Math.min(at + 2, clients); process++) void this.#work(process, shared);
    }
  }

  /** Starts no more operations. Operations in progress still finish. */
  stop(): void {
    this.#isOver = true;
  }

  /** Appends one element. Retries until it succeeds. */
  async append(process: number): Promise<void> {
    while (!(await this.#append(process, this.#newSessions(), 'plain'))) await sleep(this.#options.clock, 20);
  }

  async readAll(process: number, node: NodeId): Promise<void> {
    for (const key of LISTS) while (!(await this.#read(process, key, node))) await sleep(this.#options.clock, 20);
  }

  async #setUp(): Promise<void> {
    const ticket = this.#newSessions().begin();
    while (!this.#isReady) {
      try {
        const node = this.#leader ?? this.#options.random.pick(this.#options.nodes);
        await this.#attempt(node, { ...newQuery(SETUP, []), ...placeOf(ticket) });
        this.#isReady = true;
      } catch (error) {
        this.#leader = toRpcError(error).leader?.id;
        await sleep(this.#options.clock, 10);
      }
    }
    ticket.end();
  }

  async #work(process: number, shared: { sessions: WriteSessions }): Promise<void> {
    const { clock, random, weather } = this.#options;
    while (!this.#isOver) {
      await sleep(clock, random.exponential(weather.thinkMs));
      if (!this.#isReady || this.#isOver) continue;
      this.#underWay++;
      if (random.chance(weather.readShare)) await this.#read(process, random.pick(LISTS), undefined);
      else {
        if (random.chance(0.05)) shared.sessions = this.#newSessions();
        const kind = random.pick([
          'plain',
          'plain',
          'plain',
          'plain',
          'plain',
          'plain',
          'large',
          'heavy',
          'undone',
          'once',
        ] as const);
        await this.#append(process, shared.sessions, kind);
      }
      this.#underWay--;
    }
  }

  /** Returns whether the read succeeded. */
  async #read(process: number, key: string, node: NodeId | undefined): Promise<boolean> {
    const end = this.history.begin(process, 'read', key, undefined, node);
    const { clock, random } = this.#options;
    const deadlineMs = clock.now() + random.integer(100, 1_500);
    const query = newQuery('SELECT elements, size FROM lists WHERE key = ?', [key]);
    for (;;) {
      try {
        const { results, nodeId } = await this.#attempt(node ?? this.#anyNode(), query);
        const [elements, size] = results[0]?.rows[0] ?? [];
        end.ok(elementsOf(String(elements)), nodeId);
        this.history.sizes(key, elementsOf(String(elements)).length, Number(size));
        return true;
      } catch (error) {
        const { code, leader } = toRpcError(error);
        this.#leader = leader?.id;
        if (clock.now() < deadlineMs) await sleep(clock, random.integer(1, 20));
        else {
          end.fail(code);
          return false;
        }
      }
    }
  }

  /**
   * Appends an element, and returns whether that succeeded. With the kind `undone`, a second statement fails, so the append must
   * have no effect. With the kind `once`, the write has no session, so it must not be repeated.
   */
  async #append(
    process: number,
    sessions: WriteSessions,
    kind: 'plain' | 'large' | 'heavy' | 'undone' | 'once',
  ): Promise<boolean> {
    const { clock, random } = this.#options;
    const element = this.#nextElement++;
    const key = random.pick(LISTS);
    const end = this.history.begin(process, 'append', key, element, undefined);
    const deadlineMs = clock.now() + random.integer(100, 1_500);
    const ticket = kind === 'once' ? undefined : sessions.begin();
    let mayBeApplied = false;
    try {
      for (;;) {
        const query = {
          ...appendOf(kind, key, element),
          // Some timeouts are short, so that a node gives up before its client does.
          timeoutMs: random.pick([20, 100, 3_000]),
          ...(ticket && placeOf(ticket)),
        };
        try {
          const { results, nodeId } = await this.#attempt(this.#anyNode(), query);
          ticket?.acknowledge();
          end.ok(undefined, nodeId);
          this.history.appended(key, element, Number(results[0]?.rows[0]?.[0]));
          return true;
        } catch (thrown) {
          const error = toRpcError(thrown);
          this.#leader = error.leader?.id;
          mayBeApplied ||= error.maybeApplied;
          // A constraint violation is definite: the statement failed in this attempt and in every other, so nothing was applied.
          if (error.code === 'constraint') {
            ticket?.acknowledge();
            mayBeApplied = false;
          } else if (error.code === 'session-expired') ticket?.expire();
          if (error.code !== 'constraint' && kind !== 'once' && isWorthRepeating(error) && clock.now() < deadlineMs) {
            await sleep(clock, random.integer(1, 20));
            continue;
          }
          if (mayBeApplied) end.unknown(error.code);
          else end.fail(error.code);
          return false;
        }
      }
    } finally {
      ticket?.end();
    }
  }

  #attempt(node: NodeId, query: Query): Promise<QueryAnswer> {
    const { clock, random, send } = this.#options;
    const timeoutMs = random.pick([40, 200, 800]);
    const gone = new AbortController();
    return new Promise((resolve, reject) => {
      const cancel = clock.schedule(timeoutMs, () => {
        if (random.chance(0.5)) gone.abort();
        reject(new RpcError('attempt-timeout', `no response within ${timeoutMs} ms`));
      });
      send(node, query, gone.signal).then(
        (answer) => {
          cancel();
          this.#leader = query.sql.startsWith('SELECT') ? this.#leader : answer.nodeId;
          resolve(answer);
        },
        (error: unknown) => {
          cancel();
          reject(error);
        },
      );
    });
  }

  #anyNode(): NodeId {
    const { nodes, random, weather } = this.#options;
    return this.#leader === undefined || random.chance(weather.roaming) ? random.pick(nodes) : this.#leader;
  }

  #newSessions(): WriteSessions {
    return new WriteSessions(() => `client-${this.#nextSession++}`);
  }
}

function isWorthRepeating({ code, retryable }: RpcError): boolean {
  return retryable || code === 'deadline-exceeded' || code === 'cancelled';
}

const newQuery = (sql: string, params: Query['params']): Query => ({
  sql,
  params,
  timeoutMs: 3_000,
  clientId: '',
  sequence: 0,
  oldestPending: 0,
});

const placeOf = ({ clientId, sequence, oldestPending }: WriteTicket) => ({ clientId, sequence, oldestPending });

function appendOf(kind: 'plain' | 'large' | 'heavy' | 'undone' | 'once', key: string, element: number): Query {
  const update = `UPDATE lists SET size = size + 1, elements = elements || '${element},' WHERE key = '${key}' RETURNING size`;
  switch (kind) {
    case 'large':
      return newQuery(`${update}, hex(zeroblob(${PADDING_BYTES}))`, []);
    case 'heavy':
      return newQuery(`${update} ${HEAVY}`, []);
    case 'undone':
      return newQuery(`${update}; INSERT INTO lists VALUES ('${key}', 0, '')`, []);
    default:
      return newQuery('UPDATE lists SET size = size + 1, elements = elements || ? WHERE key = ? RETURNING size', [
        `${element},`,
        key,
      ]);
  }
}

const elementsOf = (text: string): number[] => text.split(',').slice(0, -1).map(Number);
