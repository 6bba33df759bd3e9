import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { finalNews, newsAsJsonLine, readRecording, replay } from '../../../../../src/cli/replay.ts';
import type { DetectedNews, DetectorWorld } from '../../../../../src/core/alerts/news.ts';
import type { SystemName, SystemReport } from '../../../../../src/core/systems/systems.ts';
import { nodePart } from '../../../../../src/core/text/parts.ts';
import {
  blankDetectorMemory,
  DEFAULT_MONITORING_LIMITS,
  detectNews,
} from '../../../../../src/monitoring/detectors/index.ts';
import { detectorForSystem } from '../../../../../src/monitoring/systems/detector.ts';
import { hostsSystem } from '../../../../../src/monitoring/systems/hosts/index.ts';
import type { MonitoredSystem } from '../../../../../src/monitoring/systems/system.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';

/** Answers are made after pve-manager's API2/Cluster.pm, Services.pm and APT.pm, and after the program on the nodes. */

const T = 1_800_000_000;
const [UNITS, CLOCK, SERVICES, VERSIONS] = [
  'ssh:a/units',
  'ssh:a/clock',
  '/nodes/a/services',
  '/nodes/a/apt/versions',
] as const;
const system: MonitoredSystem = hostsSystem;
const detector = detectorForSystem(system);
const nodeRow = (uptime: number) => ({ type: 'node', node: 'a', status: 'online', uptime });
const nasAway = { type: 'storage', node: 'a', storage: 'nas', status: 'unknown' };
const guest = (vmid: number, more = {}) => ({ type: 'lxc', node: 'a', vmid, status: 'stopped', ...more });
const installed = (Package: string, OldVersion = '1', more = {}) => ({
  Package,
  OldVersion,
  Version: OldVersion,
  CurrentState: 'Installed',
  ...more,
});

/** Answers what the detector asks, each minute. A number is the status of a failure. */
class Cluster {
  at = T;
  bootedAt = T - 86_400;
  status = 'online';
  rows: object[] = [];
  others: SystemReport[] = [];
  withAgent = ['a'];
  nodes: DetectorWorld['nodes'] = { a: { online: true }, b: { online: true } };
  guests: DetectorWorld['guests'] = {};
  memory = structuredClone(detector.initialMemory);
  answers: Record<string, unknown> = {
    [UNITS]: { failed: [] },
    [CLOCK]: { state: 'synchronised', offset: 0 },
    [SERVICES]: [{ name: 'cron', state: 'dead' }],
  };

  get world(): DetectorWorld {
    const { nodes, withAgent, others } = this;
    const { report } = this.memory;
    const systems = report ? [...others, report] : others;
    return {
      ...blankDetectorMemory('off').world,
      cluster: 'off',
      trouble: {},
      power: { ran: {}, stops: {} },
      locks: {},
      posted: [],
      storageAlert: () => ({ isFull: false, isOffline: false }),
      backupActivity: () => ({}),
      nodes,
      guests: this.guests,
      systems,
      limits: { ...DEFAULT_MONITORING_LIMITS, withAgent },
    };
  }

  get report(): SystemReport {
    return asRead(this.memory.report!);
  }

  lives(minutes: number): string[] {
    const news: DetectedNews[] = [];
    for (let n = 0; n < minutes; n += 1) {
      this.at += 60;
      this.#sees('/cluster/resources', [{ ...nodeRow(this.at - this.bootedAt), status: this.status }, ...this.rows]);
      for (const { endpoint } of system.queries(this.memory.own, this)) this.#sees(endpoint, this.answers[endpoint]);
      news.push(...detector.passTime(this.memory, this.at, this.world));
      // As if the bot had been started again.
      this.memory = JSON.parse(JSON.stringify(this.memory));
    }
    return news.map(({ text, unseen }) => (unseen ? `unseen: ${text}` : text));
  }

  /** `state` is the kind of the node's own alert when it is back. */
  reboots(state = 'node-reboot'): this {
    this.lives(5);
    this.bootedAt = this.at;
    const { nodes } = this;
    this.nodes = { ...nodes, a: { online: true, state } };
    this.#sees('/cluster/resources', [{ type: 'node', node: 'a', status: 'offline' }]);
    this.nodes = nodes;
    return this;
  }

