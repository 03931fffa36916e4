// Serves the live page of a run, on loopback only. Builds the page only while a browser has it open.

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type Listen, listen as listenHere } from '../../../runtime/listen.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import type { Run } from '../../result/schema.ts';
import type { LiveEvent } from './client/chart-data.ts';
import type { LiveState } from './parts/live-part.ts';
import { renderContent, renderPage } from './page.ts';

const HOST = '127.0.0.1';
const PERIOD_MS = 1_000;

/** Largest share of the main thread's time that building the page may take. Faults and thresholds run on that thread too. */
const SHARE = 0.1;

/** Maximum number of open pages. More are probably a mistake. */
const MAX_VIEWERS = 16;

/** How long closing waits for browsers to receive the last page. */
const FAREWELL_MS = 2_000;

/** Headers that keep other sites from embedding or reading the page, and caches from storing it. */
const HEADERS = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
  'content-security-policy': "frame-ancestors 'none'",
};

/** Thrown if the server cannot listen, usually because another program uses the port. */
export class LivePageError extends ExpectedError {
  override readonly name = 'LivePageError';
}

export interface LiveView {
  readonly run: Run;
  readonly live: LiveState;
}

/** Returns the current state of the run. */
export type GetLiveView = () => LiveView;

export class LiveServer {
  readonly #server: Server;
  readonly #port: number;
  readonly #clock: Clock;
  readonly #viewers = new Set<ServerResponse>();
  #getView: GetLiveView | undefined;
  #page = { text: '', madeAtMs: -Infinity };
  #stop: Cancel = () => {};
  #isHeld = false;

  private constructor(server: Server, port: number, clock: Clock) {
    this.#port = port;
    this.#server = server;
    this.#clock = clock;
    server.on('request', (request, response) => this.#answer(request, response));
    // Neither the server nor its connections keep the process alive.
    server.unref();
    server.on('connection', (socket) => socket.unref());
  }

  /**
   * Starts the server.
   * @param port 0 chooses a free one
   * @throws LivePageError if the server cannot listen there
   */
  static async open(port: number, clock: Clock, listen: Listen = listenHere): Promise<LiveServer> {
    const server = createServer();
    try {
      return new LiveServer(server, await listen(server, port, HOST), clock);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      const why = code === 'EADDRINUSE' ? 'another program listens there' : message;
      throw new LivePageError(
        `the page cannot be served at ${HOST}:${port}: ${why}; name another port, or omit it to use a free one`,
        { cause: error },
      );
    }
  }

  /** URL of the page, such as 'http://127.0.0.1:4173/'. */
  get address(): string {
    return `http://${HOST}:${this.#port}/`;
  }

  /** Starts sending regular updates to open pages. `getView` is called for each update, and only while a page is open. */
  show(getView: GetLiveView): void {
    this.#getView = getView;
    const wait = (delayMs: number) => {
      this.#stop = this.#clock.scheduleBackground(delayMs, () => {
        const beganMs = this.#clock.now();
        if (!this.#isHeld) this.update();
        wait(Math.max(PERIOD_MS, (this.#clock.now() - beganMs) / SHARE));
      });
    };
    wait(PERIOD_MS);
  }

  /** Sends the current state to all open pages. */
  update(): void {
    if (this.#getView !== undefined && this.#viewers.size > 0) this.#send(this.#getView);
  }

  /** Pauses regular updates, so that they do not disturb a measurement. `update` still works. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
  }

  /** Sends the final page to all viewers, waits at most two seconds for them to receive it, and closes the server. */
  async finish(view: LiveView): Promise<void> {
    this.#stop();
    const viewers = [...this.#viewers];
    this.#send(() => view);
    const taken = Promise.all(viewers.map((viewer) => new Promise((done) => viewer.end(done).once('close', done))));
    await withTimeout(this.#clock, FAREWELL_MS, taken, () => {});
    this.close();
  }

  /** Closes the server. May be called more than once. */
  close(): void {
    this.#stop();
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #answer({ method, url, headers }: IncomingMessage, response: ServerResponse): void {
    // Check the Host header to block DNS rebinding: a page of another site would send that site's host name.
    if (!this.#isOwnName(headers.host)) refuse(response, 403, `this is ${this.address} and accepts no other host name`);
    else if (method !== 'GET') refuse(response.setHeader('allow', 'GET'), 405, 'the live page accepts only GET requests');
    else if (this.#getView === undefined) askToWait(response);
    else if (url === '/') this.#sendPage(this.#getView, response);
    else if (url === '/events') this.#follow(response);
    else refuse(response, 404, `not found: the live page is at ${this.address}`);
  }

  #isOwnName(host = ''): boolean {
    const port = this.#port === 80 ? '(?::80)?' : `:${this.#port}`;
    return new RegExp(`^(?:127\\.0\\.0\\.1|localhost)${port}$`, 'i').test(host);
  }

  /** Builds at most one page per second, because the load needs this machine too. */
  #sendPage(getView: GetLiveView, response: ServerResponse): void {
    const nowMs = this.#clock.now();
    try {
      if (nowMs - this.#page.madeAtMs >= PERIOD_MS) this.#page = { text: renderPage(...optionsOf(getView())), madeAtMs: nowMs };
    } catch (error) {
      refuse(response, 500, `the page cannot be made: ${errorMessage(error)}`);
      return;
    }
    response.writeHead(200, { ...HEADERS, 'content-type': 'text/html; charset=utf-8' });
    response.end(this.#page.text);
  }

  #follow(response: ServerResponse): void {
    if (this.#viewers.size >= MAX_VIEWERS) {
      refuse(response, 503, `the limit of ${MAX_VIEWERS} open pages is reached: close one`);
      return;
    }
    response.writeHead(200, { ...HEADERS, 'content-type': 'text/event-stream' });
    response.flushHeaders();
    this.#viewers.add(response);
    response.on('close', () => this.#viewers.delete(response));
  }

  #send(getView: GetLiveView): void {
    try {
      const view = getView();
      const isOver = view.live.kind === 'over';
      const event: LiveEvent = { ...renderContent(...optionsOf(view)), isOver };
      const text = `data: ${JSON.stringify(event)}\n\n`;
      // A slow viewer skips updates, but never the final update.
      for (const viewer of this.#viewers) if (!viewer.writableNeedDrain || isOver) viewer.write(text);
    } catch {
      // An error on the page must not end the run. When reloaded, the page shows the reason.
      for (const viewer of this.#viewers) viewer.destroy();
    }
  }
}

function optionsOf({ run, live }: LiveView): Parameters<typeof renderPage> {
  return [run, { isBesideResult: false, live }];
}

/** A browser that has come before the run asks again each second, until it gets the page. */
function askToWait(response: ServerResponse): void {
  refuse(response.setHeader('refresh', '1'), 503, 'the run is starting, and this page will follow it');
}

function refuse(response: ServerResponse, status: number, why: string): void {
  response.writeHead(status, { ...HEADERS, 'content-type': 'text/plain; charset=utf-8' });
  response.end(`${why}\n`);
}
