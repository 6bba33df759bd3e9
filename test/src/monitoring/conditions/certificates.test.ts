import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { type Case, hasMembers, PolledCluster } from '../alert-state.ts';
import { DetectorDriver, gistOf, PlainDetectorDriver } from '../detector-driver.ts';
import { body, newsOfPbsHook } from '../detectors/webhook-bodies.ts';
import { NOW } from '../sample-resources.ts';
import { deliver, forwardedMail } from '../systems/sample-mails.ts';

const OWN = { filename: 'pve-ssl.pem', notafter: NOW + 400 * DAY };
const custom = (days: number) => ({ filename: 'pveproxy-ssl.pem', notafter: NOW + days * DAY, fingerprint: 'AA' });
const of = (node: string) => `/nodes/${node}/certificates/info`;

test('a certificate that its node no longer lists is no longer seen; one whose row cannot be read stays open', () => {
  const watch = new DetectorDriver();
  watch.sees(of('ovh1'), [OWN, custom(5)], NOW);
  expect(watch.sees(of('ovh1'), [], NOW + 60)).toEqual([]);
  expect(watch.sees(of('ovh1'), [OWN, { filename: 'pveproxy-ssl.pem' }], NOW + 120)).toEqual([]);
  for (const days of [-1e9, 1e9]) expect(watch.sees(of('ovh1'), [OWN, custom(days)], NOW + 150)).toEqual([]);
  expect(watch.sees(of('ovh1'), [OWN], NOW + 180)).toMatchObject([{ phase: 'ends', unseen: true }]);
});

test('one certificate on two nodes has one cause, and ends unseen on a node that has left the cluster', () => {
  const watch = new DetectorDriver();
  const [one, other] = ['ovh1', 'ovh2'].flatMap((node) => watch.sees(of(node), [custom(5)], NOW));
  expect([one?.cause, other?.cause]).toEqual(Array(2).fill('certificate/pveproxy-ssl.pem/AA'));
  watch.sees('/cluster/status', [{ type: 'node', name: 'ovh1', nodeid: 1, online: 1 }], NOW);
  expect(watch.waits(NOW + 10)).toMatchObject([{ incident: 'certificate/ovh2/pveproxy-ssl.pem', unseen: true }]);
});

test('a renewal that failed is resolved by a new certificate, and not by two days without a mail', () => {
  const failed = () => {
    const watch = new DetectorDriver();
    const fields = { type: 'acme', hostname: 'ovh1' };
    const mail = { title: 'Could not renew certificate', message: 'error', severity: 'info', timestamp: NOW, fields };
    expect(watch.sees('/hooks/pve/off', JSON.stringify(mail), NOW)).toMatchObject([{ phase: 'opens' }]);
    expect(watch.sees(of('ovh1'), [custom(29)], NOW + 60)).toEqual([]);
    return watch;
  };
  const [renewed] = failed().sees(of('ovh1'), [custom(90)], NOW + DAY);
  expect([renewed?.phase, renewed?.unseen]).toEqual(['ends', undefined]);
  expect(
    failed()
      .waits(NOW + 2 * DAY)
      .filter(({ kind }) => kind === 'certificate-ok'),
  ).toMatchObject([{ unseen: true }]);
});

test('a certificate is told two weeks before its end, again when it is near, and when it was renewed', () => {
  const watch = new DetectorDriver();
  const ends = NOW + 30 * 86_400;
  const on = (day: number, notafter = ends) =>
    gistOf(
      watch.sees('/nodes/ovh1/certificates/info', [{ filename: 'pveproxy-ssl.pem', notafter }], NOW + day * 86_400),
    ).join();
  expect([1, 17, 18, 27, 28, 31].map((day) => on(day))).toEqual([
    '',
    'certificate-expiring warning opens',
    '',
    'certificate-expiring error goes-on',
    '',
    'certificate-expiring critical goes-on',
  ]);
  expect(on(31, NOW + 700 * 86_400)).toBe('certificate-ok info ends');
});

test('the certificate that Proxmox renews by itself two weeks before its end is told when it has not done so', () => {
  const told = (...ends: readonly (readonly [day: number, end: number])[]) => {
    const watch = new DetectorDriver();
    return ends.flatMap(([day, end]) => {
      const certificate = { filename: 'pve-ssl.pem', notafter: NOW + end * 86_400 };
      return gistOf(watch.sees('/nodes/ovh1/certificates/info', [certificate], NOW + day * 86_400));
    });
  };
  expect(told([17, 30], [17.5, 747])).toEqual([]);
  expect(told([17, 30], [18, 30], [19, 30])).toEqual(['certificate-expiring warning opens']);
});

