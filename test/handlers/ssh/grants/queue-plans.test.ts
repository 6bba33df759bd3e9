import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { isNodeCall, isRecordWrite, type NodeCall, type Plan } from '../../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { type Around, commandNamed, defaults, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import {
  access,
  accessGranted,
  around,
  type FakeAccess,
  grantEntry,
  granted,
  key,
  keyOf,
  linkEntry,
  queueEntry,
  seen,
  user,
} from '../../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { argsOfCall } from '../../../support/commands/node-run.ts';

/** Plans of people's access that must not hold more than was approved, nor claim more than they do. */
const ask = { person: '@alice', vmid: '103' };
const calls = (plan: Plan) => plan.steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
const verbs = (plan: Plan) => calls(plan).map(({ verb }) => verb);
const lines = (plan: Plan) => argsOfCall(calls(plan).find(({ verb }) => verb === 'ct.keys.set')!)['lines'] as string[];
const codes = (plan: Plan) => plan.risks.map(({ code }) => code);
const cardsOf = (plan: Plan) => {
  const command = commandNamed(plan.command) as ChangeCommand;
  const result = command.result(plan, { id: 'r9', state: 'done', steps: [], left: [] });
  return {
    preview: command.preview(plan).lines!.map(cardTextAsString).join('\n'),
    title: result.title,
    result: result.lines!.map(cardTextAsString).join('\n'),
  };
};
const stopped = (): FakeWorld => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  return world;
};
const schedule = (name: string): Around => ({
  asker: { id: `automation:${name}`, name, roles: [], accounts: {}, schedule: name },
});

describe('what waits for a container', () => {
  const carriedOut = (there: FakeAccess, more: Around = {}) =>
    planOf('ssh grant', ask, fourNodes(), around(there, { ...schedule('queued-grants'), ...more }));
  const waiting = (more: Parameters<typeof granted>[0] = {}) => {
    const there = access();
    const both = ['alice', 'alice-old'].map(keyOf);
    const grant = granted({
      id: 'r9',
      lines: both.map(({ line }) => line),
      fingerprints: both.map(({ fingerprint }) => fingerprint),
      ...more,
    });
    there.kept = [queueEntry('grant', grant)];
    return there;
  };

  test('lets no key in that its owner has taken away from GitHub meanwhile, and none that was added', async () => {
    const there = waiting();
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice', 'brand-new']);
    const plan = await carriedOut(there);
    expect(lines(plan)).toEqual([`expiry-time="20261115180211Z" ${keyOf('alice').line} bascule:r9`]);
    expect(codes(plan)).toContain('queued');
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['brand-new']);
    expect((await carriedOut(there)).intent['moot']).toContain('none of the keys is on GitHub any more');
  });

  test('is forgotten when the login is somebody else’s account by now, and when sudo is allowed no more', async () => {
    const there = waiting();
    there.github['alice-hub'] = seen('Alice-Hub', 4711, ['alice', 'alice-old']);
    const plan = await carriedOut(there);
    expect(plan.intent['moot']).toContain('4711');
    expect(verbs(plan)).toEqual([]);
    const noSudo = { ...defaults, ssh: { ...defaults.ssh, sudo: false } };
    expect((await carriedOut(waiting({ sudo: true }), { defaults: noSudo })).intent['moot']).toContain('sudo');
  });

  test('is done with the approved keys while GitHub cannot say, and the plan says that', async () => {
    const there = waiting();
    there.github = {};
    const plan = await carriedOut(there);
    expect(lines(plan)).toHaveLength(2);
    expect(codes(plan)).toEqual(['queued', 'stale-keys']);
  });

  test('and is an end of access is not forgotten by asking for access again', async () => {
    const there = accessGranted({ jump: undefined });
    there.kept.push(queueEntry('revoke', granted({ jump: undefined })));
    const refusal = await refusalOf('ssh grant', { ...ask, stopped: 'wait', for: '1h' }, stopped(), around(there));
    expect(refusal).toMatchObject({
      kind: 'conflict',
      why: expect.stringContaining('Removing access to it was approved'),
    });
  });

  test('takes no account that was granted to somebody else', async () => {
    const there = accessGranted({ person: 'carol' });
    const refusal = await refusalOf('ssh grant', { ...ask, stopped: 'wait' }, stopped(), around(there));
    expect(refusal).toMatchObject({ kind: 'conflict', why: expect.stringContaining('belongs to carol') });
  });
});

