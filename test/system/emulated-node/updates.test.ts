import { beforeAll, expect, test } from 'vitest';
import { nodeWriter } from '../../../adapters/ssh/writer.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { afterwards, told } from './asking.ts';
import { machine, NODE } from './machine.ts';
import { PREPARE_PACKAGES, removePackagesAfterAll, withRepository } from './repository.ts';

/** Real apt, dpkg and systemd, with packages that are made here. Each test goes on where the one before has ended. */

const sh = (script: string) => machine.sh(withRepository(script));

const SOURCES = `sources '127.0.0.1:8099 stable' '127.0.0.1:8099 stable-security'`;
const KERNEL = 'proxmox-kernel-99.1.0-1-pve-signed';

beforeAll(async () => {
  await sh(`
    ${PREPARE_PACKAGES}
    pack proxmox-ve 8.4.0; pack pve-manager 8.4.21; pack frozen 1; pack_app 1
    dpkg -i $REPO/pool/*.deb
    echo frozen hold | dpkg --set-selections
    echo edited >> /etc/app.conf
    pack pve-manager 9.0.3 'Conflicts: proxmox-ve'
    pack pve-manager 8.4.22 'Depends: ${KERNEL}'
    pack ${KERNEL} 99.1.0-1; pack frozen 2; pack_app 2; pack_app 3
    publish stable pve-manager_8.4.22 ${KERNEL}_99.1.0-1 frozen_2
    publish stable-security app_2
    ${SOURCES}; serve`);
});

removePackagesAfterAll('proxmox-ve pve-manager app frozen');

const writer = nodeWriter(machine.ssh, 'off', systemClock);
const installCall = (digest: string, run: string) => ({
  cluster: 'off',
  node: NODE,
  verb: 'update.install' as const,
  args: { digest, run },
  seconds: 600,
});
const untilEnded = (run: string) => machine.until(`! systemctl is-active --quiet bascule-update-${run}`, 300);
/** This stands in for needrestart, and knows only the arguments of its batch mode. */
async function installNeedrestart(...fields: string[]): Promise<void> {
  afterwards('rm /usr/sbin/needrestart');
  const printed = ['VER: 3.6', ...fields].map((field) => `echo 'NEEDRESTART-${field}'\n`).join('');
  await machine.put('/usr/sbin/needrestart', `#!/bin/sh\n[ "$*" = '-b -r l' ] || exit 1\n${printed}`, '0755');
}
const codesOf = ({ obstacles }: { obstacles: readonly { code: string }[] }) => obstacles.map(({ code }) => code);

test('a node that was never refreshed is not up to date; a refresh finds what waits and leaves apt’s lists alone', async () => {
  const before = await told('updates/never-refreshed', 'update.list', {});
  expect(before).toMatchObject({ complete: false, refreshedAt: null, obstacles: [{ code: 'no-lists' }] });

  expect(await told('updates/refresh', 'update.refresh', {})).toMatchObject({
    install: [
      { name: 'app', from: '1', to: '2', security: true },
      { name: KERNEL, from: null, security: false },
      { name: 'pve-manager', from: '8.4.21', to: '8.4.22', security: false },
    ],
    keptBack: ['frozen'],
    held: ['frozen'],
    complete: true,
    downloadBytes: expect.toSatisfy((bytes) => bytes > 30_000),
    missingSuites: ['bookworm'],
    obstacles: [],
    kernel: { bootsAfter: '99.1.0-1-pve' },
    rebootDue: false,
    rebootAfter: true,
  });
  expect(await machine.sh('ls /var/lib/apt/lists')).not.toContain('127.0.0.1');
});

test('the next boot takes the kernel that the upgrade brings, and a module that it would lack is named', async () => {
  afterwards('rm /usr/sbin/dkms');
  const running = (await machine.sh('uname -r')).trim();
  await machine.put('/usr/sbin/dkms', `#!/bin/sh\necho 'r8168/8.051, ${running}, x86_64: installed'\n`, '0755');
  expect(await machine.ask('update.list', { boot: true })).toMatchObject({ kernel: running, missingModules: [] });
  expect(await machine.ask('update.list', { boot: true, upgraded: true })).toMatchObject({
    kernel: '99.1.0-1-pve',
    missingModules: [{ name: 'r8168', lacksHeaders: true }],
  });
});

