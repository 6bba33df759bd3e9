import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { RUN_IT } from '../../src/core/text/common-words.ts';
import { openStage, type Stage, until } from './crash-world.ts';
import { Killing } from './kill-at-each-write.ts';

/**
 * kill -9 around every write of the steps that move guests, start them elsewhere or bring them back. Whatever happened:
 * each guest runs once, where the card says, and the newest data of each is untouched.
 */
let stage: Stage;
const ha = { round: undefined as NodeJS.Timeout | undefined };
beforeAll(async () => {
  stage = await openStage(60, 1);
});
afterEach(async () => {
  clearInterval(ha.round);
  // One that a failed test left would answer in the next.
  await Promise.all(stage.started().map((bot) => bot.kill()));
  await comesHome();
});
afterAll(async () => {
  console.log(`crash test of moves: ${Killing.kills} kills`);
  await stage?.close();
});

const guest = (vmid: number) => {
  const { node, running } = stage.simulator.world.guest(vmid)!;
  return { node, running };
};
/** 104 is where it was at first, and its node is on. */
async function comesHome(): Promise<void> {
  const { simulator } = stage;
  await simulator.plug('ovh2');
  Object.assign(simulator.world.guest(104)!, { node: 'ovh2', running: true });
  Object.assign(simulator.world.state.jobs.get('104-0')!, { source: 'ovh2', target: 'ovh1', disable: false });
}
const EXTENT = { most: 60, stepsOnly: true } as const;
/** A bot starts for each kill. */
const LONG = { timeout: 900_000 };

test('a container that is started elsewhere starts once, and its newer data waits for a person', LONG, async () => {
  const { simulator } = stage;
  const job = () => simulator.world.state.jobs.get('104-0')!;
  simulator.replicationRound();
  await new Killing(stage, 'recover', { ...EXTENT, writes: 6 }, () => ({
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
  await new Killing(stage, 'migrate', { ...EXTENT, writes: 2 }, () => ({
    ask: () => `ct migrate 104 ${guest(104).node === 'ovh1' ? 'ovh2' : 'ovh1'}`,
    holds(_round, { plan }, effects) {
      expect(effects).toEqual(['migrate', 'start']);
      expect(guest(104)).toEqual({ node: (plan.intent as { to?: string }).to, running: true });
    },
  })).everywhere();
});

test('a container gets its new size once, whatever was killed', LONG, async () => {
  await new Killing(stage, 'resize', { ...EXTENT, writes: 2, confirmed: true }, () => ({
    ask: (round) => `ct resize 104 memory:${16 + round}GiB`,
    holds(round) {
      const { config, running } = stage.simulator.world.guest(104)!;
      expect([config['memory'], running]).toEqual([(16 + round) * 1024, true]);
    },
  })).everywhere();
});

test('a node is emptied and filled again, each guest moved once', LONG, async () => {
  ha.round = setInterval(() => stage.simulator.haRound(), 50);
  const home = () => guest(103).node === 'ovh2' && guest(104).node === 'ovh2';
  await new Killing(stage, 'drain', { ...EXTENT, writes: 6, turns: 2, beforeOnly: true }, () => ({
    async ask(_round, turn) {
      if (turn === 0) await until('both guests are home', home);
      return turn === 0 ? 'node drain ovh2' : 'node return ovh2';
    },
    holds(_round, _request, effects, turn) {
      expect(effects.filter((kind) => kind === 'migrate').length, effects.join()).toBeLessThanOrEqual(2);
      expect(stage.simulator.world.guest(104)!.running).toBe(true);
      if (turn === 0) expect([guest(103), guest(104)].map(({ node }) => node)).toEqual(['ovh3', 'ovh1']);
      else expect(guest(104).node).toBe('ovh2');
    },
  })).everywhere();
});

test('a copy out of a backup is made once, and the container beside it is not touched', LONG, async () => {
  const bot = await stage.bot({ file: join(stage.folder, 'backup.sqlite') });
  await stage.says('oscar', 'backup run vmid:110 storage:backups');
  await stage.clicks('oscar', RUN_IT, '110 metabase');
  await until('110 is backed up', () => stage.seen('oscar').some((text) => text.includes('is backed up to')));
  await bot.kill();
  const before = structuredClone(stage.simulator.world.guest(110));
  const copies = (name: string) =>
    [...stage.simulator.world.state.guests.values()].filter(({ config }) => config['hostname'] === name);
  await new Killing(stage, 'restore', { ...EXTENT, writes: 2 }, () => ({
    ask: (round) => `ct restore vmid:110 hostname:copy-${round}`,
    holds(round, _request, effects) {
      expect(effects.filter((kind) => kind === 'start')).toEqual([]);
      expect(copies(`copy-${round}`)).toEqual([expect.objectContaining({ running: false })]);
      expect(stage.simulator.world.guest(110)).toEqual(before);
    },
  })).everywhere();
});