describe('ending access', () => {
  const revoke = (there: FakeAccess, options: Record<string, string> = { person: '@alice' }, more: Around = {}) =>
    planOf('ssh revoke', options, fourNodes(), around(there, more));
  const leaver = (there: FakeAccess, more: Around = {}) =>
    planOf('person remove', { person: '@alice' }, fourNodes(), around(there, more));
  const two = () => {
    const there = accessGranted();
    there.kept.push(grantEntry(granted({ vmid: 117, guest: 'wiki', identity: 'BC:24:11:00:01:17' })));
    there.users[117] = [];
    return there;
  };

  test('says that there is more which the asker may not see, without saying what', async () => {
    const there = two();
    there.kept.push(queueEntry('grant', granted({ vmid: 110, guest: 'metabase' })));
    for (const plan of [
      await revoke(there, { person: '@alice' }, { sees: (vmid) => vmid === 103 }),
      await leaver(there, { sees: (vmid) => vmid === 103 }),
    ]) {
      const { title, preview, result } = cardsOf(plan);
      expect(JSON.stringify(plan)).not.toMatch(/wiki|metabase/);
      expect(preview).toContain('Not removed: ');
      expect(result).toContain('Not removed: ');
      expect(title).toMatch(/but NOT all of it|but NOT everywhere/);
    }
  });

  test('of a leaver tells of grants on clusters that are out of sight', async () => {
    const there = accessGranted();
    there.kept.push(grantEntry(granted({ cluster: 'hidden', vmid: 200 })), linkEntry('alice', 'Alice-Hub', 7));
    const plan = await leaver(there);
    expect(cardsOf(plan).result).toContain('Not removed: access on other clusters');
    expect(cardsOf(plan).title).toMatch(/NOT everywhere/);
    expect(JSON.stringify(plan)).not.toContain('"hidden"');
  });

  test('of a leaver takes the account that we made along, also when they wrote a key of their own into it', async () => {
    const there = accessGranted();
    there.people[0] = { id: 'alice', name: 'Alice' };
    there.users[103] = [user('alice-hub', { keys: [key('alice', 'bascule:r-1'), key('back-door')] })];
    const plan = await leaver(there);
    expect(verbs(plan)).toContain('ct.user.remove');
    expect(plan.risks.map(({ says }) => says).join('\n')).toContain('removed with the account');
    expect(cardsOf(plan).title).toBe('All access removed: Alice');
  });

  test('of a leaver takes keys out that no grant has any more, since a container was rolled back, cloned or got another number', async () => {
    const there = access();
    there.kept = [linkEntry('alice', 'Alice-Hub', 7)];
    there.users[103] = [user('alice-hub', { keys: [key('alice', 'bascule:r-old')] })];
    const plan = await leaver(there);
    const ended = { verb: 'ct.keys.set', args: { vmid: 103, user: 'alice-hub', marker: 'bascule:r-old', lines: [] } };
    expect(calls(plan)).toMatchObject([ended, { verb: 'ct.user.remove' }]);
    expect(plan.locks).toContain('guest/off/103');
    expect(cardsOf(plan).result).toContain('old keys of alice-hub are removed, which came back');
    there.kept.push(grantEntry(granted({ id: 'r-old', identity: 'BC:24:11:FF:FF:FF', jump: undefined })));
    expect(calls(await leaver(there))).toMatchObject([ended, { verb: 'ct.user.remove' }]);
  });

  test('does not claim that an account stays which is not there', async () => {
    const there = accessGranted();
    there.users[103] = [];
    const { result } = cardsOf(await revoke(there));
    expect(result).toContain('the account alice-hub no longer exists; jump host access ends');
  });

  test('that waited says what is in its way while the container runs and cannot be looked into', async () => {
    const there = accessGranted({ jump: undefined });
    there.kept.push(queueEntry('revoke', granted({ jump: undefined })));
    there.nodes = there.nodes.filter((node) => node !== fourNodes().guests[0]!.node);
    const refusal = await refusalOf('ssh revoke', ask, fourNodes(), around(there, schedule('queued-grants')));
    expect(refusal.why).toContain('the bot has no SSH access to its node');
  });

  test('of a leaver leaves an account that somebody else made, and says who may still get in', async () => {
    const there = accessGranted({ adopted: true });
    there.users[103] = [user('alice-hub', { ours: false, keys: [key('alice', 'bascule:r-1'), key('back-door')] })];
    const plan = await leaver(there);
    expect(verbs(plan)).not.toContain('ct.user.remove');
    const { title, result } = cardsOf(plan);
    expect(title).toMatch(/NOT everywhere/);
    expect(result).toContain('Not removed: ');
    expect(result).toContain('1 other key of alice-hub in CT 103');
  });

  test('that waited leaves an account that was taken over where it is, when nobody asked for more', async () => {
    const there = accessGranted({ adopted: true, jump: undefined });
    const [later] = (await planOf('ssh revoke', ask, stopped(), around(there))).steps
      .map(({ call }) => call)
      .filter(isRecordWrite);
    expect(later!.value).not.toHaveProperty('account');
    there.kept.push(queueEntry('revoke', granted({ adopted: true, jump: undefined })));
    there.users[103] = [user('alice-hub', { ours: false, keys: [key('alice', 'bascule:r-1')] })];
    expect(verbs(await revoke(there, ask, schedule('queued-grants')))).toEqual(['ct.keys.set']);
  });

  test('works where a virtual machine has the number now', async () => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, type: 'qemu' };
    const plan = await planOf('ssh revoke', ask, world, around(accessGranted()));
    expect(verbs(plan)).toEqual(['jump.keys.set']);
    expect(plan.steps.some(({ call }) => isRecordWrite(call) && call.value === null)).toBe(true);
  });

  test('does not promise an end of sudo that a group gives', async () => {
    const there = accessGranted({ sudo: true, adopted: true });
    there.users[103] = [user('alice-hub', { ours: false, sudo: true, groups: ['sudo'] })];
    const { result } = cardsOf(await revoke(there, ask));
    expect(result).toContain('stays in the group sudo');
  });
});

