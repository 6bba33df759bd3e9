import { expect, test } from 'vitest';
import { openVersionOnNode } from '../../../../handlers/file/versions/open-on-node.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { among, has, orRefusal, refused } from '../../../support/commands/outcomes.ts';
import { contextOf, FILE, LIVE, listingOf, VZDUMP, VZDUMP_NAME } from '../scenario.ts';

/** Each answer of the node takes five minutes, and says that a quarter is read. */
async function openAfter(minutes: number) {
  let now = NOW;
  const cards: Card[] = [];
  const context = contextOf({
    nodes: {
      async openVersion() {
        if (now - NOW >= minutes * 60_000) return listingOf([LIVE]);
        now += 5 * 60_000;
        return listingOf([], { opening: { read: 1, total: 4 } });
      },
    },
  });
  const slow = {
    ...context,
    clock: { ...context.clock, now: () => now },
    showProgress: async (card: Card) => void cards.push(card),
  };
  return {
    outcome: await orRefusal(() => openVersionOnNode({ node: 'ovh1', vmid: 103 }, FILE, VZDUMP.volid, slow)),
    cards,
  };
}

test('a version that is slow to open is not announced if it opens at once', async () => {
  expect((await openAfter(0)).cards).toEqual([]);
});

test('a version that is slow to open is reported ever more rarely', async () => {
  const still = (time: string) => ({ title: expect.stringMatching(`${time} so far, 25.?% read`), tone: 'busy' });
  expect((await openAfter(20)).cards).toMatchObject([
    { title: `Opening ${VZDUMP_NAME}`, tone: 'busy', lines: among(has('whole backup')) },
    ...['20 s', '1 min', '2 min', '5 min', '10 min', '20 min'].map(still),
  ]);
});

test('a version that is slow to open is waited for 35 minutes', async () => {
  expect((await openAfter(35)).outcome).toMatchObject({ versions: [LIVE] });
  expect((await openAfter(40)).outcome).toMatchObject(refused('unavailable', '35 min', 'ct restore vmid:103'));
});
