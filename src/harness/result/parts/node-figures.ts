// The figures that the reference cluster's nodes have counted, in run.json.

import { z } from 'zod';

export const nodeFigure = z.strictObject({
  name: z.string().describe("Such as 'entries per append'"),
  unit: z.enum(['count', 'ms']),
  better: z.enum(['lower', 'higher']),
  value: z.number().min(0),
});
export type NodeFigure = z.infer<typeof nodeFigure>;

export const nodeFigures = z
  .array(nodeFigure)
  .describe("Means from the metrics of the reference cluster's nodes, up to the first fault. Absent for other systems");