describe('letting in', () => {
  const grant = (there: FakeAccess) => planOf('ssh grant', ask, fourNodes(), around(there));

  test('says that an account may become root by a group, when sudo was not asked for', async () => {
    const there = access();
    there.users[103] = [user('alice-hub', { sudo: true, groups: ['sudo'] })];
    const plan = await grant(there);
    expect(codes(plan)).toEqual(['sudo']);
    expect(plan.risks[0]!.says).toContain('group sudo');
  });

  test('tells of lines with a mark of ours that no grant of this account has', async () => {
    const there = accessGranted();
    there.users[103] = [user('alice-hub', { keys: [key('alice', 'bascule:r-1'), key('back-door', 'bascule:forged')] })];
    const plan = await grant(there);
    expect(codes(plan)).toEqual(['foreign-lines']);
    expect(plan.risks[0]!.says).toContain(keyOf('back-door').fingerprint);
  });

  test('and taking somebody out wait for each other, in containers nobody knew of too', async () => {
    const there = access();
    expect((await grant(there)).locks).toContain('link/alice');
    const made = await planOf('ct create', { hostname: 'newbie', person: '@alice' }, fourNodes(), around(there));
    expect(made.locks).toContain('link/alice');
  });

  test('into a new container ends the way in that was left of an older one of its number', async () => {
    const there = access();
    const old = {
      ...granted({ vmid: 100, identity: 'BC:24:11:FF:FF:FF' }),
      jump: { node: 'ovh1', account: 'bascule-jump', address: '10.1.0.100' },
    };
    there.kept = [grantEntry(old)];
    const plan = await planOf('ct create', { hostname: 'newbie', person: '@alice' }, fourNodes(), around(there));
    expect(plan.target.vmid).toBe(100);
    const ended = calls(plan).filter(
      ({ verb, args }) => verb === 'jump.keys.set' && (args['lines'] as string[]).length === 0,
    );
    expect(ended).toMatchObject([{ args: { marker: 'bascule:r-1:100:alice-hub' } }]);
  });
});

describe('two links', () => {
  test('of one login or one name wait for each other on any cluster', async () => {
    const plan = await planOf('person add', { person: '@bob', github: 'bob-hub' }, fourNodes(), around(access()));
    expect(plan.locks).toEqual(['link/bob', 'login/8', 'name/bob-hub']);
  });
});

describe('a link', () => {
  const add = (there: FakeAccess) =>
    planOf('person add', { person: '@bob', github: 'bob-hub' }, fourNodes(), around(there));

  test('is not to an account whose keys were granted as somebody else’s, whatever its login was then', async () => {
    const there = access();
    there.kept = [grantEntry(granted({ person: 'carol', login: 'old-name', githubId: 8 }))];
    const refusal = await refusalOf('person add', { person: '@bob', github: 'bob-hub' }, fourNodes(), around(there));
    expect(refusal).toMatchObject({ kind: 'conflict', why: expect.stringContaining('already linked to carol') });
  });

  test('of somebody who was granted access as another account is one made anew', async () => {
    const there = access();
    there.kept = [grantEntry(granted({ person: 'bob', login: 'bobby', githubId: 77 }))];
    expect(codes(await add(there))).toEqual(['relink']);
    there.kept = [grantEntry(granted({ person: 'bob', login: 'bobby', githubId: 8 }))];
    expect(codes(await add(there))).toEqual([]);
  });
});
