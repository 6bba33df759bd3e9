import { expect, test } from 'vitest';
import { examinePeople } from '../../../src/access/departed-people.ts';
import { People } from '../../../src/access/people.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { grantEntry, granted } from '../../support/commands/fake-access.ts';
import { PEOPLE } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('whoever has left Slack or the config, or is only in a chat that was replaced, is reported until they are back', async () => {
  const { bot, slack, oscar, store } = await openTestWorld({ watch: true, automations: [] });
  const account = slack.world.users.get(PEOPLE.alice.slack)!;
  account.deleted = true;
  await store.writeRecord(grantEntry(granted({ person: 'zoe', until: undefined })), []);
  await store.writeRecord(grantEntry(granted({ person: 'discord:42', user: 'gus', until: undefined })), []);
  await bot.selfMonitor.pass();
  await oscar.reads('No longer in Discord: discord:42 still has SSH access', 'no longer uses Discord');
  await oscar.reads('No longer in Slack: alice still has a role', 'delete people.alice from the config');
  await oscar.reads('No longer in the config: zoe still has SSH access', 'Remove all access');
  account.deleted = false;
  await bot.selfMonitor.pass();
  await oscar.reads('alice is back');
});

const LEFT_AT = 5000;
const GONE = 'slack:U9';
type Removal = readonly [person: string, state: RequestRecord['state'], endedAt: number];

/** Lists the buttons of the alert about somebody who had a grant when they left. It has ended since. */
async function buttonsAfter(removals: readonly Removal[], isLockedOut = false) {
  const config = { people: {}, roles: {}, everyone: 'viewer' } as const;
  const people = new People(config as never, []);
  if (isLockedOut) people.removed.has = (id) => id === GONE;
  const store = {
    setting: async () => JSON.stringify({ [GONE]: { accounts: GONE, leftAt: LEFT_AT, needsRemoval: true } }),
    requests: async ({ states, endedSince = 0 }: Parameters<Store['requests']>[0]) =>
      removals
        .filter(([, state, endedAt]) => (states?.includes(state) ?? true) && endedAt >= endedSince)
        .map(([id]) => ({ plan: { target: { id } } })),
  };
  const chats = [{ platform: 'slack', hasLeft: async () => true }];
  const parts = { config, people, chats, store, kept: { entries: async () => [] }, clock: { now: () => 9000 } };
  return (await examinePeople(parts as never)).flatMap(
    ({ alert }) => alert?.offers?.map(({ command }) => command) ?? [],
  );
}

test.each<[string, Parameters<typeof buttonsAfter>, boolean]>([
  ['stays when their grant has ended', [[]], true],
  ['goes once they are removed', [[[GONE, 'done', LEFT_AT + 1]]], false],
  ['goes once they are locked out', [[], true], false],
  ['stays when somebody else is removed', [[['slack:U8', 'done', LEFT_AT + 1]]], true],
  ['stays when their removal has failed', [[[GONE, 'failed', LEFT_AT + 1]]], true],
  ['stays if they were removed only before they left', [[[GONE, 'done', LEFT_AT - 1]]], true],
])('the offer to remove somebody who has left %s', async (_name, scenario, stays) => {
  expect(await buttonsAfter(...scenario)).toEqual(stays ? ['person remove'] : []);
});

const ERP = { vmid: 200, label: 'VM 200 erp', person: GONE, login: 'dana', fingerprints: [] };

// biome-ignore format: this is a table
test.each<[string, boolean, boolean, string | undefined]>([
  ['who has left', true, false, 'No longer in Slack: slack:U9 still has root in a VM'],
  ['who was removed', false, true, 'Removed from Bascule: slack:U9 still has root in a VM'],
  ['who is still there', false, false, undefined],
])('the owner of a VM %s has this alert, also without a grant or a role', async (_name, hasLeft, isRemoved, title) => {
  const config = { people: {}, roles: {}, everyone: 'viewer' } as const;
  const people = new People(config as never, []);
  people.removed.has = () => isRemoved;
  const chats = [{ platform: 'slack', hasLeft: async () => hasLeft }];
  const parts = { config, people, chats, ownedVms: [ERP], kept: { entries: async () => [] }, clock: { now: () => 0 } };
  expect((await examinePeople(parts as never)).map(({ alert }) => alert?.title)).toEqual([title]);
});
