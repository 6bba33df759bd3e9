import { expect, onTestFinished, test, vi } from 'vitest';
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
  const hosts = { 'a.example.org': '127.0.0.11', 'b.example.org': '127.0.0.12', 'pbs.example.org': '127.0.0.1' };
  const acme = openPublicCertificate(Object.keys(hosts), hosts);
  const examine = async (urls?: string[], url?: string, fingerprints?: string[]) => {
    const off = { ...site().clusters.off, token: simulator.token('bascule@pve!operate'), urls, fingerprints };
    const pbs = { main: { cluster: 'off', token: server.token, url, fingerprints } };
    return (await examined({ ...site(), clusters: { off }, pbs })).complaints.join('\n');
  };
  const url = await acme.serve(server.url);
  const urls = [await acme.serve(simulator.urls[0]!), await acme.serve(simulator.urls[1]!)];
  const said = await examine(urls, url, [acme.fingerprint()]);
  const advised = /write urls: \[(.*)\] and remove fingerprints/.exec(said)?.[1]?.split(', ');
  expect(advised).toEqual(['a.example.org', 'b.example.org'].map(acme.urlOf));
  acme.renew();
  expect(await examine(advised, /write url: (\S+)/.exec(said)?.[1])).not.toMatch(/FAIL|certificate/);
});

test.each([
  ['its name does not resolve', { resolves: false, isPinned: true, isAlone: true }],
  ['another node has a certificate of the cluster', { resolves: true, isPinned: true, isAlone: false }],
  ['nobody has accepted it', { resolves: true, isPinned: false, isAlone: false }],
])('doctor advises no setting for a public certificate if %s', async (_, { resolves, isPinned, isAlone }) => {
  const { simulator, site, examined } = await openSite();
  const acme = openPublicCertificate(['pve.example.org'], resolves ? { 'pve.example.org': '127.0.0.1' } : {});
  const config = site();
  const { off } = config.clusters;
  off.urls = [...(isAlone ? [] : [simulator.urls[1]!]), await acme.serve(simulator.urls[0]!)];
  if (isPinned) off.fingerprints.push(acme.fingerprint());
  const said = (await examined(config)).complaints.join('\n');
  expect(said).not.toMatch(/write (urls|ca):/);
  expect(/init after each renewal.*pve\.example\.org.*doctor again/.test(said)).toBe(isPinned);
});
