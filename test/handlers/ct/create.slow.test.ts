import { afterAll, beforeAll, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** One container after the other has the number 100, on a cluster whose list of guests lags. */

let world: World;
beforeAll(async () => {
  world = await openWorld({ simulator: { speed: 0 } });
  // No round of pvestatd comes by itself.
  world.simulator.world.reports.roundMs = Number.MAX_SAFE_INTEGER;
});
afterAll(() => world.close());

async function approve(line: string) {
  await world.oscar.says(line);
  await world.alice.clicks('Approve');
}

/** The next round comes when the list has shown the started container wrongly three times. Resolves those names. */
async function createWhileListLags(line: string) {
  const { reports } = world.simulator.world;
  const reportOf = reports.of.bind(reports);
  const names: unknown[] = [];
  reports.of = (guest) => {
    const reported = reportOf(guest);
    if (guest.vmid === 100 && guest.running && reported !== guest && names.push(reported?.config.hostname) === 3)
      reports.catchUp();
    return reported;
  };
  await approve(line);
  await world.becomes('done');
  reports.of = reportOf;
  return names;
}

test('the first container is for the processor of its node, has nesting, and is found by name at once', async () => {
  await createWhileListLags('ct create notes ovh1 replicate:no');
  expect(await world.oscar.reads('CT 100 notes runs on ovh1')).not.toMatch(/warning/i);
  expect(world.guest(100)?.config).toMatchObject({ arch: 'amd64', features: 'nesting=1' });
  await world.oscar.says('ct show notes');
  await world.oscar.reads('notes', 'nesting=1');
});

test('a run does not end while the list shows the last guest with that number', async () => {
  const { reports, state } = world.simulator.world;
  reports.beforeDestruction(world.guest(100)!);
  state.guests.delete(100);
  world.simulator.world.dropVolume('local-zfs:subvol-100-disk-0');
  const names = await createWhileListLags('ct create rocky ovh1 vmid:100 replicate:no template:rockylinux');
  expect(names).toEqual(['notes', 'notes', 'notes']);
  expect(world.guest(100)?.config).toMatchObject({ arch: 'amd64', ostype: 'centos' });
});

test('a list that never catches up does not make a run fail', async () => {
  await approve('ct stop 120');
  await world.becomes('done', 'ct stop');
  expect(world.logged.join()).toContain('does not show yet what a run has done');
});

test('a template for another processor is refused as that, although the node has it', async () => {
  await world.oscar.says('ct create arm ovh1 template:debian-13-standard_13.1-2_arm64');
  await world.oscar.reads('is for arm64 processors', 'fit ovh1 are for amd64');
});
