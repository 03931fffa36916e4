// Creates the placeholder elements in which the browser code draws charts. They are accessible by keyboard and screen reader.

import type { ChartData, HeatMap, Moments, PageData } from '../client/chart-data.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';

/** Collects the charts of a page while its HTML is built. */
export class ChartPlaces {
  readonly #groups: Moments[] = [];
  readonly #charts: ChartData[] = [];
  readonly #heatMaps: HeatMap[] = [];

  get data(): PageData {
    return { groups: this.#groups, charts: this.#charts, heatMaps: this.#heatMaps };
  }

  /** Returns a group number. Charts of one group share their time axis. */
  addGroup(moments: Moments): number {
    return this.#groups.push(moments) - 1;
  }

  /** Registers a chart, and returns its placeholder element. `id` lets links point to the chart. */
  add(chart: ChartData, note?: Part, id?: string): Markup {
    const attributes = markup`data-chart="${this.#charts.push(chart) - 1}"${id !== undefined && markup` id="${id}"`}`;
    return figure(chart.title, attributes, note);
  }

  addHeatMap(map: HeatMap, note: Part): Markup {
    return figure(map.title, markup`data-heat="${this.#heatMaps.push(map) - 1}"`, note);
  }
}

function figure(title: string, data: Markup, note: Part): Markup {
  return markup`<figure class="chart" ${data} data-title="${title}">
<figcaption><h4>${title}</h4>${note !== undefined && markup`<span class="note">${note}</span>`}<span class="note zoom"></span></figcaption>
<div class="legend"></div>
<div class="plot"></div>
<p class="unseen" aria-live="polite"></p>
<details class="numbers"><summary>Numbers<span class="unseen"> of the chart ${title}</span></summary>
<div class="scroll tall" tabindex="0" role="region" aria-label="${`Numbers: ${title}`}"></div></details>
</figure>`;
}
