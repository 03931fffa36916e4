// Dashboard of consensus: leaders, logs and disks.

import { board } from './board.ts';
import { current, graph, lines, mean, NODES, outcomeGraph, percentiles, rate, states } from './dashboard.ts';

const role = (name: string) => `(max by (instance) (${current('distributed_raft_role', NODES, `role="${name}"`)}) == 1)`;

export const raft = board({
  uid: 'windtunnel-raft',
  title: 'Raft',
  description: 'Leaders and terms, the progress of the logs, proposals, and the disk under them.',
  rows: [
    {
      title: 'Leadership',
      panels: [
        states(
          {
            title: 'Roles',
            description: 'What each node takes itself for. Every change of leader costs an election without writes.',
            queries: [
              {
                expr: `4 * ${role('leader')} or 3 * ${role('candidate')} or 2 * ${role('pre-candidate')} or ${role('follower')} or min by (instance) (up{${NODES}} == 0)`,
                legend: '{{instance}}',
              },
            ],
          },
          {
            0: { text: 'down', color: 'red' },
            1: { text: 'follower', color: 'blue' },
            2: { text: 'pre-candidate', color: 'yellow' },
            3: { text: 'candidate', color: 'orange' },
            4: { text: 'leader', color: 'green' },
          },
        ),
        graph({
          title: 'Term',
          description: 'Rises with every election that is stood for. Nodes that disagree for long do not hear one another.',
          unit: 'short',
          width: 6,
          queries: [lines('max', ['instance'], current('distributed_raft_term', NODES))],
        }),
        graph({
          title: 'Leader changes',
          description: 'How often each node has learned of another leader in the window that a rate is taken over.',
          unit: 'short',
          width: 6,
          queries: [
            {
              expr: `max by (instance) (increase(distributed_raft_leader_changes_total{${NODES}}[$__rate_interval]))`,
              legend: '{{instance}}',
            },
          ],
        }),
      ],
    },
    {
      title: 'Proposals',
      panels: [
        outcomeGraph(
          {
            title: 'Proposals by result',
            description:
              'applied; refused: definitely not applied, another node leads; lost: maybe applied, leadership ended before the commit.',
            unit: 'ops',
            width: 6,
            queries: [{ expr: rate('distributed_raft_proposals_total', NODES, ['result']), legend: '{{result}}' }],
          },
          { applied: 'green', refused: 'red', lost: 'orange' },
        ),
        graph({
          title: 'Messages by kind',
          description: 'Raft messages between the nodes. An append has entries. A heartbeat has none, and also confirms reads.',
          unit: 'ops',
          width: 6,
          queries: [{ expr: rate('distributed_raft_messages_total', NODES, ['kind']), legend: '{{kind}}' }],
        }),
        graph({
          title: 'In flight',
          description: 'Proposals of the leader that are not applied yet. They grow when disk or network cannot keep up.',
          unit: 'short',
          width: 6,
          queries: [lines('max', ['instance'], current('distributed_raft_in_flight_proposals', NODES))],
        }),
        graph({
          title: 'Reads that wait',
          description: 'For a read index that a quorum confirms, or until it is applied here.',
          unit: 'short',
          width: 6,
          queries: [lines('max', ['instance'], current('distributed_raft_pending_reads', NODES))],
        }),
      ],
    },
    {
      title: 'Progress',
      panels: [
        graph({
          title: 'Log',
          description: 'Index of the last entry, the last committed and the last applied one.',
          unit: 'short',
          queries: [
            lines('max', ['instance'], current('distributed_raft_last_index', NODES), 'last'),
            lines('max', ['instance'], current('distributed_raft_commit_index', NODES), 'committed'),
            lines('max', ['instance'], current('distributed_raft_applied_index', NODES), 'applied'),
          ],
        }),
        graph({
          title: 'Memory of the log',
          description: 'It rises until the log is compacted, and stays high while another node fetches a snapshot.',
          unit: 'bytes',
          queries: [lines('max', ['instance'], current('distributed_raft_log_bytes', NODES))],
        }),
        graph({
          title: 'Snapshots fetched',
          description: 'Copies of the database from another node, for a node that lacked more than any log has.',
          unit: 'short',
          queries: [lines('max', ['instance', 'result'], current('distributed_snapshots_total', NODES))],
        }),
        graph({
          title: 'Commit lag',
          description: 'Entries of the log that are not known to be committed. A leader without a majority lets them grow.',
          unit: 'short',
          width: 12,
          queries: [lines('max', ['instance'], current('distributed_raft_commit_lag_entries', NODES))],
        }),
        graph({
          title: 'Apply lag',
          description: 'Committed entries that are not applied yet. The store is slower than the log when they grow.',
          unit: 'short',
          width: 12,
          queries: [lines('max', ['instance'], current('distributed_raft_apply_lag_entries', NODES))],
        }),
      ],
    },
    {
      title: 'Disk',
      panels: [
        graph({
          title: 'fdatasync',
          description: 'Time of one fdatasync of the log. No write is acknowledged before one, so it is a floor of every write.',
          unit: 's',
          width: 12,
          queries: percentiles('distributed_raft_fsync_seconds', NODES, 'instance'),
        }),
        graph({
          title: 'Append',
          description: 'Time to append one batch of entries and make it durable, the wait for the batch before it not included.',
          unit: 's',
          width: 12,
          queries: percentiles('distributed_raft_append_seconds', NODES, 'instance'),
        }),
        graph({
          title: 'Entries per append',
          description: 'Mean. Batches grow with the load, and share one fdatasync.',
          unit: 'short',
          width: 12,
          queries: [{ expr: mean('distributed_raft_append_batch_entries', NODES, ['instance']), legend: '{{instance}}' }],
        }),
        graph({
          title: 'Damaged databases',
          description: 'Nodes compare their databases at one applied index. One that differs, or is damaged, is made again.',
          unit: 'short',
          width: 12,
          queries: [
            lines('max', ['instance'], current('distributed_store_differences_total', NODES), 'differed'),
            lines('max', ['instance'], current('distributed_store_rebuilds_total', NODES), 'made again'),
          ],
        }),
      ],
    },
  ],
});
