// Runs a program as one node of a test. Each message is one line. The program's standard error goes to a file.

import type { Clock } from '../runtime/clock.ts';
import { findProgram } from '../harness/systems/members/find-program.ts';
import type { Guard } from '../harness/systems/members/guard.ts';
import { LogFile } from '../harness/systems/members/log-file.ts';
import { LastLines, readLines } from '../harness/systems/members/output-lines.ts';
import { MARK } from '../harness/systems/members/process-family.ts';
import { ChildHandle, endingOf } from '../harness/systems/members/process-handle.ts';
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

/** Maximum length of a message, in characters. */
const LONGEST_MESSAGE = 16 << 20;
/** Limit on the total size of the messages that are queued for a node, in case the node stops reading. */
const MAX_UNREAD = 64 << 20;

export class NodeProcess implements TestedNode {
  readonly #body: ChildHandle;
  readonly #logged: Promise<void>;
  readonly #fail: (problem: string) => void;
  #isStopped = false;

  private constructor({ id, command, logFile, clock, hear, onFailure }: NodeProcessOptions, program: string, mark: string) {
    this.#body = new ChildHandle({ program, args: command.slice(1), environment: { ...process.env, [MARK]: mark }, mark }, clock);
    const { stdout, stderr, ended } = this.#body;
    const log = new LogFile(logFile, { replaces: true });
    const lastLines = new LastLines();
    this.#logged = readLines(stderr, (line) => {
      log.write(line);
      lastLines.add(line);
    }).then(() => log.close());
    this.#fail = (problem) => onFailure(new MaelstromError(`${id} ${problem}`.trimEnd()));
    const onLine = (line: string, isCut: boolean): void => {
      if (this.#isStopped) return;
      if (isCut)
        return this.#fail(
          `printed a line of more than ${LONGEST_MESSAGE} characters: ${line.slice(0, 200)}. Send smaller messages, and end each with a newline`,
        );
      const packet = packetOf(line);
      if (packet !== undefined) hear(packet);
      else
        this.#fail(
          `printed a line that is not a message: ${line.slice(0, 200)}. Print only JSON messages on standard output, and logs on standard error`,
        );
    };
    void readLines(stdout, onLine, LONGEST_MESSAGE);
    void ended.then(async (end) => {
      await this.#logged;
      if (!this.#isStopped) this.#fail(`ended during the test: ${endingOf(end)}\n${lastLines.text}`);
    });
  }

  /** @throws MaelstromError if the program does not exist */
  static async start(options: NodeProcessOptions): Promise<NodeProcess> {
    const [name = ''] = options.command;
    const program = findProgram(name, process.env['PATH'] ?? '', process.cwd());
    if (program === undefined)
      throw new MaelstromError(`cannot find the program ${name}: install it on the PATH, or give its path`);
    const mark = `maelstrom-${process.pid}-${options.id}`;
    const node = new NodeProcess(options, program, mark);
    const { pid } = node.#body;
    if (pid !== undefined) await options.guard.watch({ root: pid, mark }, node.#body.ended);
    return node;
  }

  receive(packet: Packet): void {
    const { stdin } = this.#body;
    if (stdin.writableLength > MAX_UNREAD)
      this.#fail(
        `does not read its input: more than ${MAX_UNREAD >> 20} MiB wait for it. The program must keep reading standard input`,
      );
    else stdin.write(`${JSON.stringify(packet)}\n`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#body.kill('SIGKILL');
    await this.#body.ended;
    await this.#logged;
  }
}
