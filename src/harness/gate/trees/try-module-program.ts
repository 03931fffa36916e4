// Imports the scenario file that is its argument, and ends. The gate's own import reports an error of that file.

import { known } from '../../../runtime/assert.ts';
import { systemIn } from '../../scenario/discover.ts';

await systemIn(known(process.argv[2], 'a module'));
process.exit(0);