test('a pinned kernel needs no reboot; a full /boot, a full ESP and a lock stand in the way', async () => {
  afterwards(
    'systemctl stop holder; umount /boot; rm -f /etc/kernel/proxmox-boot-{pin,uuids} /dev/disk/by-uuid/AB12-CD34',
  );
  await machine.sh(`
    mount -t tmpfs -o size=3M boot /boot
    head -c 1M /dev/zero | tee /boot/vmlinuz-$(uname -r) > /boot/initrd.img-$(uname -r)
    mkdir -p /etc/kernel /dev/disk/by-uuid
    uname -r > /etc/kernel/proxmox-boot-pin
    truncate -s 40M /dev/disk/by-uuid/AB12-CD34
    busybox mkdosfs -i AB12CD34 /dev/disk/by-uuid/AB12-CD34
    echo AB12-CD34 > /etc/kernel/proxmox-boot-uuids
    systemd-run --quiet --collect --unit=holder python3 -c 'import fcntl, time; f = open("/var/lib/dpkg/lock-frontend", "w"); fcntl.lockf(f, fcntl.LOCK_EX); time.sleep(900)'`);
  await machine.until('grep -q ":$(stat -c %i /var/lib/dpkg/lock-frontend) " /proc/locks');
  const updates = await machine.reader.updates(NODE);
  expect(updates.rebootAfter).toBe(false);
  expect(updates.obstacles.map(({ why }) => why)).toEqual([
    expect.stringMatching(/^apt is in use by python3 \(process \d+\)$/),
    '/boot has 1 MiB free, and the upgrade needs 3 MiB',
  ]);
  expect(updates.space.at(-1)).toEqual({
    place: 'ESP AB12-CD34',
    free: expect.closeTo(39.4 * 2 ** 20, -6),
    needed: 2 * 2 ** 20,
  });
});

test('repositories that are down or want a subscription are named, and the next major version is refused', async () => {
  afterwards(withRepository(SOURCES));
  // apt gives up a whole host when one of its ports refuses, so the one that is down has an address of its own.
  await sh(`
    publish next pve-manager_9.0.3
    sources '127.0.0.1:8099 next' '127.0.0.1:8099/enterprise stable' '127.0.0.2:8099 stable'`);
  const updates = await told('updates/broken-repositories', 'update.refresh', {});
  expect(updates.repositories).toEqual([
    { name: 'http://127.0.0.1:8099 next', state: 'ok', why: null },
    { name: 'http://127.0.0.1:8099/enterprise stable', state: 'subscription', why: '401 Unauthorized' },
    { name: 'http://127.0.0.2:8099 stable', state: 'down', why: expect.stringContaining('connect') },
  ]);
  expect(updates.complete).toBe(false);
  expect(codesOf(updates)).toEqual(['removes-proxmox', 'major-version', 'repository', 'repository']);
  const refused = await told('updates/removes-proxmox', 'update.install', { digest: updates.digest, run: 'major' });
  expect(refused).toMatchObject({ why: 'the upgrade would remove proxmox-ve' });
});

test('packages that change after the approval, even in the last moment, are not installed', async () => {
  await sh('publish stable pve-manager_8.4.21 frozen_2');
  const { digest } = await machine.reader.refreshUpdates(NODE);
  const refused = await told('updates/changed', 'update.install', { digest: '0'.repeat(64), run: 'other' });
  expect(refused).toMatchObject({ kind: 'changed' });

  const dropIn = '/run/systemd/system/bascule-update-.service.d';
  afterwards(`rm -r ${dropIn}; echo frozen hold | dpkg --set-selections`);
  await machine.put(
    `${dropIn}/late.conf`,
    '[Service]\nExecStartPre=sh -c "echo frozen install | dpkg --set-selections"\n',
  );
  await machine.sh('systemctl daemon-reload');
  await writer.send(installCall(digest, 'late'), 'late');
  await untilEnded('late');
  expect(await told('updates/changed-late', 'update.status', { run: 'late' })).toMatchObject({
    state: 'failed',
    why: 'the packages have changed since the approval',
    touched: false,
  });
  expect(await machine.sh('dpkg-query -W app frozen')).toBe('app\t1\nfrozen\t1\n');
});

