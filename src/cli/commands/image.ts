// `windtunnel image`: builds the container image of this checkout.

import { withPackage } from '../../runtime/optional-package.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { type CommandDefinition, UsageError } from '../command.ts';

export const image: CommandDefinition = {
  options: {},
  notes: `WINDTUNNEL_BASE_IMAGE overrides the base image of the Dockerfile. --target docker builds the image automatically.

Example:
  docker run --rm "$(windtunnel image)" run --list`,
  async run({ positionals }) {
    if (positionals.length > 0) throw new UsageError(`image takes no arguments, not '${positionals.join(' ')}'`);
    const { dockerEngine } = await withPackage(
      'testcontainers',
      'containers need',
      () => import('../../harness/systems/docker/docker-engine.ts'),
    );
    const { imageOfCheckout } = await import('../../harness/systems/reference/image.ts');
    const name = await imageOfCheckout(await dockerEngine(), (wanted) => process.stderr.write(`building ${wanted}\n`));
    process.stdout.write(`${name}\n`);
    return EXIT.passed;
  },
};
