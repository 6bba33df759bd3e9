import { afterAll, beforeAll, expect, test } from 'vitest';
import { WAS_NOT_RUN } from '../../../../src/core/text/common-words.ts';
import { openGrantsWorld } from '../../../handlers/ssh/access-world.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { answer, openWithHiddenVm } from '../typed-lines.ts';

let world: World;
beforeAll(async () => {
  world = await openWithHiddenVm();
});
afterAll(() => world.close());

test.each([
  ['reboot matomoo', 'did you mean 115 matomo?'],
  ['rebot matomo', 'reboot vmid:matomo'],
  ['ct creat hostname:fresh', 'ct create hostname:fresh'],
  ['ct create hostname:fresh nod:ovh1', 'ct create hostname:fresh node:ovh1'],
  ['approval show zzzzzzzz', 'There is no request zzzzzzzz'],
  ['migrate matomo nope', 'no node nope'],
  ['show backups', 'Understood as'],
  ['console matomo', 'Console of CT 115 matomo'],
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
  ['how do i log in to matomo', 'ssh grant person:me vmid:matomo'],
  ['get back nginx.conf from matomo', 'file restore vmid:matomo path:…'],
])('%s runs nothing and says: %s', async (typed, says) => {
  const before = await world.asItStands();
  expect(await answer(world, 'oscar', typed)).toContain(says);
  expect(await world.asItStands()).toEqual(before);
});

test.each([
  ['set 110 ntp:192.0.2.53', 'it has no option ntp:'],
  ['file versions 103 /home/anna/My Notes', 'a value with blanks needs quotes'],
  ['pool create cloud', 'does not create or delete pools'],
  ['remove tag prod from matomo', 'did not understand “remove tag prod”.\nNext: {root}help tag'],
])('%s gets no guess, but the explanation: %s', async (typed, says) => {
  const said = await answer(world, 'oscar', typed);
  expect(said).toContain(says);
  expect(said).not.toContain('Did you mean');
});

test.each(['reboot matomoo', 'ct stop matomoo', 'ct stop vmid:matomoo', 'reboot ovh22'])(
  '%s is asked only once what was meant',
  async (typed) => {
    const said = await answer(world, 'oscar', typed);
    expect(said.match(/did you mean/gi)).toHaveLength(1);
  },
);

test('a guessed change calls nobody until its button is pressed, and a viewer gets no button', async () => {
  const before = await world.asItStands();
  await world.oscar.says('please bounce mongodbb');
  await world.oscar.reads('Did you mean this?', 'reboot vmid:mongodb');
  expect(await answer(world, 'vera', 'please bounce mongodbb')).toContain('you may not run this here');
  expect(await world.asItStands()).toEqual(before);
  await world.oscar.clicks('reboot vmid:mongodb');
  await world.nina.seesRequest('104 mongodb');
  await answer(world, 'oscar', `run cancel ${(await world.request()).id}`);
});

test('lines from a shell or a browser get their plans', async () => {
  const { world: site } = await openGrantsWorld();
  await site.oscar.says('move matomo to ovh 2');
  await site.oscar.seesRequest('move CT 115 matomo from ovh3 to ovh2');
  await site.oscar.says('ssh grant @nina nutrition https://github.com/nina-hub.keys');
  await site.oscar.seesRequest('SSH access to CT 103 nutrition for nina');
  await site.alice.says('apt update && apt upgrade on ovh1');
  await site.alice.reads('Understood as', 'node update node:ovh1');
});

test('a guess treats a hidden guest like one that does not exist', async () => {
  expect(await answer(world, 'oscar', 'bounce docker-stagin')).toContain('docker-staging');
  expect(await answer(world, 'nina', 'bounce docker-stagin')).not.toContain('docker-staging');
  for (const line of ['is N up', 'replicate N', 'N', 'add 1G ram to N']) {
    const about = async (vmid: string) => (await answer(world, 'nina', line.replace('N', vmid))).replaceAll(vmid, 'N');
    expect(await about('200')).toBe(await about('209'));
  }
});
