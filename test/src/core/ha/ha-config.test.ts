import { expect, test } from 'vitest';
import {
  type HaService,
  haGaveUp,
  haIsMoving,
  haIsStarting,
  haServiceFor,
  parseRankedNodes,
} from '../../../../src/core/ha/ha.ts';
import { type HaConfig, haArmingFrom, haPlacementsFrom, haSetupFrom } from '../../../../src/core/ha/ha-config.ts';
import { ReplicationJobRow, ReplicationStateRow } from '../../../../src/core/pve/answers/replication.ts';
import { replicationJobFrom, replicationStateFrom } from '../../../../src/core/pve/replication-jobs.ts';
import { anywhere } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';

const EMPTY: HaConfig = { resources: [], rules: [], groups: [], nodes: ['a', 'b'] };
const RULE = { rule: 'home', type: 'node-affinity', nodes: 'a' } as const;
const groups = [{ group: 'g', nodes: 'a' }];

// biome-ignore format: this is a table
test.each<[string, number, Partial<HaConfig>, object]>([
  ['a group', 8, { groups, resources: [{ sid: 'vm:2', group: 'g' }, { sid: 'ct:1', group: 'g' }, { sid: 'ct:3' }] }, { kind: 'groups', rules: [{ guests: ['ct:1', 'vm:2'] }] }],
  ['a group without nodes or guests', 8, { groups: [{ group: 'g' }] }, { rules: [{ guests: [], unknown: has('"nodes"') }] }],
  ['a group that is left from the upgrade', 9, { groups }, { kind: 'migrating', rules: [] }],
  ['a rule', 9, { rules: [{ ...RULE, resources: 'ct:1' }] }, { kind: 'rules', rules: [{ name: 'home', failback: true }], unknown: undefined }],
  ['a conflict that concerns one guest', 9, { rules: [{ ...RULE, resources: 'ct:1', errors: true }] }, { rules: [{ unknown: has('conflict') }], unknown: undefined }],
  ['a rule that may concern any guest', 9, { rules: [RULE] }, { unknown: has('"resources"') }],
  ['a disabled rule that may concern any guest', 9, { rules: [{ ...RULE, disable: true }] }, { unknown: undefined }],
])('%s is read in Proxmox VE %i', (_, major, config, setup) => {
  expect(haSetupFrom({ ...EMPTY, ...config }, major)).toMatchObject(setup);
});

test('guests without a rule may run anywhere, and are listed by number', () => {
  const placements = haPlacementsFrom({ ...EMPTY, resources: [{ sid: 'ct:1000' }, { sid: 'ct:200' }] }, {});
  expect(placements).toEqual([anywhere('ct:200'), anywhere('ct:1000')]);
});

test('a guest is not its own rival', () => {
  const rule = { rule: 'r', type: 'resource-affinity', affinity: 'negative', resources: 'ct:1,ct:2' } as const;
  const config = { ...EMPTY, resources: [{ sid: 'ct:1' }], rules: [rule] };
  expect(haPlacementsFrom(config, {})).toMatchObject([{ apart: ['ct:2'] }]);
});

test.each([
  [undefined, undefined, 'armed'],
  ['armed', undefined, 'armed'],
  ['standby', undefined, 'armed'],
  ['disarming', 'ignore', 'ignore'],
  ['disarmed', 'freeze', 'freeze'],
  ['disarmed', undefined, 'freeze'],
  ['paused', 'ignore', 'unknown'],
])('fencing in the state %s and the mode %s counts as %s', (state, mode, arming) => {
  expect(haArmingFrom(state, mode)).toBe(arming);
});

test.each([
  ['', []],
  ['a:1, c;b:2', ['b:2', 'a:1', 'c:0']],
  ['pve10,pve9', ['pve9:0', 'pve10:0']],
])('the nodes "%s" are ranked by priority and then by name', (text, ranked) => {
  expect(parseRankedNodes(text).map(({ name, priority }) => `${name}:${priority}`)).toEqual(ranked);
});

test.each<[Partial<HaService>, string[]]>([
  [{ requested: 'started' }, ['starting']],
  [{ requested: 'stopped' }, []],
  [{ requested: 'started', state: 'error' }, ['abandoned']],
  [{ requested: 'ignored', state: 'error' }, []],
  [{ sid: 'vm:1', requested: 'started' }, []],
  [{ crmState: 'migrate' }, ['moving']],
  [{ state: 'relocate' }, ['moving']],
  [{ crmState: 'request_start_balance' }, ['moving']],
])('with the HA service %j, container 1 counts as %j', (row, expected) => {
  const service = haServiceFor({ type: 'lxc', vmid: 1 }, [{ sid: 'ct:1', node: 'a', ...row }]);
  const states = [
    haIsStarting(service) && 'starting',
    haGaveUp(service) && 'abandoned',
    haIsMoving(service) && 'moving',
  ];
  expect(states.filter(Boolean)).toEqual(expected);
});

test.each<[string, object, object]>([
  ['only an id', {}, { guest: 103, target: '', schedule: '*/15', comment: '', disabled: false, removing: false }],
  [
    'its own settings',
    { target: 'b', schedule: '02:00', comment: 'nightly\n', remove_job: 'full' },
    { target: 'b', schedule: '02:00', comment: 'nightly', removing: true },
  ],
])('a replication job with %s is read', (_, row, job) => {
  expect(replicationJobFrom(ReplicationJobRow.parse({ id: '103-0', ...row }))).toMatchObject(job);
});

test.each([
  [4711, true],
  [undefined, false],
])('whether a replication with the process id %s is running: %s', (pid, running) => {
  const row = ReplicationStateRow.parse({ id: '103-0', target: 'b', pid });
  expect(replicationStateFrom(row)).toMatchObject({ guest: 103, target: 'b', running });
});
