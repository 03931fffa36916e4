import type { ServiceDefinition } from './options.ts';
import type { ProcessEnd } from '../../members/process-handle.ts';

export interface FailedStart {
  /** How the program exited. Undefined if it runs but is not ready. */
  readonly end: ProcessEnd | undefined;
  readonly outputTail: string;
  readonly port: number;
  readonly host: string;
  readonly service: Pick<ServiceDefinition, 'ready' | 'user'>;
}

/** Returns advice on a failed start: a sentence with a leading space, or '' if the program's output says enough. */
export function adviceFor({ end, outputTail, port, host, service }: FailedStart): string {
  if (end === undefined) {
    if (host !== '127.0.0.1' && service.ready !== 'started')
      return ` On a private network it must listen on its own address (${host}:${port}, from \`host\` and \`port\`) or on 0.0.0.0, not only on 127.0.0.1.`;
    return service.ready === 'tcp'
      ? ` It must listen on the port that it is given (${port}), which is in the variable PORT and in the argument \`port\` of its functions; if it listens on no port, set ready: 'started'.`
      : '';
  }
  if (/\broot\b/.test(outputTail) && process.getuid?.() === 0 && service.user === undefined)
    return " If it refuses to run as root, name another user: { user: 'nobody' }.";
  if (end.code === 0) return ' The program must stay in the foreground: turn off its daemon mode, if it has one.';
  return '';
}
