import { expect, test } from 'vitest';
import { accessDeparted } from '../../../handlers/schedules/access-departed.ts';
import type { OwnedVm } from '../../../src/core/people/owned-vms.ts';
import { sample } from '../../src/requests/samples.ts';
import { keyOf } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { onGithub, type Scenario } from '../ssh/scenario.ts';
import { openAccessSchedule, ownedVm } from './owned-vm-site.ts';

const ofBob = (seed: string) => ownedVm({ person: 'bob', fingerprints: [keyOf(seed).fingerprint] });

// biome-ignore format: this is a table
test.each<[string, OwnedVm, Scenario, boolean]>([
  ['names a VM that they own', ownedVm({ fingerprints: [] }), {}, true],
  ['names the VM of another owner that has a key of their grants', ofBob('alice'), onGithub(7), true],
  ['names one that has a key of theirs from GitHub', ofBob('desk'), onGithub(7, 'desk'), true],
  ['does not name a VM with the keys of others', ofBob('bob'), {}, false],
])('the notice about somebody who has left %s', async (_, vm, scenario, isNamed) => {
  const { notices, run } = openAccessSchedule(accessDeparted, [vm]);
  const leaving = {
    departures: async () => [{ person: 'alice', at: NOW - 1000 }],
    requestCommand: async () => ({ request: sample() }),
  };
  await run({ grants: [{}], ...scenario }, leaving);
  expect(notices).toMatchObject([{ card: { tone: isNamed ? 'warning' : 'plain' } }]);
  expect(JSON.stringify(notices).includes('They keep root in VM 200 erp')).toBe(isNamed);
});
