import { describe, expect, test } from 'vitest';
import { runReadCommand } from '../../../../src/chat/dispatch/run-read.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { NOT_ALLOWED } from '../../../../src/core/text/common-words.ts';
import { alice } from '../../../support/commands/call-command.ts';

/** The policies deny the list of all. Its own part has another action. */

const reading = (action: string, title: string) => ({
  ...{ name: 'ssh who', action, risk: 'read', options: {}, private: true, needsCluster: false },
  answer: async () => ({ title, tone: 'plain' }),
});
const LIST = { ...reading('ssh.who', 'All'), everyCluster: 'rows', ownPart: reading('whoami', 'Yours') };
const USUAL = { command: LIST as object, isRequester: true, options: {}, allowed: ['whoami'] };

async function titlesFor(cluster: string | undefined, differences: Partial<typeof USUAL>): Promise<string[]> {
  const { allowed, command, isRequester, options } = { ...USUAL, ...differences };
  const titles: string[] = [];
  const person = { ...alice, roles: [], isRequester };
  const place = { platform: 'slack', channel: 'C1' };
  const ask = {
    id: 'e1',
    actor: { platform: 'slack', id: 'U1' },
    place,
    reply: ({ title }: Card) => titles.push(title),
  };
  const parts = {
    judge: {
      allows: ({ action }: { action: string }) => allowed.includes(action),
      decide: () => ({ answer: 'denied', why: 'no policy allows it', policies: [] }),
    },
    people: { find: () => undefined, whomToAsk: () => 'ask an admin' },
    planning: { scene: () => ({ person, place, cluster: 'off', now: 0, zone: 'UTC' }) },
    clusters: new Map(),
    setups: { fit: async (_cluster: string, card: Card) => card },
    clock: { now: () => 0 },
    store: { audit: async () => undefined },
  };
  const contexts = { visibleClusters: () => ['off'], readContext: () => ({}) };
  const asked = { ask, person, cluster, parsed: { command, options } };
  await runReadCommand(command as never, asked as never, { parts, contexts, root: '/pve ' } as never);
  return titles;
}

describe.each([
  ['one cluster', 'off'],
  ['every cluster', undefined],
])('where a list of %s is denied', (_, cluster) => {
  test.each<[string, Partial<typeof USUAL>, string]>([
    ['a requester gets their own part', {}, 'Yours'],
    ['anybody else is refused', { isRequester: false }, NOT_ALLOWED],
    ['so is a requester who asks about one guest', { options: { vmid: '103' } }, NOT_ALLOWED],
    ['and one whom the policies deny their own part too', { allowed: [] }, NOT_ALLOWED],
    ['a command without such a part is refused', { command: { ...LIST, ownPart: undefined } }, NOT_ALLOWED],
  ])('%s', async (_, differences, title) => {
    expect(await titlesFor(cluster, differences)).toEqual([expect.stringContaining(title)]);
  });
});