test('dpkg outlives its caller and a stop of its unit, runs once, and keeps an edited config file', async () => {
  const { digest } = await machine.reader.updates(NODE);
  const call = installCall(digest, 'run-1');
  await installNeedrestart('KSTA: 3', 'UCSTA: 2', 'SVC: cron.service', 'SVC: pve-container@101.service');
  await machine.sh(`
    touch /run/app-waits; cd /var/lib/bascule-updates/runs
    for days in $(seq 181 200); do touch -d "$days days ago" old-$days.json old-$days.log; done`);
  expect(await told('updates/install', 'update.install', call.args)).toMatchObject({ installs: 1, removes: 0 });
  await machine.until('grep -x 2 /var/log/app-installs');
  await machine.sh('systemctl stop --no-block bascule-update-run-1');
  await writer.send(call, 'run-1');
  expect(await writer.probe(call, 'run-1')).toMatchObject({ state: 'running' });

  await machine.sh('rm /run/app-waits');
  await machine.until("! systemctl list-units --no-legend 'bascule-update-*' | grep -q .");
  const probe = await told('updates/installed', 'update.install', call.args, 'probe');
  expect(probe).toMatchObject({ state: 'done', keptConfigs: ['/etc/app.conf'], rebootDue: false });
  expect(probe.needrestart).toEqual({
    services: ['cron.service', 'pve-container@.service'],
    oldMicrocode: true,
    failed: null,
  });
  const kept = await machine.sh(
    'cd /var/lib/bascule-updates/runs; ls late.json old-199.* old-200.* 2> /dev/null || true',
  );
  expect(kept).toBe('late.json\nold-199.json\nold-199.log\n');
  expect(await machine.sh('cat /var/log/app-installs /etc/app.conf')).toBe('1\n2\nversion=1\nedited\n');
});

test('a new build of the running kernel, which needrestart has found, makes a reboot due', async () => {
  await installNeedrestart('KSTA: 2', 'UCSTA: 1');
  expect(await told('updates/needrestart', 'update.refresh', {})).toMatchObject({
    rebootDue: true,
    rebootFor: [expect.stringMatching(/^a new build of kernel \d/)],
  });
});

test('a package whose script fails is named with the cause', async () => {
  afterwards('rm /run/app-fails; dpkg --configure -a');
  await sh('touch /run/app-fails; publish stable-security app_3');
  const call = installCall((await machine.reader.refreshUpdates(NODE)).digest, 'fails');
  await writer.send(call, 'fails');
  await untilEnded('fails');
  expect((await writer.probe(call, 'fails')).gaveUp).toMatch(
    /^app: .*post-installation script .* exit status 1\. dpkg has not finished with app /,
  );
});

test('the checker for the next major version is read in spite of its colours', async () => {
  afterwards('rm /usr/bin/pve8to9');
  const printed = String.raw`\033[32mPASS: a\n\033[0mSKIP: b\n\033[0m\033[33mWARN: c\n\td\n\033[0m\033[1mNOTICE: f\n\033[0m\033[1;31mFAIL: e\n\033[0m\nFAILURES: 1\n`;
  await machine.put('/usr/bin/pve8to9', `#!/bin/sh\n[ $# = 0 ] && printf '${printed}'\n`, '0755');
  expect(await told('updates/check', 'update.check', {})).toEqual({
    checker: 'pve8to9',
    failures: ['e'],
    warnings: ['c d'],
    notices: ['f'],
    passed: 1,
    skipped: 1,
    unfinished: null,
  });
});
