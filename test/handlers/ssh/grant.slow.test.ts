import { writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { fillPlaceholders, type Plan, planFingerprint } from '../../../src/core/plans/plan.ts';
import { grantSchema } from '../../../src/core/store/kept-records.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, commandNamed, defaults, planOf, refusalOf } from '../../support/commands/call-command.ts';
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
  seen,
  user,
} from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes, NOW, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { among, dangerCodes } from '../../support/commands/outcomes.ts';
import { rsa } from '../../support/platforms/github-keys.ts';
import { ask, grant, lines, nodeCalls, previewOf, recordCall, verbs } from './access-plans.ts';
import { type AccessRefusal, bob, expectAccessRefused, github, nothing, users } from './access-refusals.ts';
import { openGrantsWorld, stampOf } from './access-world.ts';
import { expectSshPlan } from './scenario.ts';

describe('ssh grant', () => {
  test('creates the account, and writes the GitHub keys with their expiry time in the guest and on the jump host', async () => {
    const plan = await grant(access(), { for: '2h', sudo: 'yes' });
    expect(verbs(plan)).toEqual(['ovh1 ct.user.ensure', 'ovh1 ct.keys.set', 'ovh1 jump.keys.set']);
    expect(lines(plan, 'ct.keys.set')).toEqual(
      ['alice', 'alice-old'].map((seed) => `expiry-time="{expiry:7200}" ${keyOf(seed).line} bascule:{run}`),
    );
    expect(lines(plan, 'jump.keys.set')[0]).toBe(
      `restrict,port-forwarding,permitopen="10.1.0.103:22",expiry-time="{expiry:7200}" ${keyOf('alice').line} bascule:{run}:103:alice-hub`,
    );
    expect(dangerCodes(plan)).toEqual(['sudo']);
    const { details, lines: said } = previewOf(plan);
    expect(said).toEqual(['Logs in as alice-hub, with 2 keys from GitHub, and can become root without a password.']);
    expect(details).toContain(
      'The login goes via jump host ovh1, which gives access only to 10.1.0.103:22, and for the same time.',
    );
    expect(details).toContain(`+ ${keyOf('alice').fingerprint} ed25519`);
  });

  test('links who has no GitHub login yet, first, and is judged as a link too', async () => {
    const plan = await grant(access(), { person: '@bob', github: 'bob-hub' });
    expect(plan.steps.map(({ name }) => name)).toEqual(['link', 'account', 'keys', 'jump', 'book']);
    expect(recordCall(plan, 'link').value).toEqual({ person: 'bob', login: 'bob-hub', githubId: 8 });
    expect(plan.steps[0]!.undo![0]!.call).toMatchObject({ value: null });
    expect(plan.also).toEqual([{ action: 'person.add', risk: 'disruptive', person: 'bob' }]);
    expect(plan.title).toBe('SSH access to CT 103 robotoff for Bob, 8 hours, and a link to bob-hub on GitHub');
    const again = await grant(access(), { github: 'alice-hub' });
    expect(planFingerprint(again)).toBe(planFingerprint(await grant(access())));
  });

  test('records what was approved, and access ends 8 hours after the approval', async () => {
    const plan = await grant(access());
    const value = fillPlaceholders(recordCall(plan, 'book').value, { run: 'r9', approvedAt: NOW });
    expect(grantSchema.parse(value)).toMatchObject({
      id: 'r9',
      person: 'alice',
      user: 'alice-hub',
      from: '20261115T130211Z',
      until: '20261115T210211Z',
      identity: 'BC:24:11:00:01:03',
    });
  });

  test('each step can be taken back; an account that was there before stays, with the sudo it had', async () => {
    const undo = (plan: Plan) => plan.steps.map(({ undo }) => undo![0]!.call);
    const fresh = undo(await grant(access()));
    expect(fresh).toMatchObject([
      { verb: 'ct.user.remove', args: { home: 'keep' } },
      { verb: 'ct.keys.set', args: { lines: [] } },
      { verb: 'jump.keys.set', args: { lines: [] } },
      { value: null },
    ]);
    const before = accessGranted({ sudo: true });
    const again = undo(await grant(before, { for: '2d' }));
    expect(again).toMatchObject([
      { verb: 'ct.user.ensure', args: { sudo: true, marker: 'bascule:r-1' } },
      { verb: 'ct.keys.set', args: { lines: [expect.stringContaining('expiry-time="20261115180211Z"')] } },
      { verb: 'jump.keys.set', args: { lines: [expect.stringContaining('bascule:r-1:103:alice-hub')] } },
      { value: { id: 'r-1' } },
    ]);
  });

  test('a grant for a guest that is gone does not lend its lines to another of that number', async () => {
    const there = access();
    there.kept = [grantEntry(granted({ identity: 'BC:24:11:FF:FF:FF' }))];
    const plan = await grant(there);
    expect(verbs(plan)).toEqual([
      'ovh1 ct.user.ensure',
      'ovh1 ct.keys.set',
      'ovh1 jump.keys.set',
      'ovh1 jump.keys.set',
    ]);
    expect(nodeCalls(plan)[2]!.args).toMatchObject({ marker: 'bascule:r-1:103:alice-hub', lines: [] });
    expect(plan.steps[1]!.undo![0]!.call).toMatchObject({ args: { lines: [] } });
  });

  test('what the helpers would refuse is refused before anybody approves', async () => {
    const there = access();
    await grant(there);
    expect(there.rehearsed).toEqual(['ovh1 ct.user.ensure', 'ovh1 jump.keys.set']);
    there.refuses['ct.user.ensure'] = 'this node does not allow sudo for people';
    const refusal = await refusalOf('ssh grant', { ...ask, sudo: 'yes' }, fourNodes(), around(there));
    expect(refusal).toMatchObject({ kind: 'forbidden', why: expect.stringContaining('does not allow sudo') });
  });

  test('other lines stay beside a current grant and are told, also one of the same key', async () => {
    const there = accessGranted();
    there.users[103] = [user('alice-hub', { keys: [key('stranger'), key('alice')] })];
    const plan = await grant(there);
    expect(dangerCodes(plan)).toEqual(['foreign-lines']);
    expect(plan.risks[0]!.says).toContain(keyOf('alice').fingerprint);
  });

  test('a container without an address gets no jump host, and the card says so', async () => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, networks: [{ name: 'eth0', ip: 'dhcp' }] };
    const plan = await grant(access(), {}, world);
    expect(verbs(plan)).toEqual(['ovh1 ct.user.ensure', 'ovh1 ct.keys.set']);
    expect(previewOf(plan).lines!.join('\n')).toContain('has got no address from its network yet');
  });

  test('without a jump host the command for logging in has no -J', () =>
    expectSshPlan(
      'ssh grant',
      { config: { jump: undefined } },
      { result: { code: among('ssh alice-hub@10.1.0.103') } },
    ));

  test('what GitHub cannot confirm now is said with its age, and weak keys by name', async () => {
    const there = access();
    const weak = { type: 'ssh-rsa', fingerprint: 'SHA256:weak', bits: 2048, line: rsa(2048) };
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice'], {
      fresh: false,
      stale: "GitHub's API did not answer; these are its keys of 3 h ago",
      keys: [weak],
    });
    const plan = await grant(there);
    expect(dangerCodes(plan)).toEqual(['stale-keys', 'weak-keys']);
    expect(plan.risks[0]!.says).toContain('3 h ago');
  });

  test('other keys on GitHub are another plan; a foreign lease elsewhere is not', async () => {
    const there = access();
    const before = planFingerprint(await grant(there));
    there.kept = [grantEntry(granted({ vmid: 117, guest: 'wiki' }))];
    expect(planFingerprint(await grant(there))).toBe(before);
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice']);
    expect(planFingerprint(await grant(there))).not.toBe(before);
  });

  test('the result shows the command for logging in, a block for ~/.ssh/config and the end in the cluster’s zone', async () => {
    const plan = await grant(access());
    const run = { id: 'r9', state: 'done', steps: [], left: [], approvedAt: NOW } as const;
    const card = (commandNamed('ssh grant') as ChangeCommand).result(plan, run);
    expect(card.code).toEqual(['ssh -J bascule-jump@jump.example.org alice-hub@10.1.0.103']);
    expect(card.details?.join('\n')).toContain(
      'Host robotoff\n  HostName 10.1.0.103\n  User alice-hub\n  ProxyJump bascule-jump@jump.example.org',
    );
    expect(cardTextAsString(card.lines![0]!)).toBe(
      'The access ends Sun 2026-11-15 22:02 CET. Sessions that are open by then stay open.',
    );
  });
});

