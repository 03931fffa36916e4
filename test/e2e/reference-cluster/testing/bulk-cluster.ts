// A cluster in one process, without sockets. It fills its nodes' data folders several times faster
// than clients could. Consensus, log, compaction and database are real, so real nodes can continue
// with the folders.

import { join } from 'node:path';
import { known } from '../../../../src/runtime/assert.ts';
import { sleep, systemClock } from '../../../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../../../src/runtime/random.ts';
import { openDataFolder } from '../../../../src/reference/node/data-folder.ts';
import { openLogFolder } from '../../../../src/reference/node/log-files.ts';
import { openLog } from '../../../../src/reference/node/log.ts';
import { openMembershipRecord, recordFilesOf } from '../../../../src/reference/node/membership-record.ts';
import { Replica, type ReplicaOptions } from '../../../../src/reference/node/replica.ts';
import { RpcError } from '../../../../src/reference/rpc/errors.ts';
import { encodeCommand } from '../../../../src/reference/store/command.ts';
import { openStore, type SqlValue } from '../../../../src/reference/store/store.ts';

interface Member {
  readonly replica: Replica;
  close(): Promise<void>;
}

export interface BulkClusterOptions {
  readonly clusterId: string;
  readonly ids: readonly string[];
  /** Contains a folder for each node, like that of `launchProcesses`. */
  readonly dataFolder: string;
}

/** Writes in progress at a time. */
const BATCH = 8_192;

const NO_METERS: ReplicaOptions['meter'] = {
  onProposals: () => {},
  onAppended: () => {},
  onApplied: () => {},
  onRaftEvent: () => {},
  onReplicaDiffers: () => {},
  onSnapshot: () => {},
};

export class BulkCluster {
  readonly #members = new Map<string, Member>();
  #failure: Error | undefined;

  static async start({ clusterId, ids, dataFolder }: BulkClusterOptions): Promise<BulkCluster> {
    const cluster = new BulkCluster();
    for (const id of ids) cluster.#members.set(id, await cluster.#open(id, ids, clusterId, join(dataFolder, id)));
    for (const { replica } of cluster.#members.values()) replica.start();
    return cluster;
  }

  /** Runs one write per list of parameters. Failed ones are retried, so may be applied twice. */
  async write(sql: string, count: number, paramsOf: (at: number) => readonly SqlValue[]): Promise<void> {
    let next = 0;
    const writeBatch = async () => {
      while (next < count) {
        const from = next;
        next = Math.min(count, next + BATCH / 2);
        const commands = Array.from({ length: next - from }, (_, at) =>
          encodeCommand({ clientId: '', sequence: 1, oldestPending: 1, sql, params: paramsOf(from + at) }),
        );
        await Promise.all(commands.map((command) => this.#write(command)));
      }
    };
    // Two at a time: one batch is proposed while the previous one is applied.
    await Promise.all([writeBatch(), writeBatch()]);
  }

  /** Shuts down one node. */
  async stop(id: string): Promise<void> {
    const member = known(this.#members.get(id), `${id} runs`);
    this.#members.delete(id);
    await member.close();
  }

  async close(): Promise<void> {
    for (const id of this.#members.keys()) await this.stop(id);
  }

  async #write(command: Uint8Array): Promise<void> {
    for (;;) {
      const { mailbox } = await this.#leader();
      try {
        await new Promise((resolve, reject) => {
          mailbox.tell({ type: 'write', command, deadlineMs: Infinity, resolve, reject });
        });
        return;
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        if (error.code === 'overloaded') await sleep(systemClock, 10);
      }
    }
  }

  async #leader(): Promise<Replica> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      for (const { replica } of this.#members.values()) if (replica.host.status.role === 'leader') return replica;
      await sleep(systemClock, 10);
    }
  }

  async #open(id: string, ids: readonly string[], clusterId: string, path: string): Promise<Member> {
    const folder = await openDataFolder({ path, clusterId, nodeId: id });
    const log = await openLog({ folder: join(path, 'log'), configuration: { voters: ids } });
    const store = await openStore({ path: join(path, 'store.db') });
    const recordFiles = recordFilesOf(path);
    const snapshots = join(path, 'snapshots');
    const at = (peer: string) => this.#members.get(peer)?.replica;
    const replica = new Replica({
      id,
      peers: ids.filter((peer) => peer !== id),
      log,
      store,
      snapshots: {
        folder: await openLogFolder(snapshots),
        copyTo: (name) => store.copyTo(join(snapshots, name)),
        replaceBy: (name) => store.replaceBy(join(snapshots, name)),
      },
      record: await openMembershipRecord(recordFiles, log.hardState.term > 0),
      recordFiles,
      links: {
        send: (to, messages) => at(to)?.receive(messages),
        introduce: (to, introduction) => at(to)?.hear(id, introduction),
        sendDigest: (to, digest) => at(to)?.compare(id, digest),
        sendSnapshot: (to, message) => at(to)?.transfer(id, message),
      },
      endpointOf: (node) => node,
      clock: systemClock,
      random: new Random(freshSeed()),
      meter: NO_METERS,
      say: () => {},
      onFatal: (error) => (this.#failure ??= error),
      mostWaiting: 4 * BATCH,
    });
    return {
      replica,
      async close() {
        replica.leave(() => new RpcError('shutting-down', `${id} stops`));
        await replica.close();
        await store.close();
        await log.close();
        await folder.release();
      },
    };
  }
}
