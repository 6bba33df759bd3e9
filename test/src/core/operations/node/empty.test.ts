import { test } from 'vitest';
import { ceph, guest, node, off, unanswered, underHa, world } from '../../../../support/commands/scenario.ts';
import { expectProbeAnswer, FAILED, gaveUp, is, OK, type Row, RUNS, reads, task } from '../probe-answers.ts';

const spare = { kind: 'node-empty', node: 'ovh1', spare: true } as const;
const byHa = { ...spare, spare: false };
const awaits = { ...spare, arrive: [117] };
const left = guest(103, { node: 'ovh2' });
const inMaintenance = node('ovh1', { hastate: 'maintenance' });
const attempt = (exit: string | undefined, secondsAgo: number) =>
  task('vzmigrate', exit, { secondsAgo, who: 'root@pam' });
const down117 = guest(117, { status: 'stopped' });
const needsAll = world({ membership: { needed: 4 } });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with only stopped guests left', spare, is('done'), left],
  ['is absent while one runs', spare, is('absent', /^103 robotoff still on ovh1$/)],
  ['lets one run that the plan excepts', { ...spare, except: [103] }, is('done')],
  ['does not while that one is locked', { ...spare, except: [103] }, is('absent', 'backup'), guest(103, { lock: 'backup' })],
  ['believes the node more than the list of the cluster', spare, is('done'), reads({ guestsOf: async () => [] })],
  ['goes by the list where the node is silent', spare, is('absent', /^103 robotoff still/), unanswered('guestsOf')],
  ['says why a move failed, while HA tries again', spare, is('absent', `could not be moved: ${FAILED}`), attempt(FAILED, 20), attempt(RUNS, 10)],
  ['gives up after three failed moves', spare, is('absent', FAILED, gaveUp), ...[30, 20, 10].map((ago) => attempt(FAILED, ago))],
  ['does not after two', spare, is('absent'), attempt(FAILED, 20), attempt(FAILED, 10)],
  ['does not while a backup holds the guest', spare, is('absent'), ...[30, 20, 10].map((ago) => attempt('CT is locked (backup)', ago))],
  ['does not once a later move has worked', spare, is('absent', /ovh1$/), attempt(FAILED, 20), attempt(OK, 10)],
  ['is absent while any guest moves', spare, is('absent', '117 wiki is being moved'), left, guest(117, { lock: 'migrate' })],
  ['is absent while one runs that the plan does not except', { ...spare, except: [110] }, is('absent', '103')],
  ['is absent while another node is off', spare, is('absent', 'ovh4 is unreachable'), left, off('ovh4')],
  ['is absent where the quorum needs it', spare, is('absent', 'no quorum'), left, needsAll],
  ['is done where that was approved', { ...spare, losesQuorum: true }, is('done'), left, needsAll],
  ['still minds Ceph then', { ...spare, losesQuorum: true }, is('absent', 'Ceph'), left, ceph({ whole: false })],
  ['is done once a guest of HA runs elsewhere', awaits, is('done'), left, underHa(117)],
  ['is absent until it does', awaits, is('absent', '117 wiki does not run on ovh2'), left, underHa(117), down117],
  ['does not take an unread guest for a running one', awaits, is('absent', 'does not run'), left, underHa(117), unanswered('guestDetail')],
  ['is absent while it is on its way', awaits, is('absent', 'still being moved'), left, underHa(117, { crmState: 'migrate' })],
  ['does not wait for one that HA is to keep off', awaits, is('done'), left, underHa(117, { requested: 'stopped' }), down117],
  ['does not wait for one that the plan does not name', spare, is('done'), left, underHa(117), down117],
  ['gives up with HA', awaits, is('absent', 'HA gave up', gaveUp), left, underHa(117, { crmState: 'error' }), down117],
  ['gives up with HA on one of two', { ...spare, arrive: [103, 117] }, is('absent', '', gaveUp), left, underHa(103, { crmState: 'migrate' }), underHa(117, { crmState: 'error' }), down117],
  ['waits in a maintenance for the guests of HA', byHa, is('absent', 'still on'), inMaintenance, underHa(103)],
  ['goes by the maintenance of this node', { ...byHa, node: 'ovh4' }, is('absent', 'has not begun'), inMaintenance],
  ['does not for other guests', byHa, is('done'), inMaintenance],
  ['does not for one that HA has given up', byHa, is('done'), inMaintenance, underHa(103, { crmState: 'error' })],
  ['is absent until HA has begun that maintenance', byHa, is('absent', 'has not begun'), node('ovh2', { hastate: 'maintenance' })],
])('the probe node-empty %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe node-empty then says why it did not start', () =>
  expectProbeAnswer(
    awaits,
    is('absent', `did not start: ${FAILED}`, gaveUp),
    left,
    underHa(117, { crmState: 'error' }),
    down117,
    task('vzstart', FAILED, { node: 'ovh2', vmid: 117 }),
  ));
