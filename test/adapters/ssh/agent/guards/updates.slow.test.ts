import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  give,
  link,
  node,
  type Row,
  resultOf,
} from '../scenario.ts';

/** What apt 2.6.1 printed for `-s dist-upgrade`, in a root of its own with three made-up packages. */
const SIMULATED = `2 upgraded, 1 newly installed, 1 to remove and 0 not upgraded.
Remv legacy [1]
Inst libnew (1:1.0-1 localhost [amd64])
Inst app [1] (2 localhost [all])
Inst libold:i386 [1] (2 localhost [i386])
Conf libnew (1:1.0-1 localhost [amd64])
Conf app (2 localhost [all])
Conf libold:i386 (2 localhost [i386])
`;

/** What it handed to its hook for the same upgrade. Most of its settings are left out, and the paths are shorter. */
const PLAN = `VERSION 3
APT::Architecture=amd64
APT::Build-Essential::=build-essential
Binary=apt-get
quiet=1

legacy 1 amd64 none > - - none **REMOVE**
libnew - - none < 1:1.0-1 amd64 none /repo/./libnew_amd64.deb
app 1 amd64 none < 2 all none /repo/./app_all.deb
libold 1 i386 none < 2 i386 same /repo/./libold_i386.deb
libnew - - none < 1:1.0-1 amd64 none **CONFIGURE**
app 1 amd64 none < 2 all none **CONFIGURE**
libold 1 i386 none < 2 i386 same **CONFIGURE**
`;

/** As apt does, it runs dpkg only if its hook agrees, and gives the third version of the plan only on request. */
const APT_GET = `case " $* " in *' -s '*) exec cat $NODE/simulated ;; *' --print-uris '*) exit ;; esac
hook=true
for option; do case $option in DPkg::Pre-Install-Pkgs::=*) hook=\${option#*=} ;; esac; done
plan=$NODE/plan
case " $* " in *" DPkg::Tools::Options::\${hook%% *}::Version=3 "*) ;; *) plan=/dev/null ;; esac
sh -c "$hook" < $plan || { echo "E: Failure running script $hook"; exit 100; }
: > $NODE/dpkg-ran`;

const UPDATES = 'machine/var/lib/bascule-updates';
const REFRESHED = { at: 1, sources: hash('sha256', ''), repositories: [], missingSuites: [] };

eachTestHasNode({
  simulated: SIMULATED,
  plan: PLAN,
  'tools/apt-get': APT_GET,
  'tools/systemd-run': 'while [ "${1#--}" != "$1" ]; do shift; done; exec "$@"',
  'tools/dpkg-query': 'echo "ii  app"',
  'tools/systemctl': '',
  'tools/find': '',
  'tools/stat': 'echo 1000000 4096',
  [`${UPDATES}/refresh.json`]: JSON.stringify(REFRESHED),
  [`${UPDATES}/lists/Packages`]: '',
  'machine/proc/sys/kernel/osrelease': '6.8.12-1-pve\n',
  'machine/proc/sys/kernel/random/boot_id': 'boot-1\n',
  'machine/proc/uptime': '500.00 300.00\n',
});

const run = 'run-1';
const digest = hash('sha256', 'install app 1 2\ninstall libnew - 1:1.0-1\ninstall libold:i386 1 2\nremove legacy 1\n');
const INSTALL: Call = ['update.install', { run, digest }];
const CHANGED = 'the packages have changed since the approval';
const hasDpkgRun = () => existsSync(`${node.folder}/dpkg-ran`);

test('apt’s gate lets the approved upgrade through to dpkg, and no other may follow under the same id', async () => {
  await resultOf(...INSTALL);
  expect(await resultOf('update.status', { run })).toMatchObject({ state: 'done', touched: true });
  expect(hasDpkgRun()).toBe(true);
  await expectRefusal(['update.install', { run, digest: '0'.repeat(64) }], 'conflict: has begun another upgrade');
});

test.each([
  ['installs one more package', `${PLAN}extra - - none < 1 amd64 none /repo/./extra_amd64.deb\n`],
  ['removes one more package', `${PLAN}pve-manager 8.4.1 all none > - - none **REMOVE**\n`],
  ['takes a newer version', PLAN.replaceAll('< 2 all', '< 3 all')],
  ['leaves a package out', PLAN.replaceAll(/^app .*\n/gm, '')],
  ['removes what it was to upgrade', PLAN.replace('< 2 all none /repo/./app_all.deb', '> - - none **REMOVE**')],
  ['takes another architecture', PLAN.replaceAll('i386', 'amd64')],
  ['removes a second architecture', `${PLAN}legacy 1 i386 same > - - none **REMOVE**\n`],
])('apt’s gate keeps dpkg from running if the plan, after the digest was checked, %s', async (_, plan) => {
  await give({ plan });
  await resultOf(...INSTALL);
  expect(await resultOf('update.status', { run })).toMatchObject({ state: 'failed', why: CHANGED, touched: false });
  expect(hasDpkgRun()).toBe(false);
});

test.each(['', PLAN.replace('VERSION 3', 'VERSION 2'), 'VERSION 3\nAPT::Architecture=amd64\n\napp 2\n'])(
  'a plan that the gate cannot read is not taken for the empty one that was approved (case %#)',
  async (plan) => {
    await give({ plan, simulated: '' });
    await resultOf('update.install', { run, digest: hash('sha256', '') });
    const why = 'the plan of apt has a form that Bascule does not know';
    expect(await resultOf('update.status', { run })).toMatchObject({ state: 'failed', why, touched: false });
    expect(hasDpkgRun()).toBe(false);
  },
);

