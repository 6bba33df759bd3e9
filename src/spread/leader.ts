import type { News, Observation } from '../core/alerts/news.ts';
import type { ChangedHostKey } from '../core/node-program/nodes.ts';
import type { Store } from '../core/store/store.ts';
import type { RunnerHooks } from '../runs/runner-hooks.ts';
import { Inbox, type InboxParts } from './inbox.ts';
import type { LastCheckAnswer, LetterToLeader, LetterToOwner } from './letters.ts';

/** Only the leader can do these things, since it alone is connected to the chats. */
export interface LeaderSide extends Pick<RunnerHooks, 'lastCheck' | 'changed' | 'stepEnded'> {
  news(cluster: string, news: readonly News[]): Promise<void>;
  hostKey(cluster: string, changed: ChangedHostKey): Promise<void>;
  /** Draws the cards of the cluster's requests again. */
  redraw(cluster: string): Promise<void>;
}

export interface LeaderParts extends InboxParts {
  readonly store: Store;
  readonly leader: LeaderSide;
}

/** The inbox does what owners ask of the leader. Without `answer` it skips last checks, since nobody waits for them any more. */
export function leaderInbox(
  parts: LeaderParts,
  answer?: (cluster: string, letter: LetterToOwner) => Promise<void>,
): Inbox<LetterToLeader> {
  const { leader, store } = parts;
  return new Inbox(parts, async (cluster, letter) => {
    switch (letter.kind) {
      case 'news':
        return leader.news(cluster, letter.news);
      case 'changed':
        return leader.changed(letter.run, letter.line);
      case 'host-key':
        return leader.hostKey(cluster, letter.changed);
      // The previous owner may have died between a change and its letter.
      case 'new-owner':
        return leader.redraw(cluster);
      case 'step-ended': {
        const request = await store.request(letter.run);
        return request && leader.stepEnded(request, letter.step);
      }
      case 'check': {
        if (!answer) return;
        const request = await store.request(letter.run);
        let checked: LastCheckAnswer = { go: false };
        const expected = letter.steps ? 'running' : 'approved';
        if (request?.state === expected) checked = await leader.lastCheck(request, letter.steps);
        return answer(cluster, { kind: 'checked', question: letter.question, answer: checked });
      }
    }
  });
}

/** A bot that leads alone reads the letters that were on their way when `spread` was switched off, or a backup was made. */
export async function readLeftoverLetters(
  parts: LeaderParts,
  hear: (observation: Observation) => Promise<void>,
): Promise<void> {
  const asLeader = leaderInbox(parts);
  const asOwner = new Inbox<LetterToOwner>(parts, async (_, letter) => {
    if (letter.kind === 'webhook') await hear(letter.observation);
  });
  const addresses = await parts.store.letters.addresses();
  for (const address of addresses.filter(({ reader }) => reader === 'leader')) await asLeader.read(address);
  for (const address of addresses.filter(({ reader }) => reader === 'owner')) await asOwner.read(address);
}
