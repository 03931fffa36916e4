// Examines each seed that its parent sends, in virtual time.

import { examine } from './examine.ts';
import { drawTrial, withTests } from './model/draw-trial.ts';

const draw = (seed: number) => (process.argv.includes('--tests') ? withTests(drawTrial(seed)) : drawTrial(seed));

process.on('message', (seed: number) => void examine(draw(seed)).then((mistakes) => process.send?.(mistakes)));
process.on('disconnect', () => process.exit());
