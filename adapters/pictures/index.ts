import { Worker } from 'node:worker_threads';
import { forgetOldest } from '../../src/core/basics/forget-oldest.ts';
import type { DrawPicture, Picture } from '../../src/core/chat/picture.ts';
import { drawCalendar } from './calendar.ts';
import { drawCurves } from './curves.ts';
import { svgDocument } from './svg.ts';
import { drawTimeline } from './timeline.ts';

/** The worker waits only this long for the next picture, because it holds tens of megabytes. */
const IDLE_MS = 30_000;
const TIMEOUT_MS = 30_000;
/** Pictures are cached, because each platform and each edit of a card asks for the same one again. */
const MAX_CACHED = 20;

interface WorkerReply {
  readonly id: number;
  readonly png?: Uint8Array;
  readonly error?: string;
}

export function openPictures(): DrawPicture {
  const cache = new Map<string, Promise<Uint8Array>>();
  const drawer = new DrawingWorker();
  return (picture) => {
    const source = pictureAsSvg(picture);
    const cached = cache.get(source);
    if (cached) return cached;
    const png = drawer.draw(source);
    cache.set(source, png);
    png.catch(() => cache.delete(source));
    forgetOldest(cache, MAX_CACHED);
    return png;
  };
}

export function pictureAsSvg(picture: Picture): string {
  switch (picture.kind) {
    case 'backup-calendar':
      return svgDocument(drawCalendar(picture));
    case 'failover-timeline':
      return svgDocument(drawTimeline(picture));
    case 'curves':
      return svgDocument(drawCurves(picture));
  }
}

/** This runs one worker thread, and only while it is needed. */
class DrawingWorker {
  #worker: Worker | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  #lastId = 0;
  readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();

  async draw(source: string): Promise<Uint8Array> {
    clearTimeout(this.#idleTimer);
    const worker = this.#ensureWorker();
    const id = ++this.#lastId;
    const answer = Promise.withResolvers<Uint8Array>();
    this.#waiting.set(id, answer);
    worker.postMessage({ id, svg: source });
    const timeout = setTimeout(() => this.#fail(worker, new Error('drawing took too long')), TIMEOUT_MS);
    timeout.unref();
    try {
      return await answer.promise;
    } finally {
      clearTimeout(timeout);
      this.#waiting.delete(id);
      if (this.#waiting.size === 0) this.#idleTimer = setTimeout(() => this.#terminate(), IDLE_MS).unref();
    }
  }

  #ensureWorker(): Worker {
    if (this.#worker) return this.#worker;
    const worker = new Worker(new URL('./worker.js', import.meta.url));
    worker.unref();
    worker.on('message', ({ id, png, error }: WorkerReply) => {
      if (png) this.#waiting.get(id)?.resolve(png);
      else this.#waiting.get(id)?.reject(new Error(error));
    });
    worker.on('error', (error) => this.#fail(worker, error));
    worker.on('exit', (code) => this.#fail(worker, new Error(`the drawing worker ended with ${code}`)));
    this.#worker = worker;
    return worker;
  }

  /** The next picture gets a new worker. */
  #fail(worker: Worker, error: unknown): void {
    if (this.#worker !== worker) return;
    this.#terminate();
    for (const { reject } of this.#waiting.values()) reject(error);
  }

  #terminate(): void {
    const worker = this.#worker;
    this.#worker = undefined;
    void worker?.terminate();
  }
}
