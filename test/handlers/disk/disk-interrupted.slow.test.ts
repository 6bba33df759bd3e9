import { afterEach, beforeEach, expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { Interrupted } from '../../../src/runs/abort-signal.ts';
import { openWorld, TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';

/** CT 117 is protected and runs. Each test interrupts a change of its disks at one write of the journal. */

const DAY_MS = 86_400_000;
let world: World;

beforeEach(async () => {
  const demo = demoWorld('9.2');
  const content = ['images', 'rootdir'];
  const tank = { id: 'tank', type: 'zfspool', content, total: 500 * 1024 ** 3 } as const;
  const simulator = { taskMs: 5, world: { ...demo, storages: [...demo.storages, tank] } };
  world = await openWorld({ automations: [], config: { policy: TWO_OTHERS }, simulator });
});
afterEach(() => world.close());

const wiki = () => world.guest(117)!;

/** Resolves once the journal has written `moment`, such as `add done`, and `act` has begun. */
function whenJournalWrites(moment: string, act: () => unknown): Promise<void> {
  const { store } = world;
  const write = store.writeStep;
  return new Promise((resolve) => {
    store.writeStep = async (row, audit) => {
      await write.call(store, row, audit);
      if (`${row.name} ${row.state}` !== moment) return;
      store.writeStep = write;
      resolve();
      await act();
    };
  });
}

/** `meanwhile` happens while no bot runs. */
async function killAt(moment: string, start: () => Promise<void>, meanwhile: () => void) {
  const killed = whenJournalWrites(moment, () => {
    // A process that is gone writes nothing more, and so sends nothing more.
    world.store.writeStep = () => Promise.reject(new Interrupted('the process is gone'));
    throw new Interrupted('the process is gone');
  });
  await start();
  await killed;
  await world.restart(meanwhile);
}

async function addDisk() {
  await world.oscar.says('disk add 117 5 /srv/new');
  await world.oscar.runsIt('add a disk to CT 117');
}

async function moveDisk() {
  await world.oscar.says('disk move 117 tank');
  await world.nina.clicks('Approve', 'move rootfs of CT 117');
}

async function removeDisk() {
  await world.alice.says('disk remove 117');
  await world.oscar.clicks('Approve', 'delete unused disk');
  await world.nina.clicks('Approve', 'delete unused disk');
  await world.alice.reads('delete unused disk', 'nina approved');
  await world.alice.confirms('117');
}

test.each([
  ['unprotect done', 'failed'],
  ['add intent', 'in-doubt'],
  ['add done', 'done'],
  ['protect intent', 'in-doubt'],
] as const)('a bot that is killed at "%s" sets the protection again, even a day later', async (moment, end) => {
  await killAt(moment, addDisk, () => world.clock.passes(DAY_MS));
  await world.becomes(end, 'disk add');
  expect(wiki().config['protection']).toBe(1);
});

test.each([
  ['shutdown done', 'failed'],
  ['move intent', 'in-doubt'],
  ['move done', 'done'],
] as const)('a bot that is killed at "%s" starts the container again, even a day later', async (moment, end) => {
  await killAt(moment, moveDisk, () => world.clock.passes(DAY_MS));
  await world.becomes(end, 'disk move');
  expect(wiki().running).toBe(true);
});

test.each([
  ['unprotect done', 'failed'],
  ['protect intent', 'done'],
] as const)('a cancel at "%s" leaves the guest protected, and the run %s', async (moment, end) => {
  void whenJournalWrites(moment, async () => world.bot.requests.cancel((await world.request()).id, 'oscar'));
  await addDisk();
  await world.becomes(end, 'disk add');
  expect(wiki().config['protection']).toBe(1);
  expect('mp0' in wiki().config).toBe(end === 'done');
});

test('another disk that has got the key while the bot was away is not deleted', async () => {
  const other = 'local-zfs:subvol-117-disk-8';
  wiki().config['unused0'] = 'local-zfs:subvol-117-disk-7';
  await killAt('unprotect done', removeDisk, () => {
    wiki().config['unused0'] = other;
  });
  await world.becomes('failed', 'disk remove');
  await world.alice.reads('no longer has local-zfs:subvol-117-disk-7 as unused0');
  expect(wiki().config).toMatchObject({ unused0: other, protection: 1 });
});

test('another disk that has got the key while the bot was away is not replaced', async () => {
  const other = 'local-zfs:subvol-117-disk-8,mp=/srv/theirs,size=1G';
  await killAt('unprotect done', addDisk, () => {
    wiki().config['mp0'] = other;
  });
  await world.becomes('failed', 'disk add');
  await world.alice.reads('has got a mp0 meanwhile');
  expect(wiki().config).toMatchObject({ mp0: other, protection: 1 });
});

const OLD_DISK = 'tank:subvol-117-disk-7';

async function exchangeRootDisk() {
  const { volumes } = world.simulator.world;
  const root = volumes.find(({ vmid, node, content }) => vmid === 117 && node === wiki().node && content !== 'backup')!;
  volumes.push({ ...root, volid: OLD_DISK, storage: 'tank' });
  wiki().config['unused0'] = OLD_DISK;
  await world.oscar.says('disk attach 117 instead:rootfs');
  await world.nina.clicks('Approve', 'in place of its rootfs');
}

test.each([
  ['unprotect done', 'failed'],
  ['attach intent', 'in-doubt'],
  ['attach done', 'done'],
] as const)(
  'a bot that is killed at "%s" of an exchange starts and protects the container again',
  async (moment, end) => {
    await killAt(moment, exchangeRootDisk, () => world.clock.passes(DAY_MS));
    await world.becomes(end, 'disk attach');
    expect(wiki()).toMatchObject({ running: true, config: { protection: 1 } });
    expect(wiki().config['unused0']).toBe(end === 'done' ? 'local-zfs:subvol-117-disk-0' : OLD_DISK);
  },
);

test.each([
  [`no longer has ${OLD_DISK} as unused0`, () => Object.assign(wiki().config, { unused0: 'tank:subvol-117-disk-8' })],
  [
    'no longer has local-zfs:subvol-117-disk-0 as rootfs',
    () => Object.assign(wiki().config, { rootfs: 'tank:subvol-117-disk-8' }),
  ],
  ['was started meanwhile', () => Object.assign(wiki(), { running: true })],
])('no disk is exchanged in a container that %s', async (objection, meanwhile) => {
  await killAt('unprotect done', exchangeRootDisk, () => void meanwhile());
  await world.becomes('failed', 'disk attach');
  await world.oscar.reads(objection);
  expect(wiki().config['rootfs']).not.toContain(OLD_DISK);
});
