import { afterAll, beforeAll, expect, test } from 'vitest';
import { NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { type Name, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { answer, openWithHiddenVm, origin } from '../chat/typed-lines.ts';

let world: World;
beforeAll(async () => {
  world = await openWithHiddenVm();
});
afterAll(() => world.close());

async function requestOf(text: string) {
  const before = (await world.store.requests({})).length;
  await world.oscar.says(text);
  await world.slack.waitFor(async () => (await world.store.requests({})).length > before, `a request for ${text}`);
  const { id, command, options, fingerprint } = await world.request();
  await answer(world, 'oscar', `run cancel ${id}`);
  return { command, options, fingerprint };
}

/** Gives a guest another name while the check runs. */
async function withName(vmid: number, name: string, check: () => Promise<void>): Promise<void> {
  const { config } = world.guest(vmid)!;
  const key = 'hostname' in config ? 'hostname' : 'name';
  const before = config[key]!;
  config[key] = name;
  await check().finally(() => Object.assign(config, { [key]: before }));
}

test.each([
  ['start Matomo', 'ct start Matomo'],
  ['restart 200', 'vm reboot 200'],
  ['resize 115 memory:3G', 'ct resize 115 memory:3G'],
  ['rename 200 runner', 'vm rename 200 runner'],
  ['reboot ovh4 down:yes', 'node reboot ovh4 down:yes'],
  ['reboot node:ovh4 down:yes', 'node reboot ovh4 down:yes'],
])('%s makes the same request as %s', async (short, long) => {
  expect(await requestOf(short)).toEqual(await requestOf(long));
});

test('the policies and the audit know the command of the guest’s kind', async () => {
  expect(await answer(world, 'oscar', 'stop 200')).toContain(`vm stop ${NOT_ALLOWED}: 200`);
  const [refusal] = await world.store.searchAudit({ who: 'oscar', action: 'vm.stop', limit: 1 });
  expect(refusal).toMatchObject({ kind: 'refused', body: { command: 'vm stop', options: { vmid: '200' } } });
});

test('the audit finds by a verb alone the commands that it stood for', async () => {
  await answer(world, 'oscar', 'stop 200');
  await world.alice.says('audit show action:stop');
  await world.alice.reads('in the audit', 'vm stop vmid:200');
});

test('a hidden guest is answered like one that does not exist, and a stranger learns no kind', async () => {
  const hidden = await answer(world, 'nina', 'reboot docker-staging');
  expect(hidden).toContain('No guest named docker-staging was found');
  expect(hidden).not.toMatch(/200|VM/);
  expect(await answer(world, 'mallory', 'start 200')).toBe(
    (await answer(world, 'mallory', 'start 999')).replace('999', '200'),
  );
});

test('a name that two guests have asks which, but only somebody who sees both', () =>
  withName(200, 'matomo', async () => {
    const asked = await answer(world, 'oscar', 'show matomo');
    expect(asked).toMatch(/which matomo\?\nCT 115 .*\nVM 200 .*\nNext: \/pve show vmid:115 or \/pve show vmid:200/);
    expect(await answer(world, 'nina', 'show matomo')).toMatch(/^[^\n]*115 matomo/);
  }));

test('a name that a guest and a node have asks which', () =>
  withName(115, 'ovh2', async () => {
    expect(await answer(world, 'oscar', 'reboot ovh2')).toContain('/pve reboot vmid:115 or /pve node reboot node:ovh2');
  }));

test('completion offers the visible guests of both kinds, and nodes where the verb takes one', async () => {
  const offered = async (who: Name, command: string) => {
    const query = { ...origin(who), command, option: 'vmid', typed: '', options: {}, limit: 100 };
    return (await world.bot.receiver.complete(query)).map(({ value }) => value);
  };
  expect(await offered('oscar', 'reboot')).toEqual(expect.arrayContaining(['115', '200', 'ovh2']));
  expect(await offered('oscar', 'start')).not.toContain('ovh2');
  expect(await offered('nina', 'reboot')).not.toContain('200');
});

test('a verb alone opens a form, in which a VM can be chosen', async () => {
  const view = await world.oscar.opens('shutdown');
  await world.slack.user(PEOPLE.oscar.slack).submits(view, { Guest: '200' });
  await world.oscar.seesRequest('VM 200');
  expect((await world.request()).command).toBe('vm shutdown');
});

test('storage, template and node are found in another spelling', async () => {
  const spelled = await requestOf('ct create notes node:OVH-1 storage:Local_ZFS template:Debian12');
  const clean = await requestOf('ct create notes node:ovh1 storage:local-zfs template:debian-12');
  expect(spelled.fingerprint).toBe(clean.fingerprint);
  expect(await answer(world, 'oscar', 'storage space storage:Local-ZFS')).toMatch(/^[^\n]*local-zfs/);
});

test('a destroyed guest is restored as the kind that its backups are of', async () => {
  await world.oscar.says('backup run 201 storage:backups');
  await world.oscar.runsIt('201');
  await world.becomes('done', 'backup run');
  world.simulator.world.state.guests.delete(201);
  expect((await requestOf('restore 201')).command).toBe('vm restore');
});

test('a length of time is confirmed whole', async () => {
  await world.oscar.says('alert silence vmid:115 for:"1d 30m"');
  await world.oscar.reads('for 1 d 30 min');
});
