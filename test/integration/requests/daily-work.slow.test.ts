import { expect, test } from 'vitest';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The links into Proxmox in the newest message that Oscar sees. */
function linksFor({ slack }: World): string[] {
  const newest = slack.messages(OPS, { as: 'U000OSCAR' }).at(-1);
  return [...JSON.stringify(newest?.blocks).matchAll(/"url":"([^"]+)"/g)].map(([, url = '']) => url);
}

test('one button, a typed count and one approval delete the snapshots of patch day', async () => {
  const world = await openTestWorld({ automations: [] });
  const { nina, oscar } = world;
  const namesOf = (vmid: number) => world.guest(vmid)?.snapshots.map(({ name }) => name);
  await oscar.says('snapshot create 110,120 prepatch');
  await oscar.runsIt();
  await world.becomes('done');
  await oscar.reads('Delete snapshot of 2 guests');
  await oscar.says('snapshot list');
  await oscar.reads('110 metabase · prepatch', '120 staging · prepatch');

  await oscar.says('snapshot delete 110,117,120 prepatch');
  await oscar.reads('delete snapshot prepatch of 2 guests', 'Left out: 117 wiki', 'confirm by typing 2 guests');
  await nina.clicks('Approve');
  await oscar.reads('nina approved');
  expect(namesOf(110)).toContain('prepatch');
  const request = await world.request();
  const person = { id: 'oscar', name: 'oscar', roles: ['operator'], accounts: {} };
  await world.bot.requests.vote(request, { ...request, person, kind: 'confirm', typed: true });
  await world.becomes('done', 'snapshot delete');
  expect([...namesOf(110)!, ...namesOf(120)!]).not.toContain('prepatch');
});

test('top takes its rates from two polls, and a node’s card shows its IO delay', async () => {
  const world = await openTestWorld({ automations: [], watch: true });
  const guest = world.guest(110)!;
  guest.bytesPerSecond = { disk: 50 * 2 ** 20 };
  await world.polls();
  guest.startedAt = guest.startedAt! - 60_000;
  world.clock.passes(60_000);
  await world.polls();
  await world.vera.says('top');
  expect(await world.vera.reads('Busiest guests')).toMatch(/Most disk.*110 metabase 50 MiB\/s/);
  await world.vera.says('node show ovh1');
  expect(await world.vera.reads('Node ovh1 is up')).toMatch(/IO delay: [\d.]+ %/);
});

test('show, console and a refusal link to the guest, at the address of its node or of the setting', async () => {
  const world = await openTestWorld({ automations: [], watch: true });
  const { oscar } = world;
  await world.polls();
  const address = world.simulator.url('ovh4');
  await oscar.says('show 200');
  await oscar.reads('In Proxmox');
  expect(linksFor(world)).toEqual([
    `${address}/#v1:0:=qemu%2F200`,
    `${address}/?console=kvm&novnc=1&vmid=200&node=ovh4`,
  ]);

  await world.restart(() => void Object.assign(world.config.clusters['off']!, { webUrl: 'https://pve.example.org' }));
  await oscar.says('console staging');
  await oscar.reads('Console of CT 120 staging');
  expect(linksFor(world)).toContain('https://pve.example.org/?console=lxc&xtermjs=1&vmid=120&node=ovh4');
  await oscar.says('set staging ostype:debian');
  await oscar.reads('change it in');
  expect(linksFor(world)).toEqual(['https://pve.example.org/#v1:0:=lxc%2F120']);
  world.guest(200)!.template = true;
  await world.polls();
  await oscar.says('console 200');
  await oscar.reads('is a template');
  expect(linksFor(world)).toEqual(['https://pve.example.org/#v1:0:=qemu%2F200']);
});
