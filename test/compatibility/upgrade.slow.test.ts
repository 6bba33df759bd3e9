import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeProgram } from '../../adapters/ssh/agent/program.ts';
import { endOfRun, losePve2, openUnpolledPair, runningOn, SAW, vm } from '../handlers/guest/recover/failed-node.ts';
import type { World } from '../support/fakes/bot-world.ts';
import { letTimePass } from '../support/fakes/small-site.ts';
import { ed25519 } from '../support/platforms/github-keys.ts';
import { openTempFolder } from '../support/temp-folder.ts';
import { installReleased } from './node-programs/install.ts';
import { hasTodaysSource, programOf, releasedCommits } from './released-commits.ts';
import { startRelease } from './start-release.ts';

/** A release runs first, with its own code and node program. Then today's bot takes over, and no node is updated. */

/** The release before today's code, and the last one with another node program if that is an earlier one. */
async function releasesToUpgrade() {
  const chosen = [];
  for (const commit of releasedCommits().filter((one) => !hasTodaysSource(one))) {
    const program = await programOf(commit);
    if (program.text !== nodeProgram()) return [...chosen, program];
    if (chosen.length === 0) chosen.push(program);
  }
  return chosen;
}

/** A plan that has changed with the upgrade becomes a new request, which is approved in its turn. */
async function approveWhatWaits(world: World) {
  for (let turn = 0; turn < 4; turn += 1) {
    const [waiting] = await world.store.requests({ states: ['waiting'], limit: 1 });
    if (!waiting) return;
    await world.nina.clicks('Approve', waiting.id);
    await expect.poll(async () => (await world.store.request(waiting.id))?.state).toMatch(/done|failed|superseded/);
    await world.settled();
  }
}

test.for(await releasesToUpgrade())(
  'after an upgrade from $commit, a waiting grant, a file restore and recover work with its node program',
  async (program) => {
    const { folder } = openTempFolder();
    const file = join(folder, 'bascule.sqlite');
    const guests = [vm(101, { kind: 'lxc', node: 'pve1' }), vm(102, { kind: 'lxc' })];
    const options = { store: { file } as never, cluster: { house: {} } };
    const world = await openUnpolledPair(guests, options, { replication: [{ id: '102-0', target: 'pve1' }] });
    const { simulator, oscar, nina } = world;
    const motd = join(simulator.files(101), 'etc/motd');
    writeFileSync(motd, 'welcome\n');
    simulator.disks.root(world.guest(101)!).add('before', Math.floor(Date.now() / 1000) - 60, 'zfs');
    appendFileSync(join(simulator.files(101), 'etc/motd'), 'a mistake\n');

    await world.restart(async () => {
      rmSync(folder, { recursive: true });
      mkdirSync(folder);
      installReleased(program, ...simulator.nodes.map((node) => simulator.nodeProgram(node)));
      const { bot, store } = await startRelease(program.commit, world);
      await oscar.says('ssh grant oscar 101');
      await oscar.says('file restore 101 /etc/motd from:before overwrite:yes');
      try {
        // On a busy machine, each answer is preceded by a note that the bot is waiting.
        const answers = () => oscar.sees().filter((text) => !text.startsWith('⏳'));
        await expect.poll(() => answers().length).toBeGreaterThanOrEqual(2);
        const states = (await store.requests({})).map(({ state }) => state);
        expect(states, oscar.sees().join('\n\n')).toEqual(['waiting', 'waiting']);
        for (const { id } of await store.requests({})) await nina.reads(id);
      } finally {
        await bot.stop();
      }
    });

    const hello = await simulator.nodeProgram('pve1').answer(Buffer.from('{"v":1,"id":"a","verb":"hello","args":{}}'));
    expect(JSON.parse(hello.stdout).result.sha256).toBe(createHash('sha256').update(program.text).digest('hex'));
    await approveWhatWaits(world);
    for (const command of ['ssh grant', 'file restore'])
      expect((await world.request(command)).state, nina.sees().join('\n\n')).toBe('done');
    const keys = readFileSync(join(simulator.files(101), 'home/oscar-hub/.ssh/authorized_keys'), 'utf8');
    expect(keys).toContain(ed25519('oscar'));
    expect(readFileSync(join(simulator.files(101), 'etc/motd'), 'utf8')).toBe('welcome\n');

    await letTimePass(world, 16, 2);
    await losePve2(world);
    await oscar.says(`recover 102 ${SAW}`);
    await nina.clicks('Approve');
    expect(await endOfRun(world)).toBe('done');
    expect(runningOn(world, 'pve1')).toEqual([101, 102]);
  },
);
