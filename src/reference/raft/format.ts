// Inputs and effects as one line of text each, for transcripts and for the last events before a
// failure.

import { decodeConfiguration, formatConfiguration } from './configuration.ts';
import type { Effect, Entry, Input, Message, RaftEvent, Snapshot } from './protocol.ts';

/** The readable part, at most 200 characters. */
const text = (data: Uint8Array) =>
  Buffer.from(data)
    .toString('utf8')
    .replace(/[\p{Cc}\ufffd]+/gu, ' ')
    .trim()
    .slice(0, 200);

/** '4:2=x' is a command x at index 4 of term 2, '4:2' a noop, '4:2 voters a b' a configuration. */
export function formatEntry({ index, term, kind, data }: Entry): string {
  if (kind === 'configuration') return `${index}:${term} ${formatConfiguration(decodeConfiguration(data) ?? { voters: [] })}`;
  return kind === 'noop' ? `${index}:${term}` : `${index}:${term}=${text(data)}`;
}

export function formatEntries(entries: readonly Entry[]): string {
  const shown = entries.length <= 8 ? entries : [...entries.slice(0, 3), ...entries.slice(-2)];
  const parts = shown.map(formatEntry);
  if (shown.length < entries.length) parts.splice(3, 0, `...${entries.length - shown.length} more...`);
  return `[${parts.join(' ')}]`;
}

export function formatMessage(message: Message): string {
  return `${message.from}->${message.to} ${message.type} term=${message.term}${bodyOf(message)}`;
}

function bodyOf(message: Message): string {
  switch (message.type) {
    case 'pre-vote-request':
    case 'vote-request':
      return ` last=${message.lastLogIndex}:${message.lastLogTerm}${message.isTransfer ? ' (transfer)' : ''}`;
    case 'pre-vote-response':
    case 'vote-response':
      return message.granted ? ' granted' : ' refused';
    case 'append-request': {
      const entries = message.entries.length === 0 ? '' : ` ${formatEntries(message.entries)}`;
      return ` after=${message.previousIndex}:${message.previousTerm}${message.isBase ? ' (base)' : ''} commit=${message.commitIndex} round=${message.round}${entries}${message.recovery === undefined ? '' : ` recover-to=${message.recovery.upTo}`}`;
    }
    case 'append-response':
      return (
        (message.accepted
          ? ` match=${message.matchIndex} round=${message.round}`
          : ` rejected=${message.rejectedIndex} hint=${message.hintIndex}:${message.hintTerm} round=${message.round}`) +
        (message.recovery === undefined ? '' : message.recovery.over ? ' recovered' : ' recovering')
      );
    case 'read-index-request':
      return '';
    case 'timeout-now':
      return ` round=${message.round}`;
    case 'read-index-response':
      return ` index=${message.readIndex ?? 'none'}`;
    default:
      return message satisfies never;
  }
}

export function formatInput(input: Input): string {
  switch (input.type) {
    case 'tick':
      return 'tick';
    case 'message':
      return formatMessage(input.message);
    case 'propose':
      return `propose ${input.proposals.map(({ id, data }) => `${id}=${text(data)}`).join(' ')}`;
    case 'read-index':
      return `read-index ${input.id}`;
    case 'transfer-leadership':
      return `transfer-leadership to ${input.to ?? 'anybody'}`;
    case 'change-configuration':
      return `change-configuration to ${formatConfiguration(input)}`;
    case 'persisted':
      return `persisted #${input.sequence}`;
    case 'applied':
      return `applied ${input.index}`;
    case 'compact':
      return `compact ${input.index}`;
    case 'snapshot-received':
      return `snapshot-received ${formatSnapshot(input.snapshot)}`;
    case 'disk-lost':
      return `disk-lost ${input.incarnation}`;
    case 'recovery-recorded':
      return input.type;
    default:
      return input satisfies never;
  }
}

export function formatEffect(effect: Effect): string {
  switch (effect.type) {
    case 'persist': {
      const { hardState } = effect;
      const vote = hardState === undefined ? '' : ` term=${hardState.term} vote=${hardState.votedFor ?? 'none'}`;
      const base = effect.base === undefined ? '' : ` log begins after ${effect.base.index}:${effect.base.term}`;
      return `persist #${effect.sequence}${vote}${base}${effect.entries.length === 0 ? '' : ` ${formatEntries(effect.entries)}`}`;
    }
    case 'send':
      return `send ${formatMessage(effect.message)}`;
    case 'apply':
      return `apply ${formatEntries(effect.entries)}`;
    case 'proposed':
      return `proposed ${effect.id} at ${effect.index}:${effect.term}`;
    case 'proposal-rejected':
    case 'read-rejected':
      return `${effect.type} ${effect.id}, leader ${effect.leader ?? 'unknown'}`;
    case 'proposal-overloaded':
      return `proposal-overloaded ${effect.id}, ${effect.unappliedBytes} bytes are not applied`;
    case 'read-ready':
      return `read-ready ${effect.id}`;
    case 'compacted':
      return `compacted up to ${effect.index}`;
    case 'snapshot-needed':
      return `needs a snapshot of ${effect.from}, of ${effect.index} or later`;
    case 'install-snapshot':
    case 'discard-snapshot':
      return `${effect.type} ${effect.index}`;
    case 'change-refused':
      return `change refused: ${effect.reason}`;
    case 'transfer-abandoned':
      return `transfer to ${effect.to ?? 'anybody'} abandoned: ${effect.reason}`;
    case 'recovered':
      return `recovered up to ${effect.index}`;
    case 'refused':
      return `refused ${effect.from}: ${effect.reason}`;
    case 'event':
      return formatEvent(effect.event);
    default:
      return effect satisfies never;
  }
}

const formatSnapshot = ({ base, term }: Snapshot) => `${base.index}:${base.term} of term ${term}`;

function formatEvent(event: RaftEvent): string {
  if (event.type === 'commit') return `commit ${event.index}:${event.term}`;
  if (event.type === 'configuration') return `goes by ${event.index}: ${formatConfiguration(event.configuration)}`;
  const leader = event.role === 'leader' ? '' : `, leader ${event.leader ?? 'unknown'}`;
  return `becomes ${event.role} in term ${event.term}${leader}`;
}
