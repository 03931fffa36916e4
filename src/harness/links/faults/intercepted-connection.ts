// Stands between a connection's two sockets and its two pipes, and runs the interceptor of its protocol.

import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { detectProtocol, type FirstBytes, MAX_FIRST_BYTES, mayBeRequest } from '../protocols/detector.ts';
import type { Interceptor, InterceptorHost, RequestEffect } from '../protocols/interceptor.ts';
import { NO_BYTES, StreamEditor } from '../protocols/stream-editor.ts';
import { expectReadable, type Sender, StopReading } from '../protocols/wire-protocol.ts';
import { type CallHooks, interceptStatements } from './statement-interceptor.ts';

/** A silence polls its rule at this interval. */
const POLL_MS = 100;

/** Receives what one socket has read. A `Pipe` is one. */
export interface Inlet {
  push(bytes: Buffer): void;
  /** The sender has closed its half of the connection. */
  end(): void;
  /** The sender is gone. */
  abort(): void;
}

export class InterceptedConnection implements InterceptorHost {
  readonly fromCaller = this.#createInlet('caller');
  readonly fromMember = this.#createInlet('member');
  readonly clock: Clock;
  readonly recorder: CallHooks['recorder'];
  readonly faults: CallHooks['faults'];
  toMember = new StreamEditor();
  toCaller = new StreamEditor();
  greeting = NO_BYTES;
  readonly #pipes: Readonly<Record<'toMember' | 'toCaller', Inlet>>;
  /** Present until the protocol is known. No byte waits for that decision, so an unknown protocol cannot stall. */
  #first: FirstBytes | undefined = { caller: '', member: '' };
  #interceptor: Interceptor | undefined;
  /** 'silent': a response was lost, so the caller gets nothing more. */
  #state: 'open' | 'silent' | 'closed' = 'open';
  #cancelPoll: Cancel | undefined;

  constructor(pipes: Record<'toMember' | 'toCaller', Inlet>, { recorder, faults }: CallHooks, clock: Clock) {
    this.#pipes = pipes;
    this.recorder = recorder;
    this.faults = faults;
    this.clock = clock;
  }

  flush(): void {
    if (this.#interceptor === undefined) for (const editor of [this.toMember, this.toCaller]) editor.passAhead();
    const [requests, responses] = [this.toMember.take(), this.toCaller.take()];
    if (requests.length > 0 && this.#state !== 'closed') this.#pipes.toMember.push(requests);
    if (responses.length > 0 && this.#state === 'open') this.#pipes.toCaller.push(responses);
  }

  loseResponse(effect: RequestEffect): void {
    if (effect.action !== 'lose' || effect.mode === 'reset' || !this.faults.isInForce(effect)) return this.hangUp('abort');
    this.flush();
    this.#state = 'silent';
    this.#cancelPoll = this.clock.schedule(POLL_MS, () => this.loseResponse(effect));
  }

  hangUp(caller: 'end' | 'abort', member: 'end' | 'abort' = 'end'): void {
    this.flush();
    this.close();
    this.#pipes.toMember[member]();
    this.#pipes.toCaller[caller]();
  }

  detectAnew(greeting: Buffer): void {
    this.#stopReading();
    this.#first = { caller: '', member: greeting.toString('latin1') };
  }

  /** Call this when both sockets are closed. */
  close(): void {
    this.#state = 'closed';
    this.#cancelPoll?.();
    this.#stopReading();
  }

  #createInlet(sender: Sender): Inlet {
    const close = (how: 'end' | 'abort') => (): void => {
      if (this.#state === 'open') this.#interceptor?.onClose?.(sender, how);
      this.flush();
      if (this.#state === 'open') this.#pipes[sender === 'caller' ? 'toMember' : 'toCaller'][how]();
      else if (this.#state === 'silent' && sender === 'caller') this.hangUp('abort');
    };
    return { push: (bytes) => this.#read(sender, bytes), end: close('end'), abort: close('abort') };
  }

  /** Never throws. Even a bug in an interceptor must not end the process that carries the traffic. */
  #read(sender: Sender, bytes: Buffer): void {
    if (this.#state === 'open' && (this.#first ?? this.#interceptor) === undefined)
      return (sender === 'caller' ? this.#pipes.toMember : this.#pipes.toCaller).push(bytes);
    try {
      (sender === 'caller' ? this.toMember : this.toCaller).add(bytes);
      if (this.#first !== undefined) this.#detect(this.#first, sender, bytes);
      else if (sender === 'caller') this.#interceptor?.fromCaller(bytes);
      else this.#interceptor?.fromMember(bytes);
    } catch (error) {
      if (error instanceof StopReading && error.reason === 'tls') this.recorder.noteProtocol('tls');
      else if (this.#first !== undefined) this.recorder.noteProtocol('other');
      this.#interceptor?.onUnreadable();
      this.#stopReading();
    }
    this.flush();
  }

  #detect(first: FirstBytes, sender: Sender, bytes: Buffer): void {
    first[sender] += bytes.toString('latin1');
    const protocol = detectProtocol(first);
    if (sender === 'member') return expectReadable(first.member.length <= MAX_FIRST_BYTES);
    if (protocol === undefined) return expectReadable(mayBeRequest(first));
    // The interceptor reads both sides from their start, although only this chunk has not passed yet.
    this.greeting = Buffer.from(first.member, 'latin1');
    this.toCaller = new StreamEditor(first.member.length);
    this.toMember = new StreamEditor(first.caller.length - bytes.length);
    this.toMember.add(bytes);
    this.#interceptor = 'describe' in protocol ? interceptStatements(protocol, this) : protocol.createInterceptor(this);
    this.#interceptor.fromMember(this.greeting);
    expectReadable(!this.toCaller.isAhead);
    this.#first = undefined;
    this.#interceptor.fromCaller(Buffer.from(first.caller, 'latin1'));
  }

  #stopReading(): void {
    this.#interceptor?.close?.();
    this.#interceptor = this.#first = undefined;
  }
}
