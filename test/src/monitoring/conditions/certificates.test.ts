import { expect, test } from 'vitest';
import { DetectorDriver } from '../detector-driver.ts';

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
