import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { systemClock } from '../../../../src/core/clock.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openPublicCertificate } from '../init/public-certificates.ts';
import { openSite } from './examined-site.ts';

// A certificate is good for two years from the real time too.
useRealTime();

test('a fingerprint that the next renewal makes wrong is named while the bot still sees the node', async () => {
  const { site, examined } = await openSite();
  vi.spyOn(systemClock, 'now').mockReturnValue(Date.now() + 700 * 24 * 3_600_000);
  onTestFinished(() => void vi.restoreAllMocks());
  const { complaints } = await examined(site());
  expect(complaints.join('\n')).toMatch(
    /WARN {2}off: certificates: a pinned certificate expires on .* write ca: pve-root-ca\.pem/,
  );
});

test('the remedy for pinned public certificates outlasts their renewal, for nodes and a Backup Server', async () => {
  const { site, examined } = await openSite();
  const [simulator, server] = [await openSimulator({ ownAddresses: true }), await startBackupServer()];
  onTestFinished(() => server.close());
  const acme = openPublicCertificate(['*.example.org'], {});
  const url = await acme.serve(server.url);
  const urls = [await acme.serve(simulator.urls[0]!), await acme.serve(simulator.urls[1]!)];
  const examine = async (ofCluster: object, ofServer: object) => {
    const token = simulator.token('bascule@pve!operate');
    const off = { ...site().clusters.off, token, urls, fingerprints: undefined, ...ofCluster };
    const pbs = { main: { cluster: 'off', token: server.token, url, ...ofServer } };
    return (await examined({ ...site(), clusters: { off }, pbs })).complaints.join('\n');
  };
  const pinned = { fingerprints: [acme.fingerprint()] };
  const said = await examine(pinned, pinned);
  const advised = (about: string) =>
    parse(new RegExp(`${about}: certificates: .* write (.*) and remove fingerprints`).exec(said)![1]!);
  expect(advised('off')).toEqual({
    certificateNames: { '127.0.0.11': '*.example.org', '127.0.0.12': '*.example.org' },
  });
  acme.renew();
  expect(await examine(advised('off'), advised('PBS main'))).not.toMatch(/FAIL|certificate|DNS/);
});

test('a pinned certificate that is good for its name in urls needs no other setting, and the name no warning', async () => {
  const { simulator, site, examined } = await openSite();
  const acme = openPublicCertificate(['pve.example.org'], { 'pve.example.org': '127.0.0.1' });
  await acme.serve(simulator.urls[0]!);
  const config = site();
  Object.assign(config.clusters.off, { urls: [acme.urlOf('pve.example.org')], fingerprints: [acme.fingerprint()] });
  const said = (await examined(config)).complaints.join('\n');
  expect(said).toContain('remove fingerprints:');
  expect(said).not.toMatch(/certificateNames|DNS/);
});

test.each([
  ['another node has a certificate of the cluster', true],
  ['nobody has accepted it', false],
])('doctor advises no setting for a public certificate if %s', async (_, isPinned) => {
  const { simulator, site, examined } = await openSite();
  const acme = openPublicCertificate(['pve.example.org'], {});
  const config = site();
  const { off } = config.clusters;
  off.urls = [simulator.urls[1]!, await acme.serve(simulator.urls[0]!)];
  if (isPinned) off.fingerprints.push(acme.fingerprint());
  const said = (await examined(config)).complaints.join('\n');
  expect(said).not.toMatch(/write (certificateNames|ca):/);
  expect(/init after each renewal.*doctor again/.test(said)).toBe(isPinned);
});