  has(name: SystemName, title: string, unknown: string[] = []): void {
    const trouble = {
      key: name,
      severity: 'warning' as const,
      title,
      means: [],
      next: { id: 'look', says: `fix the ${name}.`, needs: [] },
      nodes: name === 'network' ? undefined : ['a'],
      since: this.at,
    };
    this.others.push({
      system: name,
      title: name,
      state: '',
      seenAt: this.at,
      troubles: title ? [trouble] : [],
      unknown: unknown.map((line) => [nodePart(line.split(/\W/), line)]),
    });
  }

  #sees(endpoint: string, data: unknown): void {
    const said = typeof data === 'number' ? { status: data, error: `status ${data}` } : { status: 200, data };
    if (data !== undefined)
      detector.readAnswer(this.memory, { cluster: 'off', at: this.at, via: 'a', endpoint, ...said }, this.world);
  }
}
const one = (words: string | RegExp) => [expect.stringMatching(words)];

describe('after a reboot', () => {
  test('nothing is said for five minutes, then once that all is back', () => {
    const cluster = new Cluster().reboots();
    expect(cluster.lives(5)).toEqual([]);
    expect(cluster.lives(1)).toEqual(one(/^All back after the reboot of a\n/));
    expect(cluster.lives(20)).toEqual([]);
  });

  test('one message lists what is missing in the order in which it matters, and ends with the last of it', () => {
    const cluster = new Cluster().reboots();
    cluster.has('ceph', 'osd.1 DOWN');
    cluster.has('network', 'Link 1 DOWN');
    cluster.rows = [
      nasAway,
      guest(101),
      guest(102),
      guest(103, { hastate: 'error' }),
      guest(104, { hastate: 'stopped' }),
      guest(105, { template: 1 }),
    ];
    cluster.answers['/nodes/a/lxc/101/config'] = { onboot: 1 };
    cluster.answers['/nodes/a/lxc/102/config'] = {};
    cluster.answers[UNITS] = { failed: ['cron.service'] };
    expect(cluster.lives(20).flatMap((text) => text.split('\n'))).toEqual([
      'NOT back after the reboot of a: network, storage, Ceph, 2 guests, 1 service',
      '1. Link 1 DOWN',
      '2. Storage nas is NOT AVAILABLE',
      '3. osd.1 DOWN',
      '4. Guests that should run are DOWN',
      '5. Service FAILED: cron on a',
      'Not started: 101, 103',
      'Next: fix the network.',
    ]);
    const rows = [{ ...nasAway, status: 'available' }, ...[101, 103].map((vmid) => guest(vmid, { status: 'running' }))];
    Object.assign(cluster, { rows, others: [] });
    expect(cluster.lives(1)).toEqual(one('of a: 1 service'));
    cluster.answers[UNITS] = { failed: [] };
    expect(cluster.lives(9)).toEqual(['What was missing after the reboot of a is back']);
  });

  test('a node whose pvestatd hangs is neither all back nor without its storages', () => {
    const cluster = new Cluster().reboots();
    cluster.lives(2);
    Object.assign(cluster, { status: 'unknown', rows: [nasAway] });
    expect(cluster.lives(20)).toEqual([]);
    Object.assign(cluster, { status: 'online', rows: [] });
    expect(cluster.lives(9)).toEqual(one('^All back'));
  });

  test.each([
    ['node-lost', 'outage'],
    ['', 'restart'],
  ])('a node that did not say goodbye (%s) had no reboot', (state, word) => {
    expect(new Cluster().reboots(state).lives(9)).toEqual(one(`^All back after the ${word} of a\n`));
  });

  test('not all is back while a guest is off that ran until its node failed, even without “Start at boot”', () => {
    const cluster = new Cluster();
    cluster.guests = { 101: { vmid: 101, type: 'lxc', node: 'a', status: 'unknown', lastStatus: 'running', tags: [] } };
    cluster.reboots('node-lost').rows = [guest(101), guest(102)];
    for (const vmid of [101, 102]) cluster.answers[`/nodes/a/lxc/${vmid}/config`] = {};
    expect(cluster.lives(9)).toEqual(one(/^a is up after its outage, with 1 guest still DOWN\n.*at boot: 101\n/));
  });

  test.each([nasAway, guest(103, { hastate: 'error' })])('%o is not back when it is removed', (row) => {
    const cluster = new Cluster().reboots();
    cluster.rows = [row];
    expect(cluster.lives(9)).toEqual(one('^NOT back'));
    cluster.rows = [];
    expect(cluster.lives(1)).toEqual(one('^unseen: what was missing on a: some of it was removed'));
  });

  test.each<[string, (cluster: Cluster) => unknown]>([
    ['Services: status 504', ({ answers }) => Object.assign(answers, { [UNITS]: 504 })],
    ['Clock: no answer since', ({ answers }) => delete answers[CLOCK]],
    ['whether 1 stopped guest should run', ({ rows }) => rows.push(guest(101))],
    ['Paths of a: it hangs', (cluster) => cluster.has('san', '', ['Paths of a: it hangs'])],
  ])('unknown is not back: %s', (what, happens) => {
    const cluster = new Cluster().reboots();
    happens(cluster);
    expect(cluster.lives(12)).toEqual(one(`^a is up after its reboot, but NOT all could be checked\nUnknown: ${what}`));
  });

  test('a Ceph that is not well since is missing, also where it names no node', () => {
    const cluster = new Cluster().reboots();
    cluster.has('ceph', 'Ceph is SLOW');
    Object.assign(cluster.others[0]!.troubles[0]!, { nodes: [] });
    expect(cluster.lives(9)).toEqual(one('^NOT back after the reboot of a: Ceph'));
  });

  test('its disks of Ceph are missing, however long Ceph has had a warning', () => {
    const cluster = new Cluster();
    cluster.has('ceph', 'osd.1 DOWN');
    expect(cluster.reboots().lives(9)).toEqual(one('^NOT back after the reboot of a: Ceph'));
  });

  test('a service that had failed long before gets no second alert', () => {
    const cluster = new Cluster();
    cluster.answers[UNITS] = { failed: ['openipmi.service'] };
    expect(cluster.lives(9)).toHaveLength(1);
    expect(cluster.reboots().lives(9)).toEqual(one(/^All back.*As before the reboot: Service FAILED: openipmi/s));
  });

  test('maintenance mode goes on, and the message says how it ends', () => {
    const cluster = new Cluster().reboots();
    cluster.nodes = { a: { online: true, state: 'node-maintenance' } };
    expect(cluster.lives(9)).toEqual(one(/still in maintenance mode.*node return node:a/s));
  });

  test('a storage that was off before, and a guest that ran and was stopped, are not missing', () => {
    const cluster = new Cluster();
    cluster.rows = [nasAway, guest(101, { status: 'running' })];
    cluster.answers['/nodes/a/lxc/101/config'] = { onboot: 1 };
    cluster.reboots().lives(3);
    cluster.rows = [nasAway, guest(101)];
    expect(cluster.lives(5)).toEqual(one(/^All back.*As before the reboot: Storage nas/s));
  });

  test('an uptime that is only a little older than the last is no reboot', () => {
    const cluster = new Cluster();
    cluster.bootedAt = T - 1000;
    cluster.lives(1);
    cluster.bootedAt += 70;
    expect(cluster.lives(10)).toEqual([]);
  });

  test('a replay has its row', () => {
    const timeline = [9000, 30, 150, 270, 390].flatMap((uptime, n) =>
      Object.entries({
        '/cluster/status': [
          { type: 'cluster', quorate: 1 },
          { type: 'node', name: 'a', online: 1 },
        ],
        [UNITS]: { failed: n > 0 ? ['pvescheduler.service'] : [] },
        '/cluster/resources': [nodeRow(uptime)],
      }).map(([endpoint, data]) => ({ t: n * 120, via: 'a', endpoint, status: 200, body: { data } })),
    );
    const news = finalNews(replay(readRecording(JSON.stringify({ meta: { t0: T }, timeline }), 'reboot')));
    const rows = news.filter(({ kind }) => kind.startsWith('host-')).map((row) => JSON.parse(newsAsJsonLine(row)));
    expect(rows).toMatchObject([{ kind: 'host-trouble', incident: 'nodes/a/reboot', missing: ['1 service'] }]);
  });
});

