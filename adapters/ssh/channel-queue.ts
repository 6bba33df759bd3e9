/**
 * How many channels are open at once on one connection. sshd frees a session late, so it refuses some although
 * MaxSessions is 10. Of 400 sessions, OpenSSH 9.2 refused none with 4 open at once, 1 with 6, and 70 with 8; with 10
 * it refused every tenth.
 */
export const MAX_CHANNELS = 4;
/** Long jobs leave one channel free, so that a read never waits for a restore. */
const CHANNELS_FOR_LONG_JOBS = 3;

/** A request's place in the queue, which becomes its right to a channel. */
export interface ChannelSlot {
  /** It is undefined when a channel is free at once. It rejects when the queue is closed first. */
  readonly ready: Promise<void> | undefined;
  /** Leaves the queue, or gives the channel back. */
  leave(): void;
}

interface Waiting {
  readonly isLongJob: boolean;
  readonly start: () => void;
  readonly refuse: (error: unknown) => void;
}

/** Hands out channels in the order of asking, but a read may pass a long job that has to wait. */
export class ChannelQueue {
  #inUse = 0;
  #longJobs = 0;
  #queue: Waiting[] = [];
  #closedBy: unknown;

  take(isLongJob: boolean): ChannelSlot {
    if (this.#closedBy === undefined && this.#queue.length === 0 && this.#hasRoom(isLongJob)) {
      this.#start(isLongJob);
      return { ready: undefined, leave: this.#makeLeave(isLongJob) };
    }
    const { promise: ready, resolve: start, reject: refuse } = Promise.withResolvers<void>();
    const waiting: Waiting = { isLongJob, start, refuse };
    if (this.#closedBy !== undefined) refuse(this.#closedBy);
    else this.#queue.push(waiting);
    this.#startWaiting();
    return { ready, leave: this.#makeLeave(isLongJob, waiting) };
  }

  /** Rejects every request that waits, and all later ones. */
  close(error: unknown): void {
    this.#closedBy = error;
    for (const { refuse } of this.#queue.splice(0)) refuse(error);
  }

  #hasRoom(isLongJob: boolean): boolean {
    return this.#inUse < MAX_CHANNELS && (!isLongJob || this.#longJobs < CHANNELS_FOR_LONG_JOBS);
  }

  #start(isLongJob: boolean): void {
    this.#inUse += 1;
    if (isLongJob) this.#longJobs += 1;
  }

  #makeLeave(isLongJob: boolean, waiting?: Waiting): () => void {
    let hasLeft = false;
    return () => {
      if (hasLeft) return;
      hasLeft = true;
      const index = waiting ? this.#queue.indexOf(waiting) : -1;
      if (index >= 0) this.#queue.splice(index, 1);
      else if (this.#closedBy === undefined) this.#free(isLongJob);
    };
  }

  #free(isLongJob: boolean): void {
    this.#inUse -= 1;
    if (isLongJob) this.#longJobs -= 1;
    this.#startWaiting();
  }

  #startWaiting(): void {
    for (;;) {
      const next = this.#queue.find(({ isLongJob }) => this.#hasRoom(isLongJob));
      if (!next) return;
      this.#queue.splice(this.#queue.indexOf(next), 1);
      this.#start(next.isLongJob);
      next.start();
    }
  }
}
