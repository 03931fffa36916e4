// Records requests and samples once more for each filter of tags that selects them. Thresholds with tags judge these records.

import type { Phase } from '../../../result/schema.ts';
import type { Ended } from '../ended.ts';
import { FlowRecorder } from '../requests/flow-recorder.ts';
import type { Judged } from '../name-limit.ts';
import type { Measurements } from '../figures/operation-figures.ts';
import type { CreateTally } from '../rates.ts';
import { type Sample, SampleRecorder } from '../requests/sample-recorder.ts';
import { SeenTags } from './seen-tags.ts';
import type { TagFilter, TagFilters } from './tag-filters.ts';

export class TaggedRecorder {
  readonly seen: SeenTags;
  readonly #filters: TagFilters;
  /** In the order of the filters. */
  readonly #records: readonly { readonly flow: FlowRecorder; readonly samples: SampleRecorder }[];

  constructor(filters: TagFilters, phaseAt: (ms: number) => Phase, judged: Judged, createTally: CreateTally) {
    this.#filters = filters;
    this.#records = Array.from({ length: filters.size }, () => ({
      flow: new FlowRecorder(phaseAt, judged, createTally),
      samples: new SampleRecorder(judged, createTally),
    }));
    this.seen = new SeenTags(filters);
    for (const tags of filters.loadTags) this.seen.add(tags);
  }

  stepEnded(step: Ended): void {
    for (const number of step.filters ?? this.#filters.ofLoad(step.load)) this.#records[number]?.flow.ended(step);
  }

  sampled(sample: Sample, phase: Phase): void {
    for (const number of sample.filters ?? this.#filters.ofLoad(sample.load)) this.#records[number]?.samples.add(sample, phase);
  }

  /** Returns the part of all measurements that the filter selects. Whole operations have only the tags of their load. */
  select(all: Measurements, filter: TagFilter): Measurements {
    const number = this.#filters.numberOf(filter) ?? -1;
    const record = this.#records[number];
    const isSelected = ({ load }: { readonly load: string }): boolean => this.#filters.ofLoad(load).includes(number);
    return {
      measured: () => all.measured().filter(isSelected),
      droppedByPhase: () => all.droppedByPhase().filter(isSelected),
      failures: () => all.failures().filter(isSelected),
      steps: () => record?.flow.measured() ?? [],
      stepFailures: () => record?.flow.failures() ?? [],
      samples: { cells: () => record?.samples.cells() ?? [] },
      whole: all.whole ?? all,
    };
  }
}
