// Finds the user's dashboard stack: its folder, its ports, and whether it runs.

import { mkdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { z } from 'zod';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { readSavedText } from '../../../runtime/saved-text.ts';
import { isJaeger } from '../../../telemetry/jaeger-page.ts';
import { writeWhole } from '../../result/storage/whole-file.ts';

/**
 * A label in the configuration of the stack's Prometheus. It shows that the program on the port is this Prometheus, and not some
 * other program.
 */
const STACK_LABEL = 'windtunnel_stack';
export const FIRST_PORT = 7_430;
const HOST = '127.0.0.1';
const TIMEOUT_MS = 2_000;

const port = z.int().min(1).max(65_535);
const stackSchema = z.object({
  folder: z.string(),
  ports: z.object({ grafana: port, prometheus: port, jaeger: port, otlp: port }),
});
export type Stack = z.infer<typeof stackSchema>;

export class StackError extends ExpectedError {
  override readonly name = 'StackError';
}

/** Assigns consecutive ports. The programs' usual ports are often in use, and 3000 may be that of the service under test. */
export function portsFrom(first: number): Stack['ports'] {
  return { grafana: first, prometheus: first + 1, jaeger: first + 2, otlp: first + 3 };
}

export function addressOf({ ports }: Stack, program: keyof Stack['ports']): string {
  return `http://${HOST}:${ports[program]}`;
}

/** Returns the path of the file that stores the stack's folder and ports. Undefined if WINDTUNNEL_STACK is 'off'. */
export function stackNotePath(environment: NodeJS.ProcessEnv): string | undefined {
  const { WINDTUNNEL_STACK: own, XDG_STATE_HOME: state = '' } = environment;
  if (own) return own === 'off' ? undefined : resolve(own);
  return join(isAbsolute(state) ? state : join(homedir(), '.local', 'state'), 'windtunnel', 'stack.json');
}

/** Reads the stack's folder and ports. Returns undefined if the file does not exist. @throws StackError if the file is invalid */
export async function readStackNote(path: string): Promise<Stack | undefined> {
  try {
    return stackSchema.parse(JSON.parse(await readSavedText(path)));
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    const why = error instanceof z.ZodError ? 'it lacks the folder or the ports' : errorMessage(error);
    throw new StackError(
      `${path} is not a valid description of a monitoring stack: ${why}; remove it, or set WINDTUNNEL_STACK to another path`,
      {
        cause: error,
      },
    );
  }
}

/** @throws StackError */
export async function writeStackNote(path: string, stack: Stack): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeWhole(path, (file) => file.writeFile(`${JSON.stringify(stack, null, 2)}\n`));
  } catch (error) {
    throw new StackError(
      `runs will not find the monitoring stack, because ${path} was not written: ${errorMessage(error)}. Set WINDTUNNEL_STACK to a path that you may write to`,
      {
        cause: error,
      },
    );
  }
}

export type Answering = Readonly<Record<'prometheus' | 'grafana' | 'jaeger', boolean>>;

/**
 * Finds out which programs of the stack respond. Grafana and Jaeger are tried only if the stack's own Prometheus responds.
 * Otherwise the stack is down, and other programs may use its ports now.
 */
export async function answering(stack: Stack): Promise<Answering> {
  const says = async (program: keyof Answering, path: string, text: string): Promise<boolean> => {
    try {
      const response = await fetch(addressOf(stack, program) + path, {
        signal: AbortSignal.timeout(TIMEOUT_MS),
        redirect: 'error',
      });
      return (await response.text()).includes(text) && response.ok;
    } catch {
      return false;
    }
  };
  if (!(await says('prometheus', '/api/v1/status/config', STACK_LABEL)))
    return { prometheus: false, grafana: false, jaeger: false };
  const [grafana, jaeger] = await Promise.all([
    says('grafana', '/api/health', '"database"'),
    isJaeger(addressOf(stack, 'jaeger'), TIMEOUT_MS),
  ]);
  return { prometheus: true, grafana, jaeger };
}