test('letting in says that an account may become root by a group, when sudo was not asked for', async () => {
  const there = access();
  there.users[103] = [user('alice-hub', { sudo: true, groups: ['sudo'] })];
  const plan = await planOf('ssh grant', ask, fourNodes(), around(there));
  expect(dangerCodes(plan)).toEqual(['sudo']);
  expect(plan.risks[0]!.says).toContain('group sudo');
});

test('letting in tells of lines with a mark of ours that no grant of this account has', async () => {
  const there = accessGranted();
  there.users[103] = [user('alice-hub', { keys: [key('alice', 'bascule:r-1'), key('back-door', 'bascule:forged')] })];
  const plan = await planOf('ssh grant', ask, fourNodes(), around(there));
  expect(dangerCodes(plan)).toEqual(['foreign-lines']);
  expect(plan.risks[0]!.says).toContain(keyOf('back-door').fingerprint);
});

test('letting in and taking somebody out wait for each other, in containers nobody knew of too', async () => {
  const there = access();
  expect((await planOf('ssh grant', ask, fourNodes(), around(there))).locks).toContain('link/alice');
  const made = await planOf('ct create', { hostname: 'newbie', person: '@alice' }, fourNodes(), around(there));
  expect(made.locks).toContain('link/alice');
});

test('letting in into a new container ends the way in that was left of an older one of its number', async () => {
  const there = access();
  const old = {
    ...granted({ vmid: 100, identity: 'BC:24:11:FF:FF:FF' }),
    jump: { node: 'ovh1', account: 'bascule-jump', address: '10.1.0.100' },
  };
  there.kept = [grantEntry(old)];
  const plan = await planOf('ct create', { hostname: 'newbie', person: '@alice' }, fourNodes(), around(there));
  expect(plan.target.vmid).toBe(100);
  const ended = nodeCalls(plan).filter(
    ({ verb, args }) => verb === 'jump.keys.set' && (args['lines'] as string[]).length === 0,
  );
  expect(ended).toMatchObject([{ args: { marker: 'bascule:r-1:100:alice-hub' } }]);
});

