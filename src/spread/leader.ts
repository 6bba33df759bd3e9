import type { News, Observation } from '../core/news.ts';
import type { ChangedKey } from '../core/nodes.ts';
import type { Store } from '../core/store.ts';
import type { RunnerSide } from '../runs/parts.ts';
import { Inbox, type InboxParts } from './inbox.ts';
import type { ToLeader, ToOwner } from './letters.ts';

/** What only the leader can do, since it alone is in the chats. */
export interface LeaderSide extends Pick<RunnerSide, 'lastCheck' | 'changed' | 'stepEnded'> {
  news(cluster: string, news: readonly News[]): Promise<void>;
  hostKey(cluster: string, changed: ChangedKey): Promise<void>;
  /** Draws the cards of its requests again. */
  redraw(cluster: string): Promise<void>;
}

export interface LeaderParts extends InboxParts {
  readonly store: Store;
  readonly leader: LeaderSide;
}

/** Does what owners ask of the leader. Without `answer` nobody waits for a last check any more. */
export function leaderInbox(
  parts: LeaderParts,
  answer?: (cluster: string, letter: ToOwner) => Promise<void>,
): Inbox<ToLeader> {
  const { leader, store } = parts;
  return new Inbox(parts, async (cluster, letter) => {
    switch (letter.kind) {
      case 'news':
        return leader.news(cluster, letter.news);
      case 'changed':
        return leader.changed(letter.run, letter.line);
      case 'host-key':
        return leader.hostKey(cluster, letter.changed);
      // The one before may have died between a change and its letter.
      case 'new-owner':
        return leader.redraw(cluster);
      case 'step-ended': {
        const request = await store.request(letter.run);
        return request && leader.stepEnded(request, letter.step, letter.log);
      }
      case 'check': {
        if (!answer) return;
        const request = await store.request(letter.run);
        const checked = request?.state === 'approved' ? await leader.lastCheck(request) : ({ go: false } as const);
        return answer(cluster, { kind: 'checked', question: letter.question, answer: checked });
      }
    }
  });
}

/** For a bot that leads alone: what was on its way when `spread` was switched off, or when a backup was made. */
export async function readLeftLetters(
  parts: LeaderParts,
  hear: (observation: Observation) => Promise<void>,
): Promise<void> {
  const asLeader = leaderInbox(parts);
  const asOwner = new Inbox<ToOwner>(parts, async (_, letter) => {
    if (letter.kind === 'webhook') await hear(letter.observation);
  });
  const left = await parts.store.letters.addresses();
  for (const address of left) if (address.reader === 'leader') await asLeader.read(address);
  for (const address of left) if (address.reader === 'owner') await asOwner.read(address);
}
