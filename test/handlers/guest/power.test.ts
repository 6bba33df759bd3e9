import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { commandNamed, planOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { among, dangerCodes } from '../../support/commands/outcomes.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  isOff,
  ofGuest,
  type RefusalRow,
  twoOff,
} from '../../support/commands/refusal-cases.ts';
import { guest, scenarioWith, underHa } from '../../support/commands/scenario.ts';
import { keeping, setAside } from '../../support/commands/set-aside.ts';

const FORCED = { vmid: '103', force: 'yes' };
const crashed = guest(200, { status: 'paused', hasCrashed: true });

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['ct start', 'starting what runs', { vmid: '103' }, asIs, 'conflict', /The guest is already running/],
  ['ct stop', 'stopping what is stopped', { vmid: '110' }, asIs, 'conflict', /The guest is already stopped/],
  ['ct shutdown', 'shutting down what is stopped', { vmid: '110' }, asIs, 'conflict', /The guest is already stopped/],
  ['ct reboot', 'rebooting what is stopped', { vmid: '110' }, asIs, 'conflict', /The guest is already stopped/],
  ['ct start', 'starting under a lock', { vmid: '110' }, ofGuest(1, { lock: 'backup' }), 'conflict', /locked \(backup\)/],
  ['ct stop', 'stopping on a dead node', { vmid: '117' }, isOff('ovh2'), 'unavailable', /ovh2 is offline/],
  ['ct stop', 'stopping what is unknown', { vmid: '103' }, ofGuest(0, { status: 'unknown' }), 'unavailable', /does not report whether it runs/],
  ['vm shutdown', 'shutting down a paused VM', { vmid: '200' }, ofGuest(3, { status: 'paused' }), 'conflict', /The guest is paused, and cannot shut down by itself/],
  ['vm reboot', 'rebooting a paused VM', { vmid: '200' }, ofGuest(3, { status: 'paused' }), 'conflict', /The guest is paused/],
  ['ct start', 'starting without quorum', { vmid: '110' }, twoOff, 'no-quorum', /The cluster has no quorum/],
  ['ct start', 'starting what HA gave up on', { vmid: '110' }, (world) => (world.services = [{ sid: 'ct:110', node: 'ovh1', crmState: 'error', state: 'error' }]), 'conflict', /HA gave up on it/],
  ['ct start', 'a VM as a container', { vmid: '200' }, asIs, 'not-found', /no such guest/],
  ['vm stop', 'a container as a VM', { vmid: '103' }, asIs, 'not-found', /no such guest/],
  ['ct stop', 'a guest that the asker may not see', { vmid: '103' }, asIs, 'not-found', /no such guest/, { sees: (vmid) => vmid !== 103 }],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test.each([
  [
    'that a recovery has kept off offers',
    { lacks: ['mp0 /srv'] },
    [{ command: 'set', options: { vmid: '110', onboot: 'yes' } }],
  ],
  ['that lacks nothing does not offer', {}, []],
])('the result of starting a guest %s Start at boot', async (_, lack, expected) => {
  const kept = keeping([setAside({ vmid: 110, name: 'metabase' })], 0, { unsaved: [], ...lack });
  const plan = await planOf('ct start', { vmid: '110' }, fourNodes(), { kept });
  const { offers = [] } = (commandNamed('ct start') as ChangeCommand).result(plan, {
    id: 'r-1',
    state: 'done',
    steps: [],
    left: [],
  });
  expect(offers).toMatchObject(expected);
});

test('stopping an HA-managed guest says that HA will keep it down', async () => {
  const world = fourNodes();
  world.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started', requested: 'started' }];
  const plan = await planOf('ct stop', { vmid: '103' }, world);
  expect(plan.risks).toEqual([
    {
      code: 'ha-managed',
      vmid: 103,
      says: 'HA keeps the guest off until somebody starts it: its wanted state becomes "stopped".',
    },
  ]);
  const reboot = await planOf('ct reboot', { vmid: '103' }, world);
  expect(reboot.risks[0]?.says).toContain('HA manages this guest, and may start it again by itself.');
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  const start = await planOf('ct start', { vmid: '103' }, world);
  expect((commandNamed('ct start') as ChangeCommand).preview(start).lines?.join()).toContain('HA starts the guest');
});

test('a production tag and a cluster without a spare node are dangers of a stop', async () => {
  const world = withNodesOff(fourNodes(), 'ovh4');
  expect(dangerCodes(await planOf('ct stop', { vmid: '117' }, world))).toEqual(['prod-tag', 'quorum-margin-0']);
});

// biome-ignore format: this is a table
test.each<[command: string, ...Row]>([
  ['vm start', 'resumes a paused VM', { steps: [{ call: { path: /resume$/ } }] }, typed({ vmid: '200' }), guest(200, { status: 'paused' })],
  ['vm start', 'points to a forced reboot if the VM has crashed', { next: /reboot vmid:200 force:yes/ }, typed({ vmid: '200' }), crashed],
  ['vm reboot', 'with force gets a crashed VM back', { steps: [{ name: 'stop' }, { name: 'start' }] }, typed({ ...FORCED, vmid: '200' }), crashed],
  ['ct reboot', 'with force stops and starts', { steps: [{ name: 'stop' }, { name: 'start' }], dangers: [] }, typed(FORCED)],
  ['ct reboot', 'with force takes no timeout', { refused: 'bad-input' }, typed({ ...FORCED, timeout: '2m' })],
])('%s %s', (command, _name, ...row) => expectPlan(command, ...row));

test('a forced reboot also works under HA, and the policies for stop and start apply too', async () => {
  const { guests } = await planOf('ct reboot', FORCED, scenarioWith(underHa(103)).world);
  expect(guests?.[0]?.actions.map(({ action }) => action)).toEqual(among('ct.stop', 'ct.start'));
});
