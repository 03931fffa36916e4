// `windtunnel agent`: issues load for runs that another machine controls.

import { aborted } from 'node:util';
import { AgentServer } from '../../harness/load/generators/agents/agent-server.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { systemClock } from '../../runtime/clock.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { version } from '../../runtime/package-files.ts';
import { readSecret, userSecret } from '../../runtime/shared-secret.ts';
import { type CommandDefinition, flag, type OptionSpecs, readNamedFile, text } from '../command.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';

const LISTEN = '127.0.0.1:7480';

const OPTIONS = {
  listen: { placeholder: 'HOST:PORT', description: 'address to listen on', defaultText: LISTEN },
  'token-file': {
    placeholder: 'FILE',
    description: 'token that runs must present',
    defaultText: "this user's local token",
  },
  'tls-cert': { placeholder: 'FILE', description: 'certificate (PEM); turns TLS on' },
  'tls-key': { placeholder: 'FILE', description: 'private key of the certificate (PEM)' },
  'idle-limit': {
    placeholder: 'D',
    description: "exit after this long without a run: '10m'",
    defaultText: 'never',
  },
  insecure: { description: 'listen on any address without TLS; for closed networks' },
} satisfies OptionSpecs;

export const agent: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `A run sends its scenario to the agent, which executes that code. Anyone with the agent's token can thus run any program on its machine.
Scenarios find the packages that are installed in the agent's working directory.

Examples:
  windtunnel agent
  windtunnel agent --listen 0.0.0.0:7480 --token-file token --tls-cert agent.pem --tls-key agent.key
  windtunnel run ./orders.scenario.ts --agents 10.0.0.5:7480,10.0.0.6:7480 --agent-token-file token --agent-ca ca.pem`,
  async run(invocation) {
    const listen = text(invocation, 'listen') ?? LISTEN;
    if (!/^.+:\d+$/.test(listen)) throw new UsageError(`--listen takes an address such as ${LISTEN}, not '${listen}'`);
    const [cert, key] = [text(invocation, 'tls-cert'), text(invocation, 'tls-key')];
    if ((cert === undefined) !== (key === undefined)) throw new UsageError('--tls-cert and --tls-key must be given together');
    const isLocal = /^(localhost|127\.[\d.]+|\[::1\]):/.test(listen);
    if (!isLocal && cert === undefined && !flag(invocation, 'insecure'))
      throw new UsageError(
        `an agent at ${listen} needs --tls-cert and --tls-key, or --insecure in a closed network, because other machines can reach it`,
      );
    const tokenFile = text(invocation, 'token-file');
    const token = tokenFile === undefined ? await userSecret(process.env) : await readSecret(tokenFile);
    const idleLimit = text(invocation, 'idle-limit');
    const server = await AgentServer.start({
      listen,
      token,
      tls:
        cert === undefined || key === undefined ? undefined : { cert: await readNamedFile(cert), key: await readNamedFile(key) },
      version: version(),
      clock: systemClock,
      idleLimitMs: idleLimit === undefined ? undefined : parseDuration(idleLimit),
      onRun: (line) => process.stderr.write(`${line}\n`),
    }).catch((error: Error) => {
      throw new UsageError(
        `cannot listen at ${listen}: ${error.message}. Give --listen an address of this machine with a free port`,
      );
    });
    using interruption = catchInterrupts(() => {});
    process.stderr.write(`agent on ${listen.replace(/:\d+$/, '')}:${server.port}; Ctrl-C ends it\n`);
    await Promise.race([aborted(interruption.signal, server), server.idle]);
    await server.close();
    return EXIT.passed;
  },
};
