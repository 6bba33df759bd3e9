import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { keyDrift } from '../../../handlers/schedules/key-drift.ts';
import { queuedGrants } from '../../../handlers/schedules/queued-grants.ts';
import { SeededRandom } from '../../fuzz/requests/seeded-random.ts';
import { openKeysWorld } from '../../handlers/ssh/access-world.ts';
import { type Name, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { IS_FULL_RUN, SEED } from '../../support/setup/extent.ts';

/** Vera is a requester and Oscar an operator. They get access and lose it, while guests stop and requests wait. */
const HOLDERS = ['vera', 'oscar'] as const;
const GUESTS = [103, 104];
const people = {
  alice: PEOPLE.alice,
  nina: PEOPLE.nina,
  oscar: { ...PEOPLE.oscar, github: 'oscar-hub' },
  vera: { ...PEOPLE.vera, roles: ['requester'], github: 'vera-hub' },
};

/** A key in a guest, as the story knows it. It never reads the bot's records. */
interface Key {
  readonly person: (typeof HOLDERS)[number];
  readonly vmid: number;
  readonly line: string;
  end?: 'revoked' | 'lost';
}

async function asks(world: World, who: Name, line: string): Promise<string> {
  const own = () => world.store.requests({ requester: who, limit: 200 });
  const known = new Set((await own()).map(({ id }) => id));
  const fresh = async () => (await own()).find(({ id }) => !known.has(id));
  await world[who].says(line);
  await world.slack.waitFor(async () => (await fresh()) !== undefined, line);
  const { id } = (await fresh())!;
  await world[who].reads(id);
  return id;
}

async function isDone(world: World, id: string): Promise<void> {
  await world.slack.waitFor(async () => (await world.store.request(id))?.state === 'done', `the end of ${id}`);
  await world.settled();
}

/** In the fixed stories a lost and a revoked key each wait for a guest, which starts while a request for it is unanswered. */
const stories: [number, Key['end'][]][] = [
  [3, ['lost']],
  [4, ['revoked']],
];
if (IS_FULL_RUN) for (let n = 0; n < 10; n += 1) stories.push([SEED + n, []]);

test.each(stories)(
  'a key whose end was decided is gone within five minutes of its guest running, seed %i',
  async (seed, ends) => {
    const { world, inside } = await openKeysWorld(
      { automations: [queuedGrants, keyDrift], config: { people } },
      'apply',
    );
    const random = new SeededRandom(seed);
    const onGithub = { vera: ed25519('vera'), oscar: ed25519('oscar') };
    const story: string[] = [];
    /** How the keys ended that had to wait for their guest, and had a waiting request beside them when it started. */
    const waited = new Set<Key['end']>();
    let keys: Key[] = [];
    const isRunning = (vmid: number) => world.guest(vmid)!.running;
    const isInGuest = ({ person, vmid, line }: Key) => {
      const file = inside(vmid, `home/${person}-hub/.ssh/authorized_keys`);
      return existsSync(file) && readFileSync(file, 'utf8').includes(line.split(' ')[1]!);
    };
    const valid = () => keys.filter(({ end }) => !end);

    const moves = {
      async grant() {
        const [person, vmid] = [random.pick(HOLDERS), random.pick(GUESTS)];
        if (!isRunning(vmid) || keys.some((key) => key.person === person && key.vmid === vmid)) return;
        const id = await asks(world, 'alice', `ssh grant ${person} ${vmid} for:7d`);
        await world.nina.clicks('Approve', id);
        await isDone(world, id);
        keys.push({ person, vmid, line: onGithub[person] });
        return `${person} gets ${vmid}`;
      },
      async revoke() {
        if (valid().length === 0) return;
        const key = random.prefer(valid(), ({ vmid }) => !isRunning(vmid));
        const line = `ssh revoke ${key.person} ${key.vmid}`;
        if (random.chance(0.5)) await asks(world, 'alice', line);
        const id = await asks(world, 'nina', line);
        if (key.person === 'vera') await world.nina.confirms(String(key.vmid));
        else await world.alice.clicks('Approve', id);
        await isDone(world, id);
        key.end = 'revoked';
        return line;
      },
      async loseKey() {
        const lost = valid().filter(({ person }) => person === 'vera');
        if (lost.length === 0) return;
        onGithub.vera = ed25519(`laptop ${story.length}`);
        world.github.change('vera-hub', onGithub.vera);
        await asks(world, 'vera', 'ssh sync me');
        await world.runs('key-drift');
        for (const key of lost) key.end = 'lost';
        return 'vera replaces her key, and nobody answers her sync';
      },
      async stopOrStart() {
        const vmid = random.pick(GUESTS);
        const starts = !isRunning(vmid);
        if (!starts && !valid().some((key) => key.vmid === vmid)) return;
        if (starts)
          await asks(world, 'vera', random.pick([`start ${vmid}`, `snapshot create ${vmid} name:s${story.length}`]));
        for (const key of keys) if (starts && key.vmid === vmid && key.end) waited.add(key.end);
        world.guest(vmid)!.running = starts;
        return `root ${starts ? 'starts' : 'stops'} ${vmid}`;
      },
      async restart() {
        await world.restart();
        return 'the bot restarts';
      },
    };

    const { grant, revoke, loseKey, stopOrStart, restart } = moves;
    while (story.length < 16) {
      const told = await random.pick([
        grant,
        grant,
        grant,
        revoke,
        revoke,
        loseKey,
        stopOrStart,
        stopOrStart,
        stopOrStart,
        restart,
      ])();
      if (told === undefined) continue;
      story.push(told);
      for (
        let minutes = 0;
        minutes < 5 && keys.some((key) => key.end && isRunning(key.vmid) && isInGuest(key));
        minutes += 1
      ) {
        world.clock.passes(60_000);
        world.bot.schedules.tick();
        await world.settled();
      }
      await world.settled();
      const after = `after: ${story.join('; ')}`;
      for (const key of keys)
        expect(isInGuest(key), `${key.person} in ${key.vmid} ${after}`).toBe(!key.end || !isRunning(key.vmid));
      keys = keys.filter(isInGuest);
      const ending = keys.filter(({ end }) => end);
      if (ending.length === 0) continue;
      const seen = world.alice.sees().length;
      await world.alice.says('ssh who');
      // After a restart, the answer can come together with the end of an earlier private card.
      const isList = (text: string, index: number) => index >= seen && text.includes('SSH grant');
      const list = await world.slack.waitFor(() => world.alice.sees().find(isList), 'the list');
      for (const { person, vmid } of ending)
        expect(list, after).toMatch(
          new RegExp(`${vmid}.*${person}.*(remov|old key)|${person}.*${vmid}.*(remov|old key)`, 'i'),
        );
    }
    expect([...waited]).toEqual(expect.arrayContaining(ends));
  },
);

/** Each removal is listed with the guests that it covers. */
const REMOVALS = { 'person remove oscar': GUESTS, 'ssh revoke oscar': GUESTS, 'ssh revoke oscar 103': [103] };
const queues: [keyof typeof REMOVALS, 'Approve' | 'Cancel request', number][] = [
  ['person remove oscar', 'Approve', 1],
  ['ssh revoke oscar 103', 'Cancel request', 2],
];
if (IS_FULL_RUN)
  for (const line of Object.keys(REMOVALS) as (keyof typeof REMOVALS)[])
    queues.push([line, 'Approve', SEED + queues.length], [line, 'Cancel request', SEED + queues.length + 1]);

test.each(queues)('nobody gains a queued key while %s waits for “%s”, seed %i', async (line, answer, seed) => {
  const { world, inside } = await openKeysWorld({ automations: [queuedGrants], config: { people } });
  const random = new SeededRandom(seed);
  const shuffled = <T>(items: readonly T[]) =>
    items
      .map((item) => ({ item, rank: random.below(1000) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
  const queued = shuffled(HOLDERS.flatMap((person) => GUESTS.map((vmid) => ({ person, vmid }))));
  async function expectKeys(withheld: readonly number[], after: string) {
    await world.runs('queued-grants');
    await world.settled();
    for (const { person, vmid } of queued) {
      const isDue = world.guest(vmid)!.running && !(person === 'oscar' && withheld.includes(vmid));
      const file = inside(vmid, `home/${person}-hub/.ssh/authorized_keys`);
      expect(existsSync(file), `${person} in ${vmid} after ${after}`).toBe(isDue);
    }
  }

  for (const { person, vmid } of queued) {
    world.guest(vmid)!.running = false;
    const sudo = random.pick(['yes', 'no']);
    const id = await asks(world, 'alice', `ssh grant ${person} ${vmid} for:7d sudo:${sudo} stopped:wait`);
    await world.nina.clicks('Approve', id);
    await isDone(world, id);
  }
  const removal = await asks(world, 'nina', line);
  for (const event of shuffled([...GUESTS, 'restart'] as const)) {
    if (event === 'restart') await world.restart();
    else world.guest(event)!.running = true;
    await expectKeys(REMOVALS[line], String(event));
  }
  await world.alice.clicks(answer, removal);
  const end = answer === 'Approve' ? 'done' : 'withdrawn';
  await world.slack.waitFor(async () => (await world.store.request(removal))?.state === end, 'the end of the removal');
  await expectKeys(answer === 'Approve' ? REMOVALS[line] : [], answer);
});
