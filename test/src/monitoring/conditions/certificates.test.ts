import { expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

const NOW = 1_795_000_000;
const DAY = 86_400;
const OWN = { filename: 'pve-ssl.pem', notafter: NOW + 400 * DAY };
const custom = (days: number) => ({ filename: 'pveproxy-ssl.pem', notafter: NOW + days * DAY, fingerprint: 'AA' });
const of = (node: string) => `/nodes/${node}/certificates/info`;

test('a certificate that its node no longer lists is no longer seen; one whose row cannot be read stays open', () => {
  const watch = new DetectorDriver();
  watch.sees(of('ovh1'), [OWN, custom(5)], NOW);
  expect(watch.sees(of('ovh1'), [], NOW + 60)).toEqual([]);
  expect(watch.sees(of('ovh1'), [OWN, { filename: 'pveproxy-ssl.pem' }], NOW + 120)).toEqual([]);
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
