import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { machine, NODE } from './machine.ts';
import { PREPARE_PACKAGES, removePackagesAfterAll, withRepository } from './repository.ts';
import { worldOnMachine } from './world.ts';

/** An update from chat with real apt and dpkg, and the reboot that it makes due. The second test needs the first. */

beforeAll(async () => {
  await machine.sh(
    withRepository(`${PREPARE_PACKAGES}
    pack intel-microcode 1; pack_app 1
    dpkg -i $REPO/pool/*.deb
    echo edited >> /etc/app.conf
    pack intel-microcode 2; pack_app 2
    publish stable app_2 intel-microcode_2
    sources '127.0.0.1:8099 stable'; serve
    touch /run/app-waits`),
  );
});
removePackagesAfterAll('app intel-microcode');

test('the bot ends while dpkg runs, and the next one sees the update to its end', async () => {
  // An update waits for a working master of HA, so HA's rounds must run.
  const world = await worldOnMachine({ simulator: { speed: 10 } });
  onTestFinished(() => world.close());
  const { oscar, nina } = world;
  await oscar.says(`node update ${NODE} reboot:no`);
  await oscar.reads(`update node ${NODE}`, 'intel-microcode');
  await nina.clicks('Approve', `update node ${NODE}`);
  await machine.until('grep -x 2 /var/log/app-installs');

  await world.restart();
  expect(await machine.sh('pgrep -cx dpkg; rm /run/app-waits')).toBe('1\n');
  await world.becomes('done', 'node update');
  await oscar.reads('/etc/app.conf');
  expect(await machine.sh('dpkg-query -W app intel-microcode; cat /var/log/app-installs')).toBe(
    'app\t2\nintel-microcode\t2\n1\n2\n',
  );
});

test('after a real reboot the node has another boot id, none is due, and the record is still there', async () => {
  const run = (await machine.sh('basename -s .json /var/lib/bascule-updates/runs/*.json')).trim();
  const before = await machine.reader.updateStatus(NODE, run);
  expect(before).toMatchObject({ state: 'done', rebootDue: true, rebootFor: ['intel-microcode'] });

  await machine.reboot();
  // The bot's own connection has ended too, and it may take a moment to make the next.
  const status = () => machine.reader.updateStatus(NODE, run);
  await expect.poll(status, { timeout: 120_000, interval: 2000 }).toMatchObject({ state: 'done', rebootDue: false });
  expect((await status()).bootId).not.toBe(before.bootId);
  expect(await machine.sh('zpool list -H -o name')).toBe('rpool\ntank\n');
});
