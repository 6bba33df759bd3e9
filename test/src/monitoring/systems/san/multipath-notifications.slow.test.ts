import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { T0, Timeline } from '../../timeline.ts';

/** The notifications are made from the templates of Proxmox VE 9.3. None was recorded. */

const DEGRADED = '- mpatha (3600a): degraded, 1/2 paths active; storage: san';
const RESTORED = '- mpatha (3600a): restored, 2/2 paths active; storage: san';

function night() {
  const watch = new DetectorDriver();
  let at = T0;
  const passes = (seconds: number) => {
    at += seconds;
    watch.sees('/cluster/status', new Timeline().status('ovh1'), at);
    watch.waits(at);
  };
  passes(0);
  return {
    passes,
    notifies(severity: string, message: string, fields: object = {}, title = 'Multipath paths lost on ovh2: 1 LUN') {
      const body = { severity, title, message, fields: { type: 'multipath', hostname: 'ovh2', ...fields } };
      watch.sees('/hooks/pve/off', JSON.stringify({ ...body, timestamp: at }), at);
      passes(1);
    },
    polls(minutes: number, ...kernels: string[]) {
      const paths = kernels.map((kernel, n) => ({ dev: `sd${n}`, kernel, check: 'ready' }));
      for (let minute = 0; minute < minutes; minute++) {
        watch.sees('ssh:ovh2/multipath', { maps: [{ name: 'mpatha', uuid: '3600a', queueing: 'on', paths }] }, at);
        passes(MINUTE);
      }
    },
    history: () =>
      watch.news
        .filter(({ kind, phase }) => /^(san-|system-mail)/.test(kind) && phase !== 'goes-on')
        .map(({ kind, incident, severity, phase, unseen }) =>
          [kind === 'system-mail' ? kind : incident, severity, phase, ...(unseen ? ['unseen'] : [])].join(' '),
        ),
  };
}
const OPENS = 'san/ovh2/paths warning opens';
const ENDS = 'san/ovh2/paths info ends';

test.each([
  ['its recovery', RESTORED, ENDS],
  ['a notice that the volume is gone, without proof', '- mpatha (3600a): no longer reported', `${ENDS} unseen`],
  ['a cleared alert, without proof', '- mpatha (3600a): alert cleared, 1/1 paths active', `${ENDS} unseen`],
])('without SSH, a notified fault is a SAN alert that ends with %s', (_, line, end) => {
  const san = night();
  san.notifies('warning', DEGRADED);
  san.passes(DAY);
  expect(san.history()).toEqual([OPENS]);
  san.notifies('info', line);
  san.passes(10 * MINUTE);
  expect(san.history()).toEqual([OPENS, end]);
});

test.each([0, 1, 7])('a fault that polling has seen for %i minutes before Proxmox notifies is one alert', (minutes) => {
  const san = night();
  san.polls(1, 'active', 'active');
  san.polls(minutes, 'active', 'failed');
  san.notifies('warning', DEGRADED);
  san.polls(8, 'active', 'failed');
  expect(san.history()).toEqual([OPENS]);
  san.notifies('info', RESTORED);
  san.polls(10, 'active', 'active');
  expect(san.history()).toEqual([OPENS, ENDS]);
});

test('the recovery of one volume leaves the alert open for another', () => {
  const san = night();
  san.notifies('error', '- mpatha (3600a): failed, 0/2 paths active\n- eui.01: failed');
  san.notifies('info', RESTORED);
  san.passes(10 * MINUTE);
  expect(san.history()).toEqual(['san/ovh2/cut-off critical opens']);
  san.notifies('info', '- eui.01: restored');
  san.passes(10 * MINUTE);
  expect(san.history().slice(1)).toEqual(['san/ovh2/cut-off info ends']);
});

test('polling does not end an alert about paths that Proxmox expects and the node does not list', () => {
  const san = night();
  san.notifies('warning', '- mpatha (3600a): degraded, 2/2 paths active (4 expected)');
  san.polls(10, 'active', 'active');
  expect(san.history()).toEqual([OPENS]);
});

test('a template that lists no volumes opens and ends the alert too', () => {
  const san = night();
  san.notifies('warning', 'See the node.');
  san.notifies('info', 'See the node.', {}, 'Multipath paths restored on ovh2: 1 LUN');
  san.passes(10 * MINUTE);
  expect(san.history()).toEqual([OPENS, ENDS]);
});

test('a fault whose recovery never arrives ends after a week, without proof', () => {
  const san = night();
  san.notifies('warning', DEGRADED);
  san.passes(7 * DAY);
  san.passes(10 * MINUTE);
  expect(san.history()).toEqual([OPENS, `${ENDS} unseen`]);
});

test.each([
  ['multipath on a node that is no member', 'warning', { hostname: 'other' }, 'Paths lost', 'warning opens'],
  ['an unknown type and severity', 'dire', { type: 'fans' }, 'Fans', 'warning opens'],
  ['an unknown type that fails as info', 'info', { type: 'fans' }, 'Fan failed', 'warning opens'],
  ['an unknown type that only informs', 'info', { type: 'fans' }, 'Fan replaced', 'info note'],
])('a notification of %s is passed on as it came', (_, severity, fields, title, history) => {
  const san = night();
  san.notifies(severity, 'text', fields, title);
  expect(san.history()).toEqual([`system-mail ${history}`]);
});
