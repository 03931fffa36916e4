// Examines each seed that its parent sends, in virtual time.

import { examine } from './examine.ts';
import { drawTrial } from './model/draw-trial.ts';

process.on('message', (seed: number) => void examine(drawTrial(seed)).then((mistakes) => process.send?.(mistakes)));
process.on('disconnect', () => process.exit());
