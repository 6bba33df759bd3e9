import { setImmediate as nextTurn } from 'node:timers/promises';
import type { App, Receiver } from '@slack/bolt';

/** What a receiver needs of Bolt. */
export type EventProcessor = Pick<App, 'processEvent'>;

/** One of our two ways in: Socket Mode or HTTP. */
export interface SlackReceiver extends Receiver {
  init(bolt: EventProcessor): void;
}

/**
 * The acknowledgement of our slash command is always empty, so it need not wait for Bolt to find the listener. All
 * commands that arrived together are acknowledged before the first is handled.
 */
export function ackFirst(bolt: EventProcessor, root: string): EventProcessor {
  return {
    async processEvent(event) {
      if (event.body.command !== root) return await bolt.processEvent(event);
      await event.ack();
      await nextTurn();
      await bolt.processEvent({ ...event, ack: async () => undefined });
    },
  };
}
