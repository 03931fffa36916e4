// Renders a gate for the terminal.

import type { Gate } from '../../../result/documents/gate.ts';
import { gateBlocks } from '../blocks/gate.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import type { TextOptions } from '../layout/text.ts';

export interface GateTextOptions extends TextOptions {
  /** Path of gate.json, as shown to the user. */
  readonly path?: string;
}

/** Returns text that ends in a newline. Text from results cannot contain terminal escapes. */
export function renderGate(gate: Gate, options: GateTextOptions): string {
  return renderForTerminal(gateBlocks(gate, options.path), options);
}