/** People let in, kept in, shown and put out, with real files behind the simulator's sshd. */

test('a grant lets in where sshd is too old to read an end in UTC, and is refused where it knows no end at all', async () => {
  const { world, inside, keysOf, letIn } = await openGrantsWorld();
  const sshd = (version: string) => writeFileSync(inside(103, 'usr/sbin/sshd'), `OpenSSH_${version}, OpenSSL 1.1.1w\n`);
  writeFileSync(inside(103, 'etc/timezone'), 'Asia/Tokyo\n');
  sshd('7.6p1 Ubuntu-4ubuntu0.7');
  await world.oscar.says('ssh grant person:@alice vmid:103 for:2h');
  await world.oscar.reads('older than OpenSSH 7.7, so no key in it would expire by itself', 'update openssh-server');
  sshd('8.4p1 Debian-5+deb11u3');
  const { approvedAt } = await letIn('for:2h');
  expect(keysOf(103)).toMatch(`expiry-time="${stampOf(approvedAt! + (2 + 9) * 3_600_000)}" ssh-`);
  await world.oscar.says('ssh who 103');
  expect(await world.oscar.reads('1 account may log in', 'alice-hub')).not.toContain('something else was granted');
  await world.runs('access-reconcile');
  expect(world.oscar.sees().join('\n')).not.toContain('NOT as granted');
});

