import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFailed, onTestFinished, test } from 'vitest';
import { MINUTE } from '../../../src/core/basics/time-units.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { openCrashWorld, until } from '../crash-world.ts';
import { machine, NODE } from './machine.ts';
import { PREPARE_PACKAGES, removePackagesAfterAll, withRepository } from './repository.ts';
import { installHaManager, removeHaManager, SimulatedNodeOfMachine } from './simulated-node.ts';
import { clusterAroundMachine } from './world.ts';

/** One update from chat with real apt and dpkg, a bot that is killed meanwhile, and the real reboot that it makes due. */

const PATIENCE = 4 * MINUTE;
const COUNT_PROBES = "journalctl -b -t bascule-node | grep -c 'verb=update.install mode=probe'";

beforeAll(async () => {
  await installHaManager();
  await machine.sh(
    withRepository(`${PREPARE_PACKAGES}
    pack intel-microcode 1; pack_app 1
    dpkg -i $REPO/pool/*.deb
    echo edited >> /etc/app.conf
    pack intel-microcode 2; pack_app 2
    publish stable app_2 intel-microcode_2
    sources '127.0.0.1:8099 stable'; serve
    truncate -s 0 /var/log/dpkg.log
    touch /run/app-waits`),
  );
});
removePackagesAfterAll('app intel-microcode');
afterAll(removeHaManager);

const countBoots = async (): Promise<number> => Number(await machine.sh('journalctl -q --list-boots | wc -l'));

test('the bot is killed while dpkg runs, and the next one installs, reboots and brings the guests home', async () => {
  const crashWorld = await openCrashWorld(60, 0, { world: clusterAroundMachine(), shell: machine.shell });
  onTestFinished(() => crashWorld.close());
  const { simulator } = crashWorld;
  const cards = () => crashWorld.seen('oscar');
  onTestFailed(() =>
    console.error([...cards(), ...(crashWorld.started().at(-1)?.lines.slice(-20) ?? [])].join('\n---\n')),
  );
  const reads = (text: string) => until(text, () => cards().findLast((card) => card.includes(text)), PATIENCE);
  const places = () => [103, 104].map((vmid) => simulator.world.guest(vmid)!.node);
  const node = new SimulatedNodeOfMachine(simulator);
  await node.mirror();
  const bootsBefore = await countBoots();
  const store = { file: join(crashWorld.folder, 'update.sqlite') };

  const first = await crashWorld.bot(store);
  await crashWorld.says('oscar', `node update ${NODE}`);
  expect(await reads(`${APPROVAL_NEEDED}: update node ${NODE}`)).toContain(
    `${NODE}: 2 updates, reboot for intel-microcode, moves 2 guests away and back.`,
  );
  await crashWorld.clicks('nina', 'Approve', `update node ${NODE}`);
  await node.passOnMaintenance('enable');
  await machine.until('grep -x 2 /var/log/app-installs');
  await first.kill();
  expect(first.process.signalCode).toBe('SIGKILL');

  const probesAtKill = await machine.sh(`${COUNT_PROBES} || true`);
  await crashWorld.bot(store);
  // One more probe may be of the first bot. The second is of the next, which finds dpkg still at work.
  await machine.until(`test $(${COUNT_PROBES}) -ge ${Number(probesAtKill) + 2}`);
  const run = (await machine.sh('basename -s .json /var/lib/bascule-updates/runs/*.json')).trim();
  const before = await machine.reader.updateStatus(NODE, run);
  expect(before.state).toBe('running');
  expect(await machine.sh('pgrep -cx dpkg; rm /run/app-waits')).toBe('1\n');

  await until('the bot orders the reboot', () => node.reboots.length > 0, PATIENCE);
  const placesAtReboot = places();
  await node.reboots[0];
  try {
    expect(placesAtReboot).toEqual(['ovh3', 'ovh1']);
    // The machine is up without its bridge and its pool, so the bot looks again and again, and sends no guest there.
    const since = simulator.requests.length;
    const looks = () => simulator.requests.slice(since).filter(({ path }) => path === `/nodes/${NODE}/network`);
    await until('the bot looks for the network three times', () => looks().length >= 3, PATIENCE);
    expect(places()).toEqual(placesAtReboot);
  } finally {
    await machine.prepare();
  }
  await node.mirror();
  // The reboot has ended the bot's SSH connection, and this order needs one.
  await node.passOnMaintenance('disable');

  const card = await reads(`Updated: ${NODE}, in `);
  expect(card).toContain(`${NODE}: 2 packages updated, rebooted`);
  expect(card).toContain(`${NODE} keeps its own /etc/app.conf`);
  expect(card).toContain('The guests in the plan were moved back.');
  expect(card).not.toContain('went down');
  for (const vmid of [103, 104]) expect(simulator.world.guest(vmid)).toMatchObject({ node: NODE, running: true });
  expect(await machine.sh('dpkg-query -W app intel-microcode; cat /var/log/app-installs')).toBe(
    'app\t2\nintel-microcode\t2\n1\n2\n',
  );
  expect(await machine.sh("grep -c 'startup archives unpack' /var/log/dpkg.log")).toBe('1\n');
  expect([node.reboots.length, (await countBoots()) - bootsBefore]).toEqual([1, 1]);
  const after = await machine.reader.updateStatus(NODE, run);
  expect(after).toMatchObject({ state: 'done', rebootDue: false });
  expect(after.bootId).not.toBe(before.bootId);
  expect(await machine.sh('zpool list -H -o name')).toBe('rpool\ntank\n');
});
