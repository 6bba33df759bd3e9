import { expect, test } from 'vitest';
import { PEOPLE } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { takeGarbled } from '../../support/platforms/garbled-text.ts';

test('a line that begins with a colleague’s mention is about that colleague', async () => {
  const world = await openTestWorld({ ssh: true });
  await world.alice.says(`<@${PEOPLE.nina.slack}|nina> needs sudo on 120`);
  expect(await world.alice.reads('person:nina')).not.toContain('person:me');
});

test('the bot’s own mention is left out, also after a greeting', async () => {
  const world = await openTestWorld();
  await world.alice.says('hey <@U0000000BOT> quorum');
  await world.alice.reads('Quorum OK');
});

test('no button offers a guest that does not exist', async () => {
  const world = await openTestWorld();
  await world.alice.says('please bounce nosuchguest');
  expect(await world.alice.reads('No guest “nosuchguest” was found')).not.toContain('vmid:nosuchguest');
});

test('a Windows VM gets the way to File Restore, and advice for Windows', async () => {
  const world = await openTestWorld({ simulator: { speed: 0, pbs: true, past: true } });
  world.guest(200)!.config['ostype'] = 'win11';
  await world.alice.says(String.raw`restore D:\Shares\budget.xlsx on 200 from yesterday`);
  await world.alice.reads('budget.xlsx was not restored', 'File Restore');
  await world.alice.says(String.raw`file versions 120 "D:\Shares\budget.xlsx"`);
  await world.alice.reads('is a Linux container');

  await world.alice.says('disk add 200 disk:10');
  await world.alice.runsIt('disk');
  expect(await world.alice.reads('Disk Management')).not.toContain('lsblk');
});

test('a refusal calls the command by the name that was typed', async () => {
  const world = await openTestWorld({ ssh: true });
  await world.vera.says('ssh list');
  await world.vera.seesRefusalOf('ssh list');
});

test('a job that was just added is not called NOT OK, and gets no tick before its first copy', async () => {
  const world = await openTestWorld();
  await world.alice.says('replication add 120 ovh1 schedule:daily');
  await world.alice.runsIt('120');
  await world.becomes('done');
  const job = world.simulator.world.node(world.guest(120)!.node).replication.get('120-0');
  if (job) Object.assign(job, { lastSync: 0, lastTry: 0 });
  await world.alice.says('replication list 120');
  expect(await world.alice.reads('0 of 1 replication job OK, 1 new')).not.toMatch(/NOT OK|✅ 0 of/);
  await world.alice.says('cluster status');
  await world.alice.reads('120-0 is new');
});

test('{root} in a reason or a file name stays as it was typed', async ({ onTestFinished }) => {
  // This runs once the world has closed, and so has sent its last card.
  onTestFinished(() => expect(takeGarbled().filter((text) => !text.includes('{root}docs'))).toEqual([]));
  const world = await openTestWorld({ ssh: true });
  await world.alice.says('reboot 117 reason:"see {root}docs"');
  await world.oscar.reads('see {root}docs');
  const { id } = await world.request('ct reboot');
  await world.alice.says(`approval show ${id}`);
  await world.alice.says(`run show ${id}`);
  await world.alice.reads('Typed:');
  await world.alice.says('rules except 120 swap reason:{root}docs');
  await world.alice.reads('notes: {root}docs');
  await world.alice.says('file versions 117 "/srv/old {root}docs"');
  await world.alice.reads('old {root}docs');
  await world.alice.says('readonly on reason:"see {root}docs"');
  await world.alice.says('alert list');
  expect(world.alice.sees().filter((card) => card.includes('/pve docs'))).toEqual([]);
});