describe('services and clocks', () => {
  test('a failed one is posted after five minutes, whatever its name, and no bad answer ends that', () => {
    const cluster = new Cluster();
    cluster.answers[UNITS] = { failed: ["l'été 2.service", 'pve-container@101.service'] };
    expect(cluster.lives(5)).toEqual([]);
    expect(cluster.lives(1)).toEqual([expect.stringContaining("systemctl status -- 'l'\\''été 2.service'")]);
    for (const bad of [504, 500, 0, null, {}, { failed: [1] }]) {
      cluster.answers[UNITS] = bad;
      expect(cluster.lives(2)).toEqual([]);
      expect(cluster.report.unknown).toContainEqual(expect.stringMatching(/^Services of a: /));
    }
    cluster.nodes = { b: { online: true } };
    expect(cluster.lives(1)).toEqual(['unseen: a is no longer a member of the cluster']);
  });

  test('a daemon of Ceph is left to the alert of Ceph', () => {
    const cluster = new Cluster();
    cluster.answers[UNITS] = { failed: ['ceph-osd@1.service'] };
    cluster.has('ceph', 'osd.1 DOWN');
    expect(cluster.lives(9)).toEqual([]);
    expect(cluster.report.troubles).toHaveLength(1);
  });

  test.each([
    ['wg-quick@wg0.service', 'vpn', 'vpn/a/wg0', 0],
    ['srv-nas.mount', 'storage', 'storage/share/srv/nas', 0],
    ['srv-nas.mount', 'storage', 'storage/zfs/a/tank', 1],
  ] as const)('%s beside the %s alert %s is posted %i times', (unit, name, key, times) => {
    const cluster = new Cluster();
    cluster.answers[UNITS] = { failed: [unit] };
    cluster.has(name, 'DOWN');
    Object.assign(cluster.others[0]!.troubles[0]!, { key });
    expect(cluster.lives(9)).toHaveLength(times);
  });

  test('a tunnel that has been down for a day hides no service that fails now', () => {
    const cluster = new Cluster();
    cluster.has('vpn', 'DOWN');
    cluster.at += 86_400;
    cluster.answers[UNITS] = { failed: ['wg-quick@wg1.service'] };
    expect(cluster.lives(9)).toEqual(one('^Service FAILED: wg-quick@wg1'));
  });

  test.each([
    ['running', '^pvescheduler on a is no longer failed'],
    ['dead', '^unseen: pvescheduler on a: the API does not list it as running'],
  ])('a failed one that the API then lists as %s ends so', (state, words) => {
    const cluster = new Cluster();
    cluster.withAgent = [];
    cluster.answers[SERVICES] = [{ name: 'pvescheduler', state: 'failed' }];
    cluster.lives(9);
    cluster.answers[SERVICES] = [{ name: 'pvescheduler', state }];
    expect(cluster.lives(1)).toEqual(one(words));
  });

  test('the mount of a storage that is not available is left to the alert of that', () => {
    const cluster = new Cluster();
    cluster.rows = [{ ...nasAway, storage: 'usb-1' }];
    cluster.answers[UNITS] = { failed: ['mnt-pve-usb\\x2d1.mount', 'srv.mount'] };
    expect(cluster.lives(9)).toEqual(one('FAILED: srv.mount'));
  });

  test('where a node refuses or has no SSH the API is asked, and the report says what is unknown', () => {
    const cluster = new Cluster();
    cluster.answers = { [UNITS]: 403, [CLOCK]: 403, [SERVICES]: [{ name: 'pvescheduler', state: 'failed' }] };
    expect(cluster.lives(9)).toEqual(one('pvescheduler on a\nNo backup job'));
    expect(cluster.report.unknown).toEqual([
      'Clock, network and most services of b: no SSH access',
      'Clock and services of a: status 403',
    ]);
  });

  test.each([
    [{ state: 'synchronised', offset: -0.08 }, 'WRONG on a\nThe clock is 80 ms off'],
    [{ state: 'unsynchronised' }, 'NOT synchronised'],
    [{ state: 'stopped' }, 'Chrony does not answer'],
  ])('a clock %o is posted after ten minutes, and is not called right when chrony is removed', (clock, words) => {
    const cluster = new Cluster();
    cluster.answers[CLOCK] = clock;
    expect(cluster.lives(10)).toEqual([]);
    expect(cluster.lives(5)).toEqual(one(words));
    cluster.answers[CLOCK] = 404;
    expect(cluster.lives(1)).toEqual(['unseen: The clock of a is no longer checked']);
  });

  test('the API is not asked about a calm node each minute', () => {
    const cluster = new Cluster();
    cluster.withAgent = [];
    cluster.lives(2);
    expect(Math.min(...system.queries(cluster.memory.own, cluster).map(({ every }) => every))).toBe(900);
  });
});