test('a grant cannot be approved by who asked, admin or not, and nobody else’s click lets anybody in', async () => {
  const { world, passwd } = await openGrantsWorld();
  await world.alice.says('ssh grant person:@alice vmid:103');
  await world.alice.reads(' for alice, ');
  await world.alice.clicks('Approve');
  await world.alice.reads('You asked for this yourself');
  await world.vera.clicks('Approve');
  await world.settled();
  expect((await world.request()).state).toBe('waiting');
  expect(passwd(103)).not.toContain('alice-hub');
});

test('a grant whose connection is lost in the middle is found out about, and ends done once, or undone', async () => {
  const { world, keysOf, passwd, book, letIn } = await openGrantsWorld();
  world.simulator.onSsh({ verb: 'ct.keys.set', mode: 'run' }, { kind: 'lose-answer' });
  const { id } = await letIn();
  expect(
    keysOf(103)
      .split('\n')
      .filter((line) => line.includes(id)),
  ).toHaveLength(1);

  world.simulator.onSsh(
    { verb: 'jump.keys.set', mode: 'run' },
    {
      kind: 'fail',
      failure: { kind: 'unavailable', what: 'nothing was done', why: 'the disk is full', next: 'clear it' },
    },
  );
  await world.oscar.says('ssh grant person:@oscar vmid:104');
  await world.nina.clicks('Approve', ' for oscar, ');
  await world.becomes('failed', 'ssh grant');
  await world.settled();
  await world.oscar.reads('failed', 'the disk is full');
  expect(passwd(104)).not.toContain('oscar-hub');
  expect(await book()).toMatchObject([{ person: 'alice' }]);
});

const ct103 = (change: object) => (_there: FakeAccess, world: FakeWorld) => {
  world.guests[0] = { ...world.guests[0]!, ...change };
};
const down = (name: string) => (_there: FakeAccess, world: FakeWorld) => {
  withNodesOff(world, name);
};
const nodes = (failure: Parameters<typeof fail>): Around => ({
  nodes: { ...around(access()).nodes!, accounts: async () => fail(...failure) },
});
const ssh = (change: object): Around => ({ defaults: { ...defaults, ssh: { ...defaults.ssh, ...change } } });

const OTHER_ACCOUNT = /another GitHub account now \(7\) than the one Alice was linked to \(6\)/;
const linkedToOldAccount = (there: FakeAccess) => (there.kept = [linkEntry('alice', 'alice-hub', 6)]);
const loginWithDigit = (there: FakeAccess) => {
  there.people[0]!.github = '4lice';
  there.github['4lice'] = seen('4lice', 7, ['alice']);
};
const grantedToCarol = (there: FakeAccess) => {
  users(['alice-hub'])(there);
  there.kept = [grantEntry(granted({ person: 'carol' }))];
};
const refusesSudo = (there: FakeAccess) =>
  (there.refuses['ct.user.ensure'] = 'this node does not allow sudo for people');
const hostKeyChanged = nodes([
  'refused',
  { what: 'ovh1 was not asked', why: 'the host key of ovh1 changed', next: 'compare it' },
]);
const notInstalled = nodes([
  'unavailable',
  { what: 'ovh1 was not asked', why: 'bascule-node is not installed', next: 'bascule setup node' },
]);

