import { expect, test } from 'vitest';
import { type ChangeByRoot, findUnrecordedConfigs } from '../../../../src/core/old-disks/kept-by-root.ts';
import type { SetAside } from '../../../../src/core/store/set-aside.ts';
import { contextOf, failure, scenarioWith, ssh } from '../../../support/commands/scenario.ts';
import { OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const kept = [{ file: '103.conf.kept-1', digest: 'c', config: { rootfs: OLD_DISK } }];
const program = ssh({ lostGuest: async (_, { from }) => ({ kept: from === 'ovh2' ? kept : [] }) as never });
const OUTAGE = { node: 'ovh2', aliveAt: 50 };
const FOUND = { node: 'ovh2', volumes: [OLD_DISK], isNumberHeld: false };

test.each<[string, ChangeByRoot['lostWith'], SetAside[], object[]]>([
  ['of a failed node gets a record', OUTAGE, [], [{ ...FOUND, until: 50, mayGoHome: true }]],
  ['of a running node gets one too', undefined, [], [{ ...FOUND, until: 90, mayGoHome: false }]],
  ['that has a record gets no second', OUTAGE, [setAside({ until: 50 })], []],
  ['whose disks have one gets none either', undefined, [setAside({ until: 10 })], []],
  ['whose digest has one gets none', undefined, [setAside({ digest: 'c', volumes: [] })], []],
  ['is not covered by the record of other disks', undefined, [setAside({ volumes: ['local-zfs:other'] })], [FOUND]],
  ['nor by that of another node', undefined, [setAside({ node: 'ovh3' })], [FOUND]],
  ['nor by that of another guest', OUTAGE, [setAside({ vmid: 104 })], [FOUND]],
  [
    'of another node than the failed one does not go home',
    { ...OUTAGE, node: 'ovh3' },
    [],
    [{ until: 90, mayGoHome: false }],
  ],
  ['of a second outage gets its own', OUTAGE, [setAside({ until: 10 })], [{ until: 50 }]],
])('a kept config %s', async (_, lostWith, records, missing) => {
  const change = { guest: setAside(), at: 90, lostWith };
  expect(await findUnrecordedConfigs(change, records, contextOf(scenarioWith(program)))).toMatchObject(missing);
});

test('configs that cannot be read are unknown', async () => {
  const context = contextOf(scenarioWith(ssh({ lostGuest: async () => failure() })));
  expect(await findUnrecordedConfigs({ guest: setAside(), at: 90 }, [], context)).toBeUndefined();
});