const offering = (...lines: string[]): Given => ({ simulated: `${lines.join('\n')}\n` });
const DOWN = { ...REFRESHED, repositories: [{ name: 'http://mirror stable', state: 'down', why: 'timed out' }] };

// biome-ignore format: this is a table
test.each<Row>([
  ['another version than the approved one is not installed', { simulated: SIMULATED.replace('app [1] (2', 'app [1] (3') }, INSTALL, `changed: ${CHANGED}`],
  ['no upgrade removes Proxmox', offering('Remv proxmox-ve [8.4.0]'), INSTALL, 'conflict: would remove proxmox-ve'],
  ['no upgrade leads to the next Proxmox', offering('Inst pve-manager [8.4.1] (9.0.3 Proxmox [all])'), INSTALL, 'conflict: another major version'],
  ['no upgrade leads to the next Debian', offering('Inst base-files [12.4] (13.8 Debian [amd64])'), INSTALL, 'conflict: another major version'],
  ['no upgrade leads to the next Ceph', offering('Inst ceph-osd [18.2.7] (19.2.1 Proxmox [amd64])'), INSTALL, 'conflict: take Ceph from 18.2.7 to 19.2.1'],
  ['a line of apt that cannot be read is not skipped', offering('Inst app'), INSTALL, 'conflict: a line that Bascule does not know'],
  ['lists that were fetched for other sources do not count', { 'machine/etc/apt/sources.list': 'deb http://mirror stable main\n' }, INSTALL, 'conflict: have not been refreshed'],
  ['nothing is installed while a repository is down', { [`${UPDATES}/refresh.json`]: JSON.stringify(DOWN) }, INSTALL, 'conflict: http://mirror stable is down'],
  ['nothing is installed while another update runs', { 'tools/systemctl': 'echo "bascule-update-run-0.service loaded active"' }, INSTALL, 'conflict: an earlier update still runs'],
  ['nothing is installed over a half-configured package', { 'tools/dpkg-query': 'echo "iF  app"' }, INSTALL, 'conflict: dpkg has not finished with app'],
  ['nothing is installed after dpkg was interrupted', { 'machine/var/lib/dpkg/updates/0001': '' }, INSTALL, 'conflict: dpkg was interrupted'],
  ['an upgrade needs 256 MiB on the root disk', { 'tools/stat': 'echo 255 1048576' }, INSTALL, 'conflict: / has 255 MiB free, and the upgrade needs 256 MiB'],
  ['a damaged record of the run is not taken for none', { [`${UPDATES}/runs/${run}.json`]: '{' }, INSTALL, 'unavailable: run-1.json is damaged'],
  ['apt’s offer of Proxmox is not guessed', { ...offering('The following packages have been kept back:', '  pve-manager'), 'tools/apt-cache': '' }, INSTALL, 'unavailable: names no candidate'],
  ['the checker of the next version does not run without Proxmox', { 'tools/dpkg-query': 'exit 1' }, ['update.check', {}], 'unavailable: Proxmox VE is not installed'],
  ['no checker runs while the version of Proxmox is unknown', { 'tools/dpkg-query': failing('no database', 2) }, ['update.check', {}], 'unavailable: no database'],
  ['no module counts as built while the next kernel is unknown', { 'tools/dkms': 'echo "zfs/2.2.7: added"' }, ['update.list', { boot: true }], 'unavailable: no kernel was found'],
  ['an uptime that is unknown is not zero', { 'machine/proc/uptime': '' }, INSTALL, 'unavailable: the uptime is unknown'],
  ['a dpkg that cannot be asked is not taken for a sound one', { 'tools/dpkg-query': failing('no database', 2) }, INSTALL, 'unavailable: no database'],
  ['a systemd that cannot be asked is not taken for an idle one', { 'tools/systemctl': failing('no bus') }, INSTALL, 'unavailable: no bus'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('no upgrade mixes two versions of Proxmox', () =>
  expectRefusal(INSTALL, 'conflict: mix the packages of both', {
    ...offering('The following packages have been kept back:', '  pve-manager'),
    'tools/apt-cache': 'echo "  Installed: 8.4.1"; echo "  Candidate: 9.0.3"',
  }));

test('an apt-cache that fails is not taken for an empty one', () =>
  expectRefusal(INSTALL, 'unavailable: apt-cache said: no lists', {
    ...offering('The following packages have been kept back:', '  pve-manager'),
    'tools/apt-cache': failing('E: no lists'),
  }));

test('the lock of a refresh is not taken through a link', () =>
  expectRefusal(['update.refresh', {}], 'unavailable: no lock in', {
    [`${UPDATES}/refresh.lock`]: link('planted'),
    [`${UPDATES}/runs`]: FOLDER,
    [`${UPDATES}/lists/partial`]: FOLDER,
  }));

test('the next boot is not told from an upgrade that apt cannot work out', () =>
  expectRefusal(['update.list', { boot: true, upgraded: true }], 'unavailable: broken packages', {
    'tools/apt-get': failing('E: broken packages'),
  }));

test('an update whose unit is refused is recorded as failed', async () => {
  await give({ 'tools/systemd-run': failing('no bus') });
  await expectFailure(INSTALL, 'unavailable: systemd-run said: no bus');
  expect(await resultOf('update.status', { run })).toMatchObject({ state: 'failed', touched: false });
});

test('an update is in doubt when systemd-run is killed', async () => {
  await give({ 'tools/systemd-run': 'kill -KILL $$' });
  await expectFailure(INSTALL, 'in-doubt: killed by a signal');
});