// biome-ignore format: this is a table
test.each<AccessRefusal>([
  ['nobody of that name', 'ssh grant', { ...ask, person: '@zoe' }, nothing, 'not-found', /Nobody here is called @zoe.*a space before the @/, /whoami/],
  ['nobody linked', 'ssh grant', { ...ask, person: '@bob' }, nothing, 'not-found', /Bob is not linked to a GitHub login/, /One approval covers both.*ssh grant person:bob vmid:103 github:…$/],
  ['nobody linked, with terms', 'ssh grant', { ...ask, person: '@bob', sudo: 'yes', for: '1h30min' }, nothing, 'not-found', /Bob is not linked/, /github:… for:1h30min sudo:yes$/],
  ['another login than theirs', 'ssh grant', { ...ask, github: 'carol-hub' }, nothing, 'conflict', /Alice is linked to Alice-Hub on GitHub, not to carol-hub/, /leave github: out/],
  ['a login that is somebody else’s', 'ssh grant', { ...ask, ...bob, github: 'carol-hub' }, nothing, 'conflict', /carol-hub is already linked to Carol/, /call both/],
  ['an unknown login', 'ssh grant', ask, nothing, 'not-found', /no such login/, /as GitHub says/, github('not-found', 'there is no such login')],
  ['a login without keys', 'ssh grant', ask, nothing, 'not-found', /has no SSH keys/, /as GitHub says/, github('not-found', 'Alice-Hub has no SSH keys on GitHub')],
  ['GitHub down and nothing stored', 'ssh grant', ask, (there) => (there.github = {}), 'unavailable', /GitHub is down/, /try again/],
  ['a login that changed hands', 'ssh grant', ask, linkedToOldAccount, 'conflict', OTHER_ACCOUNT, /check outside chat which GitHub account belongs to Alice/],
  ['a login that is no Linux name', 'ssh grant', ask, loginWithDigit, 'bad-input', /begins with a letter/, /name:/],
  ['a container that is not there', 'ssh grant', { ...ask, vmid: '999' }, nothing, 'not-found', /no such guest/, /./],
  ['a stopped container', 'ssh grant', ask, ct103({ status: 'stopped' }), 'conflict', /is stopped, and its accounts can be changed only while it runs/, /stopped:wait/],
  ['a paused container, also when one would wait', 'ssh grant', { ...ask, stopped: 'wait' }, ct103({ status: 'paused' }), 'conflict', /is paused/, /start it/],
  ['a locked container', 'ssh grant', ask, ct103({ lock: 'backup' }), 'conflict', /locked \(backup\)/, /backup has ended/],
  ['a container without network', 'ssh grant', ask, ct103({ mac: undefined, networks: [] }), 'conflict', /no network card net0/, /add one/],
  ['a node that is down', 'ssh grant', ask, down('ovh1'), 'unavailable', /ovh1 is offline/, /./],
  ['a node without the node account', 'ssh grant', { ...ask, vmid: '117' }, (there) => (there.nodes = ['ovh1']), 'unavailable', /ovh2 has no node account/, /set it up/],
  ['a jump node without the node account', 'ssh grant', { ...ask, vmid: '117' }, (there) => (there.nodes = ['ovh2']), 'unavailable', /no node account on the jump host ovh1/, /house\.ssh\.jump/],
  ['an account of somebody else', 'ssh grant', ask, users(['alice-hub', { ours: false, keys: [key('alice')] }]), 'conflict', /the bot did not make it \(1 key line\)/, /ssh import/],
  ['an account granted to another person', 'ssh grant', ask, grantedToCarol, 'conflict', /belongs to carol/, /ssh revoke person:carol/],
  ['an account that has expired', 'ssh grant', ask, users(['alice-hub', { expired: true }]), 'conflict', /has expired/, /usermod --expiredate/],
  ['sudo where the house has none', 'ssh grant', { ...ask, sudo: 'yes' }, nothing, 'forbidden', /allows no sudo/, /without sudo/, ssh({ sudo: false })],
  ['sudo that the node refuses', 'ssh grant', { ...ask, sudo: 'yes' }, refusesSudo, 'forbidden', /does not allow sudo/, /./],
  ['a jump account the node does not know', 'ssh grant', ask, (there) => (there.refuses['jump.keys.set'] = 'this node has no jump account'), 'forbidden', /no jump account/, /./],
  ['a changed host key', 'ssh grant', ask, nothing, 'refused', /host key of ovh1 changed/, /compare/, hostKeyChanged],
  ['a helper that is missing', 'ssh grant', ask, nothing, 'unavailable', /bascule-node is not installed/, /setup node/, notInstalled],
  ['a connection that was lost', 'ssh grant', ask, (there) => delete there.users[103], 'unavailable', /connection was lost/, /try again/],
])('%s: %s is refused', expectAccessRefused);
