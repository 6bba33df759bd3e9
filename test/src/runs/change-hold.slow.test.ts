import { expect, test } from 'vitest';
import { RUN_IT } from '../../../src/core/text/common-words.ts';
import { openSimulator } from '../../support/fakes/local-servers.ts';
import { copyStoreOf } from '../../support/fakes/store-copy.ts';
import { ALERT, MINUTE, openRestartWorld, passes, refuseHistory } from '../restart/restart-world.ts';

test('after a forgotten read-only mode, a snapshot runs and other changes wait for one click of an admin', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  const { alice, oscar } = world;
  const startFromCopy = await copyStoreOf(world);
  passes(world, MINUTE);
  await oscar.says('readonly on reason:work');
  await oscar.reads('Read-only mode ON');
  await startFromCopy();
  await alice.reads(ALERT);
  await world.restart();

  await oscar.says('snapshot create 120 before');
  await oscar.runsIt();
  await world.becomes('done');
  await oscar.says('ct stop 120');
  await oscar.reads('On hold', 'until an admin allows them', '@U000ALICE', '[Allow changes]');
  await alice.clicks('Approve');
  await oscar.reads('Approved, not started yet', '/pve readonly off');
  await oscar.clicks('Allow changes');
  await oscar.seesRefusal();
  expect(world.guest(120)?.running).toBe(true);

  await alice.clicks('Allow changes');
  await world.becomes('done', 'ct stop');
  await alice.reads('Resolved', 'allowed changes again');
  await world.restart();
  expect((await world.store.auditOf('store')).map(({ kind }) => kind)).toEqual(['older-store', 'changes-allowed']);
});

test('a task alone proves the store older, and allowing changes leaves a read-only mode on', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  const { alice } = world;
  await alice.says('readonly on reason:work');
  await alice.reads('Read-only mode ON');
  const startFromCopy = await copyStoreOf(world);
  await alice.says('readonly off');
  await alice.reads('Read-only mode OFF');
  await alice.says('snapshot create 120 before');
  await alice.runsIt();
  await world.becomes('done');
  refuseHistory(world, { kind: 'error', error: 'missing_scope' });
  await startFromCopy();
  await alice.reads(ALERT, 'Proxmox has 1 task');
  await alice.clicks('Allow changes');
  await alice.reads('Still read-only: off', 'work');
});

test('a forgotten change that left no task holds changes on the other cluster too', async () => {
  const lab = await openSimulator({ pve: '8.4' });
  const others = { lab: { urls: lab.urls, token: lab.token('bascule@pve!operate'), fingerprints: [lab.fingerprint] } };
  const world = await openRestartWorld({ watch: true, automations: [], others });
  await world.oscar.says('ct resize 120 memory:512 cluster:off');
  await world.oscar.reads(RUN_IT);
  const startFromCopy = await copyStoreOf(world);
  await world.oscar.runsIt();
  await world.becomes('done');
  await startFromCopy();
  await world.alice.reads(ALERT);
  await world.oscar.says('ct stop 120 cluster:lab');
  await world.oscar.reads('On hold');
  expect(world.writes()).toHaveLength(1);
});