describe('versions', () => {
  const adviceOf = (cluster: Cluster) => {
    expect(cluster.lives(1)).toEqual([]);
    return cluster.report.advice!.map(({ key }) => key);
  };

  test('a newer kernel waits; not a meta package, a removed kernel, or one beside a pinned kernel', () => {
    const cluster = new Cluster();
    const rows = [
      installed('proxmox-ve', '8.4.0', { RunningKernel: '6.8.12-9-pve' }),
      installed('proxmox-kernel-6.8.12-9-pve-signed'),
      installed('proxmox-kernel-6.14'),
      installed('proxmox-kernel-6.11.0-1-pve-signed', '1', { CurrentState: 'ConfigFiles' }),
    ];
    cluster.answers[VERSIONS] = rows;
    expect(adviceOf(cluster)).toEqual([]);
    rows.push(installed('proxmox-kernel-6.8.12-15-pve-signed'));
    expect(adviceOf(cluster)).toEqual(['nodes/kernel']);
    cluster.answers['ssh:a/kernelpin'] = { pinned: '6.8.12-9-pve' };
    expect(adviceOf(cluster)).toEqual([]);
  });

  test('unequal ones are advice after a week, and the oldest names the check for the upgrade', () => {
    const cluster = new Cluster();
    cluster.answers[VERSIONS] = [installed('pve-manager', '8.4.1', { Version: '8.4.21' })];
    cluster.answers['/nodes/b/apt/versions'] = [installed('pve-manager', '9.2.11')];
    expect(adviceOf(cluster)).toEqual(['nodes/updates']);
    cluster.at += 7 * 86_400;
    expect(adviceOf(cluster)).toEqual(['nodes/updates', 'nodes/versions']);
    expect(cluster.report.commands).toEqual(['pve8to9 --full']);
  });

  test('they do not shorten the whole list of updates, where the token may read that', () => {
    const memory = blankDetectorMemory('off');
    const sees = (endpoint: string, data: unknown) =>
      detectNews(memory, { cluster: 'off', at: T, via: 'a', status: 200, endpoint, data }).news;
    expect(sees('/nodes/a/apt/update', [{ Package: 'curl' }])).toHaveLength(1);
    expect(sees(VERSIONS, [installed('pve-manager')])).toEqual([]);
  });
});

const recordings = new URL('../../../../fixtures/recordings/pve/', import.meta.url);

test('real answers are read, and services that are masked or missing are no fault', () => {
  const real = (file: string) => JSON.parse(readFileSync(new URL(file, recordings), 'utf8')).response.body.data;
  const cluster = new Cluster();
  cluster.withAgent = [];
  cluster.answers = {
    [SERVICES]: real('8.4/node_services.json'),
    [VERSIONS]: real('daily/9.2/apt_versions.json'),
  };
  expect(cluster.lives(9)).toEqual([]);
  expect(cluster.report.table?.rows[0]).toEqual(['a', 'OK', 'unknown']);
  expect(cluster.report.unknown).toEqual([]);
  expect(cluster.report.lines).toContainEqual(expect.stringContaining('That takes SSH access'));
});
