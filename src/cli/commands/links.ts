// `windtunnel links`: runs the proxies (links) that carry traffic between a system's members, and from its clients. It is a
// separate process, so that proxying takes no time from the members or the load generator.

import { EXIT } from '../../runtime/exit-code.ts';
import { LinkTable } from '../../harness/links/link-table.ts';
import { serveLinks } from '../../harness/links/serve-links.ts';
import { systemClock } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { type CommandDefinition, type OptionSpecs, wholeNumber } from '../command.ts';

const OPTIONS = {
  cluster: { placeholder: 'ID', description: 'name of the system, shown in the process list' },
  seed: { placeholder: 'N', description: 'seed for jitter and loss', defaultText: 'a fresh one' },
} satisfies OptionSpecs;

export const links: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  async run(invocation) {
    const seed = wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed();
    const table = new LinkTable(systemClock, new Random(seed));
    // Standard input ends when the parent process exits, for whatever reason.
    await serveLinks(table, process.stdin, process.stdout);
    await table.close();
    return EXIT.passed;
  },
};
