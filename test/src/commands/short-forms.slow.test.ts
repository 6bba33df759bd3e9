import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { type Name, OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Nobody has to say whether a guest is a container or a VM. Nina sees no VM 200, and nobody may stop VMs. */

const POLICY = `
@id("site.hidden") forbid (principal == Person::"nina", action == Action::"guest.see", resource is Guest)
when { resource.vmid == 200 };
@id("site.no-vm-stop") forbid (principal, action == Action::"vm.stop", resource);`;

let world: World;
beforeAll(async () => {
  world = await openWorld({ automations: [], config: { policy: { directory: site({ 'house.cedar': POLICY }) } } });
});
afterAll(() => world.close());

const origin = (who: Name) =>
  ({
    actor: { platform: 'slack', id: PEOPLE[who].slack, name: who },
    place: { platform: 'slack', channel: OPS },
  }) as const;

let deliveries = 0;

/** The title and the lines of an answer that makes no request. */
async function answer(who: Name, text: string): Promise<string> {
  const cards: Card[] = [];
  deliveries += 1;
  const reply = async (card: Card) => void cards.push(card);
  await world.bot.receiver.command({ ...origin(who), delivery: `short-${deliveries}`, input: { text }, reply });
  return cards.flatMap(({ title, lines = [] }) => [title, ...lines.map(cardTextAsString)]).join('\n');
}

async function requestOf(text: string) {
  const before = (await world.store.requests({})).length;
  await world.oscar.says(text);
  await world.slack.waitFor(async () => (await world.store.requests({})).length > before, `a request for ${text}`);
  const { id, command, options, fingerprint } = await world.request();
  await answer('oscar', `run cancel ${id}`);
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
  expect(await answer('oscar', 'stop 200')).toContain(`vm stop ${NOT_ALLOWED}: 200`);
  const [refusal] = await world.store.searchAudit({ who: 'oscar', action: 'vm.stop', limit: 1 });
  expect(refusal).toMatchObject({ kind: 'refused', body: { command: 'vm stop', options: { vmid: '200' } } });
});

test('the audit finds by a verb alone the commands that it stood for', async () => {
  await answer('oscar', 'stop 200');
  await world.alice.says('audit show action:stop');
  await world.alice.reads('in the audit', 'vm stop vmid:200');
});

test('a hidden guest is answered like one that does not exist, and a stranger learns no kind', async () => {
  const hidden = await answer('nina', 'reboot docker-staging');
  expect(hidden).toContain('No guest named docker-staging was found');
  expect(hidden).not.toMatch(/200|VM/);
  expect(await answer('mallory', 'start 200')).toBe((await answer('mallory', 'start 999')).replace('999', '200'));
});

test('a name that two guests have asks which, but only somebody who sees both', () =>
  withName(200, 'matomo', async () => {
    const asked = await answer('oscar', 'show matomo');
    expect(asked).toMatch(/which matomo\?\nCT 115 .*\nVM 200 .*\nNext: \/pve show vmid:115 or \/pve show vmid:200/);
    expect(await answer('nina', 'show matomo')).toMatch(/^[^\n]*115 matomo/);
  }));

test('a name that a guest and a node have asks which', () =>
  withName(115, 'ovh2', async () => {
    expect(await answer('oscar', 'reboot ovh2')).toContain('/pve reboot vmid:115 or /pve node reboot node:ovh2');
  }));

