import { expect, test } from 'vitest';
import { findSleepingStorages } from '../../../../src/core/backups/sleeping-storages.ts';

const vault = {
  id: 'vault',
  type: 'pbs',
  content: ['backup'],
  shared: true,
  active: false,
  disabled: true,
  isSwitchedOff: true,
};
const jobTo = (storage: string, enabled = true) => ({ storage, enabled });

test.each([
  ['a job writes to it', vault, [jobTo('vault')], true],
  ['the only job writes elsewhere', vault, [jobTo('nas')], false],
  ['its job is disabled, and another runs', vault, [jobTo('vault', false), jobTo('nas')], false],
  ['it is shared, and there is no job', vault, [], true],
  ['it is local, and there is no job', { ...vault, shared: false }, [], false],
  ['it is meant for other nodes', { ...vault, isSwitchedOff: undefined }, [jobTo('vault')], false],
  ['it takes no backups', { ...vault, content: ['iso'] }, [], false],
])('a disabled storage may hold backups if %s: $3', async (_, storage, jobs, isAsleep) => {
  expect(await findSleepingStorages([storage] as never, async () => jobs as never)).toHaveLength(Number(isAsleep));
});
