// A program that is one node of a test. Messages are lines. Its standard error goes to a file.

import { createWriteStream, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { finished } from 'node:stream/promises';
import type { Clock } from '../../runtime/clock.ts';
import { findProgram } from '../systems/find-program.ts';
import type { Guard } from '../systems/guard.ts';
import { MARK } from '../systems/process-family.ts';
import { ChildBody, endingOf } from '../systems/server-body.ts';
import { type Packet, packetOf } from './protocol.ts';
import { type Hear, MaelstromError, type TestedNode } from './test-run.ts';

export interface NodeProcessOptions {
  readonly id: string;
  readonly command: readonly string[];
  readonly logFile: string;
  readonly clock: Clock;
  /** Ends the program if this process is killed. */
  readonly guard: Guard;
  readonly hear: Hear;
  /** Called if the program ends by itself, or prints a line that is not a message. */
  readonly onFailure: (error: MaelstromError) => void;
}

const LAST_WORDS = 10;

export class NodeProcess implements TestedNode {
  readonly #body: ChildBody;
  readonly #logged: Promise<void>;
  #isStopped = false;

  private constructor({ id, command, logFile, clock, hear, onFailure }: NodeProcessOptions, program: string, mark: string) {
    this.#body = new ChildBody({ program, words: command.slice(1), environment: { ...process.env, [MARK]: mark }, mark }, clock);
    const { stdout, stderr, ended } = this.#body;
    const log = createWriteStream(logFile);
    stderr.pipe(log);
    this.#logged = finished(log);
    createInterface({ input: stdout }).on('line', (line) => {
      if (this.#isStopped) return;
      const packet = packetOf(line);
      if (packet !== undefined) hear(packet);
      else onFailure(new MaelstromError(`${id} printed a line that is not a message: ${line.slice(0, 200)}`));
    });
    void ended.then(async (end) => {
      await this.#logged;
      if (this.#isStopped) return;
      const words = readFileSync(logFile, 'utf8').trimEnd().split('\n').slice(-LAST_WORDS).join('\n');
      onFailure(new MaelstromError(`${id} ended during the test: ${endingOf(end)}\n${words}`.trimEnd()));
    });
  }

  /** @throws MaelstromError if the program does not exist */
  static async start(options: NodeProcessOptions): Promise<NodeProcess> {
    const [name = ''] = options.command;
    const program = findProgram(name, process.env['PATH'] ?? '', process.cwd());
    if (program === undefined) throw new MaelstromError(`there is no program ${name}`);
    const mark = `maelstrom-${process.pid}-${options.id}`;
    const node = new NodeProcess(options, program, mark);
    const { pid } = node.#body;
    if (pid !== undefined) await options.guard.watch({ root: pid, mark });
    return node;
  }

  receive(packet: Packet): void {
    this.#body.stdin.write(`${JSON.stringify(packet)}\n`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#body.kill('SIGKILL');
    await this.#body.ended;
    await this.#logged;
  }
}