test.each([
  ['reboot matomoo', 'did you mean 115 matomo?'],
  ['rebot matomo', 'reboot vmid:matomo'],
  ['ct creat hostname:fresh', 'ct create hostname:fresh'],
  ['ct create hostname:fresh nod:ovh1', 'ct create hostname:fresh node:ovh1'],
  ['approval show zzzzzzzz', 'There is no request zzzzzzzz'],
  ['migrate matomo nope', 'no node nope'],
  ['show backups', 'Understood as'],
  ['console matomo', 'Bascule cannot do that'],
  ['reboot ovh22', 'did you mean node ovh2?'],
  ['powerof 115', 'shutdown vmid:115'],
  ['stop ovh2', 'node shutdown node:ovh2'],
  ['migrate ovh2', 'node drain node:ovh2'],
  ['reboot vm 115', '115 matomo is a CT'],
  ['reboot vm vmid:115', '115 matomo is a CT'],
  ['stop ovh2 cluster:off', 'node shutdown node:ovh2 cluster:off'],
  ['stop all', 'one guest or node at a time'],
  ['ct create notes node:ovh1 template:debian1', 'no template that begins with debian1'],
  ['ct create notes node:ovh1 template:debian-1.2', 'no template that begins with debian-1.2'],
  ['resize 200 swap:1G', `vm resize ${WAS_NOT_RUN}: it has no option swap:`],
  ['UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzdump:115:root@pam:', 'The task was not shown'],
  ['run show UPID:ovh1:000A1B2C:0123ABCD:67890ABC:qmstart:200:root@pam', 'Next: /pve task show id:'],
  ['run show id:UPID:ovh1:000A1B2C:0123ABCD:67890ABC:aptupdate::root@pam:', 'It is aptupdate on ovh1'],
  ['pvesr run', 'replication run job:…'],
  ['shutdown proxy then mongodbb', 'shutdown vmid:proxy,mongodb'],
  ['spin up 3 containers ci-1 ci-2 ci-3', 'ct create hostname:ci-3'],
  ['cancel that', 'No pending requests'],
])('%s runs nothing and says: %s', async (typed, says) => {
  const before = await world.asItStands();
  expect(await answer('oscar', typed)).toContain(says);
  expect(await world.asItStands()).toEqual(before);
});

test.each([
  ['set 110 ntp:192.0.2.53', 'it has no option ntp:'],
  ['file versions 103 /home/anna/My Notes', 'a value with blanks needs quotes'],
  ['pool create cloud', 'does not create or delete pools'],
  ['remove tag prod from matomo', 'did not understand “remove tag prod”.\nNext: {root}help tag'],
])('%s gets no guess, but the explanation: %s', async (typed, says) => {
  const said = await answer('oscar', typed);
  expect(said).toContain(says);
  expect(said).not.toContain('Did you mean');
});

test.each(['reboot matomoo', 'ct stop matomoo', 'ct stop vmid:matomoo', 'reboot ovh22'])(
  '%s is asked only once what was meant',
  async (typed) => {
    const said = await answer('oscar', typed);
    expect(said.match(/did you mean/gi)).toHaveLength(1);
  },
);

test('a guessed change calls nobody until its button is pressed, and a viewer gets no button', async () => {
  const before = await world.asItStands();
  await world.oscar.says('please bounce mongodbb');
  await world.oscar.reads('Did you mean this?', 'reboot vmid:mongodb');
  expect(await answer('vera', 'please bounce mongodbb')).toContain('you may not run this here');
  expect(await world.asItStands()).toEqual(before);
  await world.oscar.clicks('reboot vmid:mongodb');
  await world.nina.seesRequest('104 mongodb');
  await answer('oscar', `run cancel ${(await world.request()).id}`);
});

test('a guess treats a hidden guest like one that does not exist', async () => {
  expect(await answer('oscar', 'bounce docker-stagin')).toContain('docker-staging');
  expect(await answer('nina', 'bounce docker-stagin')).not.toContain('docker-staging');
  for (const line of ['is N up', 'replicate N', 'N', 'add 1G ram to N']) {
    const about = async (vmid: string) => (await answer('nina', line.replace('N', vmid))).replaceAll(vmid, 'N');
    expect(await about('200')).toBe(await about('209'));
  }
});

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
  expect(await answer('oscar', 'storage space storage:Local-ZFS')).toMatch(/^[^\n]*local-zfs/);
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