test('a webhook about a certificate that could not be renewed is a warning, though it says info', () => {
  expect(gistOf(newsOfPbsHook(body({ type: 'acme', hostname: 'pbs' }, 'Could not renew certificate')))).toEqual([
    'certificate-expiring warning opens',
  ]);
});

test('a forwarded mail of a failed renewal is an alarm until none has failed for two days', () => {
  const watch = new DetectorDriver();
  const text = (day: number) =>
    forwardedMail('Could not renew certificate', `day ${day}\nvalidating challenge failed`, 'ovh2', 'acme');
  expect(gistOf(deliver(watch, text(0)))).toEqual(['certificate-expiring warning opens']);
  expect(watch.news[0]!.text).toContain('Certificate renewal FAILED on ovh2\nvalidating challenge failed');
  expect(gistOf(deliver(watch, text(1), NOW + 86_400))).toEqual(['certificate-expiring warning goes-on']);
  expect(watch.waits(NOW + 2 * 86_400)).toEqual([]);
  expect(gistOf(watch.waits(NOW + 3 * 86_400))).toEqual(['certificate-ok info ends']);
});

const FILE = 'pveproxy-ssl.pem';
const lasting = (days: number, filename = FILE) => ({ filename, notafter: NOW + days * DAY });
const certificates = (cluster: PolledCluster, rows: object[], node = 'ovh1') =>
  cluster.sees(`/nodes/${node}/certificates/info`, rows);

describe('a certificate of ovh1 expires in five days', () => {
  const authority = lasting(3000, 'pve-root-ca.pem');
  const mail = { title: 'Backup done', message: 'ok', fields: { type: 'system-mail' } };

  test.each<Case>([
    ['it is renewed', (c) => certificates(c, [authority, lasting(90)]), 'resolved'],
    ['another node has a new one', (c) => certificates(c, [lasting(90)], 'ovh2'), 'stays open'],
    ['the list is empty', (c) => certificates(c, []), 'stays open'],
    ['it is listed without a date', (c) => certificates(c, [authority, { filename: FILE }]), 'stays open'],
    ['a mail arrives', (c) => c.sees('/hooks/pve/off', JSON.stringify(mail)), 'stays open'],
    ['days pass, and no node is known', (c) => c.waits(3 * DAY), 'stays open'],
    ['it has been expired for days', (c) => hasMembers(c, 'ovh1', 'ovh2').waits(8 * DAY), 'stays open'],
    ['only other files are listed', (c) => certificates(c, [authority]), 'no longer seen'],
    ['ovh1 has left the cluster', (c) => hasMembers(c, 'ovh2', 'ovh3').waits(10), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = certificates(new PolledCluster(), [authority, lasting(5)]);
    happens(cluster);
    expect(cluster.alertState(`certificate/ovh1/${FILE}`)).toBe(alertState);
  });

  test.each([
    [90, /was renewed/],
    [5, /is valid until/],
  ])('a shorter limit ends the alert, and the certificate lasts %i days', (days, text) => {
    const cluster = certificates(new PolledCluster(new PlainDetectorDriver()), [lasting(5)]);
    cluster.watch.limits = { ...cluster.watch.limits, certificate: DAY };
    expect(certificates(cluster, [lasting(days)]).last(`certificate/ovh1/${FILE}`).text).toMatch(text);
  });
});

describe('the renewal of a certificate has failed', () => {
  const fields = { type: 'acme', hostname: 'ovh1' };
  const mail = { title: 'Could not renew certificate', message: 'error', timestamp: NOW, fields };

  // A renewal is due in the last 30 days, so only a certificate with more days is a new one.
  test.each<Case>([
    ['the certificate lasts 31 days', (c) => certificates(c, [lasting(31)]), 'resolved'],
    ['it lasts 30 days', (c) => certificates(c, [lasting(30)]), 'stays open'],
    ['another file lasts long', (c) => certificates(c, [lasting(700, 'pve-ssl.pem')]), 'stays open'],
    ['no mail comes for almost two days', (c) => hasMembers(c, 'ovh2').waits(2 * DAY - 1), 'stays open'],
    ['no mail comes for two days', (c) => c.waits(2 * DAY), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster().sees('/hooks/pve/off', JSON.stringify(mail));
    happens(cluster);
    expect(cluster.alertState('certificate/ovh1/acme')).toBe(alertState);
  });
});
