import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { type Case, NOW, PolledCluster } from '../alert-state.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';

/** How the alerts about certificates, corosync links, votes and the QDevice end. */

const members = (cluster: PolledCluster, ...names: string[]) =>
  cluster.sees('/cluster/status', [
    { type: 'cluster', name: 'off', quorate: 1, nodes: names.length },
    ...names.map((name) => ({ type: 'node', name, nodeid: Number(name.at(-1)), online: 1 })),
  ]);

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
    ['it has been expired for days', (c) => members(c, 'ovh1', 'ovh2').waits(8 * DAY), 'stays open'],
    ['only other files are listed', (c) => certificates(c, [authority]), 'no longer seen'],
    ['ovh1 has left the cluster', (c) => members(c, 'ovh2', 'ovh3').waits(10), 'no longer seen'],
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
    ['no mail comes for almost two days', (c) => members(c, 'ovh2').waits(2 * DAY - 1), 'stays open'],
    ['no mail comes for two days', (c) => c.waits(2 * DAY), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster().sees('/hooks/pve/off', JSON.stringify(mail));
    happens(cluster);
    expect(cluster.alertState('certificate/ovh1/acme')).toBe(alertState);
  });
});

describe('corosync link 1 is cut between ovh1 and ovh2', () => {
  /** ovh1 says for each of its links whether it reaches ovh2 over it. */
  const links = (cluster: PolledCluster, ...reaches: boolean[]) =>
    cluster.waits(30).sees(QUORUM_FACTS_ENDPOINT, {
      ovh1: { quorate: true, links: reaches.map((connected, link) => ({ link, peers: [{ nodeid: 2, connected }] })) },
    });

  test.each<Case>([
    ['it is connected', (c) => links(c, true, true), 'resolved'],
    ['it is connected, and link 0 is cut', (c) => links(c, false, true), 'resolved'],
    ['ovh2 is reached over no link', (c) => links(c, false, false), 'stays open'],
    ['no node answers', (c) => c.sees(QUORUM_FACTS_ENDPOINT, {}), 'stays open'],
    ['the link is taken out of the config', (c) => links(c, true), 'no longer seen'],
    ['ovh2 leaves the cluster', (c) => links(members(c, 'ovh1', 'ovh3'), true, false), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = links(links(members(new PolledCluster(), 'ovh1', 'ovh2', 'ovh3'), true, false), true, false);
    happens(cluster);
    expect(cluster.alertState('link/1')).toBe(alertState);
    if (alertState === 'resolved') expect(cluster.last('link/1').text).toMatch(/after (1 min|\d+ s)/);
  });
});

describe('ovh1 and ovh2 were given a second vote', () => {
  const votes = (cluster: PolledCluster, byNode: Record<string, number>) =>
    cluster.sees(
      '/cluster/config/nodes',
      Object.entries(byNode).map(([name, count]) => ({ name, node: name, quorum_votes: String(count) })),
    );
  const [usual, changed] = [
    { ovh1: 1, ovh2: 1, ovh3: 1 },
    { ovh1: 2, ovh2: 2, ovh3: 1 },
  ];

  test.each<Case>([
    ['both have one again', (c) => votes(c, usual), 'resolved'],
    ['one has one again', (c) => votes(c, { ...usual, ovh2: 2 }), 'stays open'],
    ['the list is empty', (c) => votes(c, {}), 'stays open'],
    ['it stays so for almost a day', (c) => votes(c.waits(DAY - 1), changed), 'stays open'],
    ['it stays so for a day', (c) => votes(c.waits(DAY), changed), 'no longer seen'],
    ['one has one again, and the other has left', (c) => votes(c, { ovh1: 1, ovh3: 1 }), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = votes(votes(new PolledCluster(), usual), changed);
    happens(cluster);
    expect(cluster.alertState('quorum/votes')).toBe(alertState);
  });

  test('the end lists the votes', () => {
    const end = votes(votes(votes(new PolledCluster(), usual), changed), usual).last('quorum/votes');
    expect([end.facts, end.text]).toEqual([{ votes: usual, expected: usual }, expect.stringMatching(/ovh1 1.*ovh3 1/)]);
  });
});

describe('the QDevice is not connected', () => {
  const status = (cluster: PolledCluster, State?: string) =>
    cluster.waits(60).sees('/cluster/config/qdevice', State ? { State, 'QNetd host': 'q:5403' } : {});
  const corosyncHas = (cluster: PolledCluster, ...ids: number[]) =>
    cluster.waits(1).sees(QUORUM_FACTS_ENDPOINT, { ovh1: { members: ids.map((nodeid) => ({ nodeid })) } });

  test.each<Case>([
    ['it connects', (c) => status(c, 'Connected'), 'resolved'],
    ['it is still not connected after a day', (c) => status(c.waits(DAY), 'Connect failed'), 'stays open'],
    ['the node knows of none', (c) => status(c), 'stays open'],
    ['the node knows of none, but corosync does', (c) => status(corosyncHas(c, 0, 1, 2)), 'stays open'],
    ['neither the node nor corosync knows of one', (c) => status(corosyncHas(c, 1, 2)), 'no longer seen'],
    ['the node knows of none after a day', (c) => status(c.waits(DAY)), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = status(status(status(new PolledCluster(), 'Connected'), 'Connect failed'), 'Connect failed');
    happens(cluster);
    expect(cluster.alertState('quorum/qdevice')).toBe(alertState);
  });
});
