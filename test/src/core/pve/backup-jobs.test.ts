import { expect, test } from 'vitest';
import { backupJobIncludes } from '../../../../src/core/pve/backup-jobs.ts';

const job = { all: false, vmids: [], exclude: [103] };

test.each([
  ['all', { ...job, all: true }, [104]],
  ['those of a pool, whatever else it says', { ...job, pool: 'web' }, [103]],
  ['those it names', { ...job, vmids: [104] }, [104]],
  ['those on its node', { ...job, all: true, node: 'ovh1' }, []],
])('a job takes %s', (_, wanted, taken) => {
  const guests = [
    { vmid: 103, node: 'ovh2', pool: 'web' },
    { vmid: 104, node: 'ovh2' },
  ];
  expect(guests.filter((guest) => backupJobIncludes(wanted, guest)).map(({ vmid }) => vmid)).toEqual(taken);
});
