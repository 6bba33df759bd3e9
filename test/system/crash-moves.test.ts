import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { RUN_IT } from '../../src/core/text/common-words.ts';
import { type CrashWorld, openCrashWorld, until } from './crash-world.ts';
import { CrashSweep } from './kill-at-each-write.ts';

/**
 * kill -9 around every write of the steps that move guests, start them elsewhere or bring them back. Whatever happened:
 * each guest runs once, where the card says, and the newest data of each is untouched.
 */
let crashWorld: CrashWorld;
const ha = { round: undefined as NodeJS.Timeout | undefined };
beforeAll(async () => {
  crashWorld = await openCrashWorld(60, 1);
});
afterEach(async () => {
  clearInterval(ha.round);
  // One that a failed test left would answer in the next.
  await Promise.all(crashWorld.started().map((bot) => bot.kill()));
  await comesHome();
});
afterAll(async () => {
  console.log(`crash test of moves: ${CrashSweep.kills} kills`);
  await crashWorld?.close();
});

const guest = (vmid: number) => {
  const { node, running } = crashWorld.simulator.world.guest(vmid)!;
  return { node, running };
};
/** 104 is where it was at first, and its node is on. */
async function comesHome(): Promise<void> {
  const { simulator } = crashWorld;
  await simulator.plug('ovh2');
  Object.assign(simulator.world.guest(104)!, { node: 'ovh2', running: true });
  Object.assign(simulator.world.state.jobs.get('104-0')!, { source: 'ovh2', target: 'ovh1', disable: false });
}
const EXTENT = { most: 60, stepsOnly: true } as const;
/** A bot starts for each kill. */
const LONG = { timeout: 900_000 };

test('a container that is started elsewhere starts once, and its newer data waits for a person', LONG, async () => {
  const { simulator } = crashWorld;
  const job = () => simulator.world.state.jobs.get('104-0')!;
  simulator.replicationRound();
  await new CrashSweep(crashWorld, 'recover', { ...EXTENT, writes: 6 }, () => ({
    async ask() {
      await comesHome();
      await simulator.unplug('ovh2');
      return 'ct recover 104 seen:"its power light is dark"';
    },
    holds(_round, _request, effects) {
      expect(effects).toEqual(['replication.update', 'guest.moved', 'start']);
      expect(guest(104)).toEqual({ node: 'ovh1', running: true });
      expect(job().disable).toBe(true);
    },
  })).everywhere();
});

test('a container that moves there and back runs on one node at a time', LONG, async () => {
  await new CrashSweep(crashWorld, 'migrate', { ...EXTENT, writes: 2 }, () => ({
    ask: () => `ct migrate 104 ${guest(104).node === 'ovh1' ? 'ovh2' : 'ovh1'}`,
    holds(_round, { plan }, effects) {
      expect(effects).toEqual(['migrate', 'start']);
      expect(guest(104)).toEqual({ node: (plan.intent as { to?: string }).to, running: true });
    },
  })).everywhere();
});

test('a container gets its new size once, whatever was killed', LONG, async () => {
  await new CrashSweep(crashWorld, 'resize', { ...EXTENT, writes: 2, confirmed: true }, () => ({
    ask: (round) => `ct resize 104 memory:${16 + round}GiB`,
    holds(round) {
      const { config, running } = crashWorld.simulator.world.guest(104)!;
      expect([config['memory'], running]).toEqual([(16 + round) * 1024, true]);
    },
  })).everywhere();
});

test('a node is emptied and filled again, each guest moved once', LONG, async () => {
  ha.round = setInterval(() => crashWorld.simulator.haRound(), 50);
  const home = () => guest(103).node === 'ovh2' && guest(104).node === 'ovh2';
  await new CrashSweep(crashWorld, 'drain', { ...EXTENT, writes: 6, turns: 2, beforeOnly: true }, () => ({
    async ask(_round, turn) {
      if (turn === 0) await until('both guests are home', home);
      return turn === 0 ? 'node drain ovh2' : 'node return ovh2';
    },
    holds(_round, _request, effects, turn) {
      expect(effects.filter((kind) => kind === 'migrate').length, effects.join()).toBeLessThanOrEqual(2);
      expect(crashWorld.simulator.world.guest(104)!.running).toBe(true);
      if (turn === 0) expect([guest(103), guest(104)].map(({ node }) => node)).toEqual(['ovh3', 'ovh1']);
      else expect(guest(104).node).toBe('ovh2');
    },
  })).everywhere();
});

test('a copy out of a backup is made once, and the container beside it is not touched', LONG, async () => {
  const bot = await crashWorld.bot({ file: join(crashWorld.folder, 'backup.sqlite') });
  await crashWorld.says('oscar', 'backup run vmid:110 storage:backups');
  await crashWorld.clicks('oscar', RUN_IT, '110 metabase');
  await until('110 is backed up', () => crashWorld.seen('oscar').some((text) => text.includes('is backed up to')));
  await bot.kill();
  const before = structuredClone(crashWorld.simulator.world.guest(110));
  const copies = (name: string) =>
    [...crashWorld.simulator.world.state.guests.values()].filter(({ config }) => config['hostname'] === name);
  await new CrashSweep(crashWorld, 'restore', { ...EXTENT, writes: 2 }, () => ({
    ask: (round) => `ct restore vmid:110 hostname:copy-${round}`,
    holds(round, _request, effects) {
      expect(effects.filter((kind) => kind === 'start')).toEqual([]);
      expect(copies(`copy-${round}`)).toEqual([expect.objectContaining({ running: false })]);
      expect(crashWorld.simulator.world.guest(110)).toEqual(before);
    },
  })).everywhere();
});
