import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('pbs status and show pbs lead to the Backup Server, unless a guest has that name', async () => {
  const world = await openTestWorld({ watch: true, backupServer: true });
  await world.vera.says('backup server');
  await world.vera.reads('UNKNOWN: monitoring has not read vault');
  world.backupServer!.jobs.add({ kind: 'verify', id: 'v-daily', schedule: 'daily' });
  await world.polls();
  await world.vera.says('pbs status');
  await world.vera.reads('Datastore main', 'verify v-daily', 'never ran');
  await world.oscar.says('show pbs');
  await expect.poll(() => world.oscar.sees().filter((card) => card.includes('v-daily'))).toHaveLength(2);

  world.guest(110)!.config.hostname = 'pbs';
  world.simulator.haRound();
  await world.oscar.says('show pbs');
  await world.oscar.reads('CT 110 pbs');
});

test('without the server in the config, the card has what Proxmox VE knows, and how to get the rest', async () => {
  const world = await openTestWorld({ backupServer: true, config: { pbs: {} } });
  await world.vera.says('show pbs');
  await world.vera.reads('partly UNKNOWN: storage pbs', '% full', 'counted', 'bascule init');
});
