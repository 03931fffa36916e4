import type { Clock } from '../../../runtime/clock.ts';
import { RemoteLinks } from '../../links/remote-links.ts';
import { LogFile } from './log-file.ts';
import { readLines } from './output-lines.ts';
import { endingOf, type ProcessHandle } from './process-handle.ts';

const STOP_TIMEOUT_MS = 5_000;

export interface LinkProcessOptions {
  /** Runs `windtunnel links`, which ends when its standard input closes. */
  readonly handle: ProcessHandle;
  /** Path of the file that receives the link process's stderr. */
  readonly logFile: string;
  readonly clock: Clock;
  /** Called if the link process exits unexpectedly, which stops all traffic. */
  readonly onDeath: (how: string) => void;
}

export class LinkProcess {
  readonly control: RemoteLinks;
  readonly #handle: ProcessHandle;
  readonly #clock: Clock;
  readonly #ended: Promise<void>;
  #stopping = false;

  /** If the process did not start, the first command fails with LinkError. */
  constructor({ handle, logFile, clock, onDeath }: LinkProcessOptions) {
    this.#clock = clock;
    this.#handle = handle;
    const log = new LogFile(logFile);
    const logged = readLines(handle.stderr, (line) => log.write(line)).then(() => log.close());
    this.control = new RemoteLinks(handle.stdout, handle.stdin);
    this.#ended = handle.ended.then((end) => {
      if (!this.#stopping) onDeath(endingOf(end));
      return logged;
    });
  }

  /** Closes every connection through the links. Never rejects. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#handle.stdin.end();
    const cancel = this.#clock.schedule(STOP_TIMEOUT_MS, () => this.#handle.kill('SIGKILL'));
    await this.#ended;
    cancel();
  }
}
