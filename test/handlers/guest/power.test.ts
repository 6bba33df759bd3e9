import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { commandNamed, planOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { createTask } from '../../support/commands/killed-create.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  isOff,
  ofGuest,
  type RefusalRow,
  twoOff,
} from '../../support/commands/refusal-cases.ts';
import { guest, underHa, world } from '../../support/commands/scenario.ts';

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

test('a start resumes a paused VM', () =>
  expectPlan(
    'vm start',
    { steps: [{ call: { path: /resume$/ } }] },
    typed({ vmid: '200' }),
    guest(200, { status: 'paused' }),
  ));

const runs = (type: string, vmid = 103) => world({ tasks: [{ ...createTask(vmid, type), exit: undefined }] });

test.each<Row>([
  ['with force stops and starts', { steps: [{ name: 'stop' }, { name: 'start' }], dangers: [] }],
  ['with force takes no timeout', { refused: 'bad-input' }, typed({ timeout: '2m' })],
  ['names the task of somebody else', { risks: [{ says: /root@pam.*task stop id:\w+$/ }] }, runs('vzshutdown')],
  ['does not offer to end a shutdown by HA', { risks: [{ says: /^HA is/ }] }, runs('vzshutdown'), underHa(103)],
  ['names the task behind a lock', { why: /root@pam.*locked/ }, runs('vzdump'), guest(103, { lock: 'backup' })],
  ['ignores an open console', { dangers: [] }, runs('vncproxy')],
  ['ignores the task of another guest', { dangers: [] }, runs('vzshutdown', 104)],
])('ct reboot %s', (_name, expected, ...given) =>
  expectPlan('ct reboot', expected, typed({ vmid: '103', force: 'yes' }), ...given),
);
