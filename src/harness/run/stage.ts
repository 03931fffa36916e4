// The stages of one scenario's run. Code that follows a run compares its stage, and never the text that users read.

/** The stages, in their order. A run skips those that its scenario does not need. */
export type RunStage =
  | 'starting'
  | 'setting-up'
  | 'warming-up'
  | 'surveying'
  | 'loading'
  | 'collecting-traces'
  | 'reading-back'
  | 'verifying'
  | 'tearing-down'
  | 'completing-history'
  | 'stopping'
  | 'checking';

/**
 * Called when a step of a run begins. A stage may have several steps.
 * @param text describes the step to users, such as 'starting n1, n2, n3'
 */
export type StepListener = (text: string, stage: RunStage) => void;
