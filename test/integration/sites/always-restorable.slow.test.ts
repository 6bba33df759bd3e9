import { expect, test } from 'vitest';
import type { WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import { SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR } from '../../../src/core/basics/time-units.ts';
import { CANCEL_REQUEST } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { labels } from '../../support/fakes/somebody.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/**
 * Somebody who needs a guest back types one line, and then only presses the buttons of the cards. They must get a guest
 * that runs, or a refusal that says what it prevents. Each guest has a disk of 100 GiB that holds 60.
 */

const GUESTS = [
  { vmid: 201, kind: 'qemu', storage: 'zfs' },
  { vmid: 202, kind: 'qemu', storage: 'thin' },
  { vmid: 203, kind: 'lxc', storage: 'zfs' },
  { vmid: 204, kind: 'lxc', storage: 'thin' },
] as const;
const FREE = { small: 600 * GIB, large: 55 * GIB };
const SCHEDULES = ['02:00', 'hourly'];
const LINES = { copy: 'restore ID start:yes', overwrite: 'restore ID overwrite:yes', test: 'backup test ID' };

type Source = 'NFS' | 'unverified' | 'verified' | 'verifying at once' | 'encrypted';
type Aim = keyof typeof LINES;
type Guest = (typeof GUESTS)[number];

const NO_ROOM = 'refused: no room';
const UNPROVEN = 'refused: verify it';
const WARNED = 'warned: it may not fit';
const LOSSES = [
  [UNPROVEN, /neither brings the guest back.*verify the backup on the Backup Server/s],
  [NO_ROOM, /which its other guests need too/],
] as const;

function expectedEnd(source: Source, aim: Aim, { kind }: Guest, size: keyof typeof FREE): string {
  const isUnread = source === 'unverified' || source === 'encrypted';
  if (size === 'small' && aim === 'overwrite' && isUnread)
    return 'runs after Test backup first, Restore over the original';
  if (size === 'small') return 'runs';
  // The way to the overwrite leads through a test, which is refused only where its copy surely does not fit.
  if (aim === 'overwrite' && isUnread) return kind === 'qemu' ? WARNED : UNPROVEN;
  if (aim === 'overwrite') return 'runs';
  // A Backup Server does not tell how much the disk of a VM holds.
  return kind === 'qemu' && source !== 'NFS' ? WARNED : NO_ROOM;
}

/** The share has room for a safety backup only where that must not go there, beside encrypted backups. */
function siteWith(source: Source): WorldSpec {
  const site = SITE_WORLDS['one-host']();
  const disks = { content: ['images', 'rootdir'], total: 1000 * GIB };
  const place = { server: '10.0.0.8', datastore: 'main', ...(source === 'encrypted' && { 'encryption-key': '1' }) };
  return {
    ...site,
    storages: [
      ...site.storages.filter(({ id }) => id === 'local'),
      { id: 'zfs', type: 'zfspool', ...disks },
      { id: 'thin', type: 'lvmthin', ...disks },
      {
        id: 'nas',
        type: 'nfs',
        content: ['backup'],
        shared: true,
        total: (source === 'unverified' ? 100 : 4000) * GIB,
      },
      { id: 'pbs', type: 'pbs', content: ['backup'], shared: true, total: 4000 * GIB, place },
    ],
    guests: GUESTS.map((guest) => ({ ...guest, node: 'pve', name: `app-${guest.vmid}`, disk: 100, running: true })),
    backupJobs: [{ id: 'all', storage: source === 'NFS' ? 'nas' : 'pbs', schedule: '02:00', vmid: 'all' }],
  };
}

/** Takes away what the last cell has left, and gives the guest one backup that nobody has read. */
function prepare({ simulator }: World, source: Source, { kind, vmid, storage }: Guest, free: number, at: number): void {
  const { backups, world } = simulator;
  const isCopy = (id: number | undefined) => !GUESTS.some((guest) => guest.vmid === id);
  for (const id of [...world.state.guests.keys()].filter(isCopy)) world.state.guests.delete(id);
  for (const volume of world.volumes.filter((one) => one.vmid && (one.content === 'backup' || isCopy(one.vmid))))
    world.dropVolume(volume.volid, volume.node);
  for (const disk of world.volumes.filter((one) => one.vmid === vmid)) disk.used = 60 * GIB;
  const backup = backups.add(vmid, { storage: source === 'NFS' ? 'nas' : 'pbs', at });
  // A file is compressed. A Backup Server lists all the data of a container, and the whole disk of a VM.
  if (source === 'NFS') backup.size = 24 * GIB;
  else if (kind === 'lxc') backup.size = 60 * GIB;
  if (source === 'verified' || source === 'verifying at once')
    backup.verification = { state: 'ok', upid: 'UPID:pbs:1:1:1:67000000:verify:main:root@pam:' };
  simulator.fillStorage('pve', storage, free);
  world.reports.catchUp();
}

const WAYS_ON = ['Test backup first', 'Restore over the original'];

/** Gives every yes that is asked for, and presses on until no button leads further. */
async function follow(world: World, line: string) {
  const { alice, oscar, slack } = world;
  const pressed: string[] = [];
  let act = () => alice.says(line);
  for (;;) {
    const before = new Set(slack.world.messages);
    await act();
    const isAnswer = (text: string) => text.includes(`[${CANCEL_REQUEST}]`) || / was not (restored|tested)/.test(text);
    const card = await slack.waitFor(
      () => slack.world.messages.find((one) => !before.has(one) && isAnswer(slack.visibleText(one))),
      `an answer to ${line} ${pressed.join()}`,
    );
    const isPlan = labels(card).includes(CANCEL_REQUEST);
    if (isPlan) {
      const { command, plan } = await world.request();
      // Restores take no time here, so the bot could not stop one that does not fit.
      const makesCopy = plan.steps.some(({ probe }) => probe.kind === 'guest-restored');
      if (makesCopy && plan.risks.some(({ code }) => code === 'may-not-fit')) {
        await alice.clicks(CANCEL_REQUEST, card);
        await world.becomes('withdrawn');
        return { pressed, refusal: WARNED, card };
      }
      const buttons = labels(card);
      if (buttons.some((label) => /^(Confirm|Run it)…$/.test(label))) await alice.confirms(plan.target.id);
      else if (!buttons.includes('Approve')) await alice.runsIt(card);
      if (buttons.includes('Approve')) await oscar.clicks('Approve', card);
      const { note, state } = await endOf(world, command);
      expect(state, `${line} ${pressed.join()}: ${note}`).toBe('done');
    }
    const next = labels(card).find((label) => WAYS_ON.includes(label));
    if (!next) return { pressed, refusal: isPlan ? undefined : slack.visibleText(card), card };
    pressed.push(next);
    act = () => alice.clicks(next, card);
  }
}

async function tryCell(world: World, aim: Aim, { vmid }: Guest): Promise<string> {
  const line = LINES[aim].replace('ID', String(vmid));
  const { card, pressed, refusal } = await follow(world, line);
  if (refusal === WARNED) return WARNED;
  if (refusal !== undefined) {
    // A button that is left or was pressed in vain is no way on.
    if (pressed.length > 0 || labels(card).length > 0) return `dead end after ${pressed.join()}: ${refusal}`;
    return LOSSES.find(([, words]) => words.test(refusal))?.[0] ?? refusal;
  }
  const { id, plan } = await world.request();
  const hasStarted = (await world.store.steps(id)).some(({ name, state }) => name === 'start' && state === 'done');
  const restored = aim === 'copy' ? Number(Reflect.get(plan.intent, 'vmid')) : vmid;
  if (!hasStarted || !world.guest(restored)?.running) return `does not run: ${world.slack.visibleText(card)}`;
  return pressed.length > 0 ? `runs after ${pressed.join(', ')}` : 'runs';
}

const CELLS = GUESTS.flatMap((guest) =>
  (['small', 'large'] as const).flatMap((size) =>
    SCHEDULES.flatMap((schedule) => (Object.keys(LINES) as Aim[]).map((aim) => ({ guest, size, schedule, aim }))),
  ),
);

test.each<Source>(['NFS', 'unverified', 'verified', 'verifying at once', 'encrypted'])(
  'each restore, overwrite and test ends with a running guest or a named loss (%s)',
  async (source) => {
    const world = await openTestWorld({
      simulator: { world: siteWith(source), taskMs: 1 },
      cluster: { house: {} },
    });
    const { backupJobs, storages } = world.simulator.world.state;
    if (source === 'verifying at once') storages.get('pbs')!.verifiesNewFor = HOUR;
    const lastNight = Math.floor(world.tasks.now() / 1000) - 8 * HOUR;
    const [ends, expected]: [string[], string[]] = [[], []];
    for (const [n, { guest, size, schedule, aim }] of CELLS.entries()) {
      backupJobs.get('all')!.schedule = schedule;
      prepare(world, source, guest, FREE[size], lastNight + n);
      // Tasks are dated in seconds, so the start by the last overwrite would count as one during this one's backup.
      if (aim === 'overwrite') world.tasks.passes(1000);
      const name = `${aim} of a ${size} ${guest.kind} on ${guest.storage}, job at ${schedule}`;
      ends.push(`${name}: ${await tryCell(world, aim, guest)}`);
      expected.push(`${name}: ${expectedEnd(source, aim, guest, size)}`);
    }
    expect(ends).toEqual(expected);
  },
  180_000,
);
