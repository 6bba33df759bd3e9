import { test } from 'vitest';
import { failure, node, off, underHa } from '../../../../support/commands/scenario.ts';
import {
  api,
  apiFails,
  expectProbeAnswer,
  type Given,
  is,
  OK,
  type Row,
  reads,
  task,
  UNANSWERED,
  waited,
} from '../probe-answers.ts';

const inMaintenance = node('ovh1', { hastate: 'maintenance' });

const powered = (want: 'off' | 'rebooted' | 'ready', parts: object = {}) =>
  ({ kind: 'node-power', node: 'ovh1', want, starts: [], ...parts }) as const;
const upFor = (uptime: number | undefined) => node('ovh1', { uptime });
const FIVE_MINUTES = waited(300_000);
const scheduler = (state: string) =>
  api('/nodes/ovh1/services', [
    { name: 'sshd', state: 'running' },
    { name: 'pvescheduler', state },
  ]);
const itselfSays = (uptime: number | undefined) => api('/nodes/ovh1/status', { uptime });
const neverBegan = { neverBegan: true };
const shutDown = (vmid: number, type = 'vzshutdown') => task(type, OK, { node: 'ovh1', vmid, who: 'root@pam' });
const withGuest = powered('rebooted', { goes: [103] });
const comesHome = powered('ready', { arrive: [117] });

function silentFor(times: number): Given {
  return (scenario) => {
    let asked = 0;
    reads({ nodes: async () => (++asked <= times ? failure() : scenario.world.nodes) })(scenario);
  };
}

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once the node is off', powered('off'), is('done'), off('ovh1')],
  ['does not go by another node', powered('off', { node: 'ovh2' }), is('absent'), off('ovh1')],
  ['is absent while it is up', powered('off'), is('absent', 'still up')],
  ['takes a single node for off after three silent tries', powered('off', { sole: true }), is('done'), silentFor(3)],
  ['does not after two', powered('off', { sole: true }), is('absent'), silentFor(2)],
  ['does not take a silent cluster for a node that is off', powered('off'), UNANSWERED, silentFor(3)],
  ['does not take a silent single node for a rebooted one', powered('rebooted', { sole: true }), UNANSWERED, silentFor(3)],
  ['is absent while a reboot has it away', powered('rebooted'), is('absent', 'unreachable'), off('ovh1')],
  ['counts a boot from one second before the step', powered('rebooted'), is('done'), upFor(61)],
  ['counts none that is older', powered('rebooted'), is('absent', 'has not rebooted'), upFor(62)],
  ['does not take an unknown uptime for a short one', powered('rebooted'), is('absent'), upFor(undefined), FIVE_MINUTES],
  ['calls the order lost after five minutes', powered('rebooted'), is('absent', 'not rebooted', neverBegan), FIVE_MINUTES],
  ['calls a shutdown lost so too', powered('off'), is('absent', 'not shut down', neverBegan), FIVE_MINUTES],
  ['does not a moment before', powered('rebooted'), is('absent'), waited(299_999)],
  ['does not where the node has begun to go down', powered('rebooted'), is('absent'), FIVE_MINUTES, scheduler('stopped')],
  ['does not where the node itself says that it has booted', powered('rebooted'), is('absent'), FIVE_MINUTES, itselfSays(10)],
  ['does not where it names no uptime', powered('rebooted'), is('absent'), FIVE_MINUTES, itselfSays(undefined)],
  ['does not where it is silent', powered('rebooted'), is('absent'), FIVE_MINUTES, apiFails('/nodes/ovh1/services')],
  ['is done in a maintenance, which outlasts the reboot', powered('rebooted'), is('done'), upFor(10), inMaintenance],
  ['does not call a node that is off ready', powered('ready'), is('absent', 'unreachable'), off('ovh1')],
  ['does not take a node that is not listed for a rebooted one', powered('rebooted', { node: 'ovh9' }), is('absent')],
  ['is done once its guests run', powered('rebooted', { starts: [103] }), is('done'), upFor(10)],
  ['waits for them until it is up for three minutes', powered('rebooted', { starts: [103, 110] }), is('absent', 'starts 110'), FIVE_MINUTES, upFor(179)],
  ['then names those that are off', powered('rebooted', { starts: [103, 110] }), is('done', '', { result: { notStarted: [110] } }), FIVE_MINUTES, upFor(180)],
  ['counts no guest that the plan named', withGuest, is('done'), upFor(10), shutDown(103)],
  ['counts the others that went down with it', withGuest, is('done', '', { result: { also: 2 } }), upFor(10), shutDown(110), shutDown(201, 'qmshutdown'), shutDown(111, 'vzstart')],
  ['counts none that was shut down to be moved', withGuest, is('done'), upFor(10), shutDown(110), shutDown(110, 'vzmigrate')],
  ['is ready outside a maintenance, however long it is up', powered('ready'), is('done'), FIVE_MINUTES],
  ['is not in one', powered('ready'), is('absent', 'maintenance'), inMaintenance],
  ['is ready once a guest is home', powered('ready', { arrive: [103] }), is('done', '', { result: { stayed: [] } }), waited(0)],
  ['waits a minute for HA to begin', comesHome, is('absent', 'not begun to move 117'), waited(59_999)],
  ['then names the guest that stayed', comesHome, is('done', '', { result: { stayed: [117] } }), waited(60_000)],
  ['waits longer for one that is on its way', comesHome, is('absent', 'still being moved'), underHa(117, { crmState: 'relocate' })],
])('the probe node-power %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, scheduler('running'), itselfSays(864_000), ...given),
);

test('the probe node-power keeps both what is off and what else went down', () =>
  expectProbeAnswer(
    powered('rebooted', { starts: [110], goes: [103] }),
    is('done', '', { result: { also: 1, notStarted: [110] } }),
    scheduler('running'),
    itselfSays(864_000),
    FIVE_MINUTES,
    upFor(180),
    shutDown(110),
  ));
