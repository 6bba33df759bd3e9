import { describe, expect, test } from 'vitest';
import { isNodeCall, type NodeCall, type Plan } from '../../../src/core/plans/plan.ts';
import { GITHUB_LINK_RECORDS } from '../../../src/core/store/kept-records.ts';
import { planOf } from '../../support/commands/call-command.ts';
import {
  accessGranted,
  around,
  grantEntry,
  granted,
  key,
  linkEntry,
  queueEntry,
  user,
} from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

/** What each command of people's access plans, against people, books and containers as plain data. */
const nodeCalls = (plan: Plan) =>
  plan.steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
const verbs = (plan: Plan) => nodeCalls(plan).map(({ node, verb }) => `${node} ${verb}`);
const codes = (plan: Plan) => plan.risks.map(({ code }) => code);

describe('person remove', () => {
  test('takes everything away in one plan, what cannot be reached now is queued', async () => {
    const there = accessGranted();
    there.kept.push(
      grantEntry(granted({ vmid: 110, guest: 'metabase', identity: 'BC:24:11:00:01:10' })),
      linkEntry('alice', 'Alice-Hub', 7),
      queueEntry('grant', granted({ vmid: 117, guest: 'wiki', user: 'alice-hub' })),
    );
    const plan = await planOf('person remove', { person: '@alice' }, fourNodes(), around(there));
    expect(verbs(plan)).toEqual([
      'ovh1 jump.keys.set',
      'ovh1 ct.keys.set',
      'ovh1 ct.user.remove',
      'ovh1 jump.keys.set',
    ]);
    expect(codes(plan)).toEqual(['stopped']);
    expect(plan.steps.at(-1)).toMatchObject({
      name: 'links',
      alone: true,
      call: { shelf: GITHUB_LINK_RECORDS, value: null },
    });
    expect(plan.locks).toEqual(['guest/off/103', 'guest/off/110', 'guest/off/117', 'link/alice']);
    expect(plan.intent['left']).toEqual([]);
  });

  test('names the keys of theirs that somebody put into other containers by hand', async () => {
    const there = accessGranted();
    there.users[117] = [
      user('root', { keys: [{ ...key('alice'), ours: false }] }),
      user('deploy', { keys: [{ ...key('stranger'), ours: false }] }),
    ];
    const plan = await planOf('person remove', { person: '@alice' }, fourNodes(), around(there));
    expect(plan.intent['left']).toContain(
      'NOT removed: a key of theirs that was added by hand to root in CT 117 wiki. Next: {root}ssh import, then run this again',
    );
    expect(JSON.stringify(plan.intent['left'])).not.toContain('deploy');
    expect(plan.observations).toEqual([
      { label: 'Not checked for keys added by hand', value: 'CT 110 metabase (stopped)', stands: 'among-dangers' },
    ]);
  });

  test('names what it cannot do: containers unseen, a link in the config', async () => {
    const there = accessGranted();
    there.kept.push(grantEntry(granted({ vmid: 117, guest: 'wiki', identity: 'BC:24:11:00:01:17' })));
    there.users[117] = [];
    const plan = await planOf(
      'person remove',
      { person: 'alice' },
      fourNodes(),
      around(there, { sees: (vmid) => vmid !== 117 }),
    );
    expect(plan.intent['left']).toEqual([
      'NOT removed: access on cluster off that you may not see',
      'NOT removed: their entry in the config, under people: alice. Next: an admin removes it',
    ]);
    expect(JSON.stringify(plan)).not.toContain('wiki');
  });

  test('of an earlier version locks nobody out, and names the roles and the second factor that stay', async () => {
    const roles = [
      { from: 'config', roles: ['operator'] },
      { from: 'slack', roles: ['admin'] },
      { from: 'discord', roles: [], doubt: 'Discord does not answer' },
    ] as const;
    const factors = { alice: { id: 'e1', person: 'alice', by: 'root', at: 0 } };
    const plan = await planOf(
      'person remove',
      { person: 'alice' },
      fourNodes(),
      around(accessGranted(), { roles, factors, previous: { intent: {}, steps: [] } as never }),
    );
    expect(plan.steps.map(({ name }) => name)).not.toContain('lockout');
    expect(plan.intent['left']).toEqual([
      'NOT removed: their role operator in the config, under people: alice. Next: an admin removes it',
      'NOT removed: their role admin, from a group on Slack. Next: remove them from that group',
      'NOT removed: their second factor. Next: {root}2fa reset person:alice',
    ]);
    expect(plan.observations).toContainEqual({
      label: 'Unknown',
      value: 'Discord does not answer',
      stands: 'among-dangers',
    });
  });
});
