import { Worker } from 'node:worker_threads';
import type { Draw, Picture } from '../../src/core/picture.ts';
import { drawCalendar } from './calendar.ts';
import { drawCurves } from './curves.ts';
import { svg } from './svg.ts';
import { drawTimeline } from './timeline.ts';

/** Draws the pictures of cards as PNG. */

/** How long the worker stays for the next picture: it holds tens of megabytes. */
const IDLE_MS = 30_000;
const TIMEOUT_MS = 30_000;
/** Each platform asks for the same picture, and each edit of its card again. */
const KEPT = 20;

interface Answer {
  readonly id: number;
  readonly png?: Uint8Array;
  readonly error?: string;
}

export function openPictures(): Draw {
  const kept = new Map<string, Promise<Uint8Array>>();
  const drawer = new Drawer();
  return (picture) => {
    const source = sourceOf(picture);
    const known = kept.get(source);
    if (known) return known;
    const png = drawer.draw(source);
    kept.set(source, png);
    png.catch(() => kept.delete(source));
    if (kept.size > KEPT) kept.delete(kept.keys().next().value!);
    return png;
  };
}

export function sourceOf(picture: Picture): string {
  switch (picture.kind) {
    case 'backup-calendar':
      return svg(drawCalendar(picture));
    case 'failover-timeline':
      return svg(drawTimeline(picture));
    case 'curves':
      return svg(drawCurves(picture));
  }
}

/** One worker, there only while it is needed. */
class Drawer {
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  #last = 0;
  readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();

  async draw(source: string): Promise<Uint8Array> {
    clearTimeout(this.#idle);
    const worker = this.#open();
    const id = ++this.#last;
    const answer = Promise.withResolvers<Uint8Array>();
    this.#waiting.set(id, answer);
    worker.postMessage({ id, svg: source });
    const late = setTimeout(() => this.#fail(worker, new Error('drawing took too long')), TIMEOUT_MS);
    late.unref();
    try {
      return await answer.promise;
    } finally {
      clearTimeout(late);
      this.#waiting.delete(id);
      if (this.#waiting.size === 0) this.#idle = setTimeout(() => this.#end(), IDLE_MS).unref();
    }
  }

  #open(): Worker {
    if (this.#worker) return this.#worker;
    const worker = new Worker(new URL('./worker.js', import.meta.url));
    worker.unref();
    worker.on('message', ({ id, png, error }: Answer) => {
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
    this.#end();
    for (const { reject } of this.#waiting.values()) reject(error);
  }

  #end(): void {
    const worker = this.#worker;
    this.#worker = undefined;
    void worker?.terminate();
  }
}
