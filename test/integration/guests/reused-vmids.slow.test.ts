import { expect, test } from 'vitest';
import { BACKUP_FAILED } from '../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('the failed backup of a destroyed guest is neither named after the next one with its number, nor resolved by it', async () => {
  const world = await openTestWorld({ watch: true, automations: [], simulator: { speed: 0 } });

  async function happens(type: string, log: readonly string[], error?: string) {
    await new Promise<void>((ended) => {
      world.simulator.tasks.start(
        { node: 'ovh4', type, id: '120' },
        async (run) => {
          for (const line of log) run.log(line);
          if (error) throw new Error(error);
        },
        ended,
      );
    });
    for (let round = 0; round < 3; round++) {
      world.tasks.passes(70_000);
      world.clock.passes(70_000);
      await world.polls();
    }
  }

  await world.polls();
  await happens('vzstart', []);
  await happens('vzdump', [], 'missing program');
  expect(await world.alice.reads(BACKUP_FAILED, 'backup run vmid:120')).not.toContain('run the job');
  world.guest(120)!.config['hostname'] = 'successor';
  await happens('vzdestroy', []);
  await happens('vzdump', ['INFO: Starting Backup of VM 120 (lxc)', 'INFO: Finished Backup of VM 120 (00:00:01)']);
  await world.alice.reads('No longer seen: failed backup of 120');
  expect(world.alice.sees().join()).not.toMatch(/backed up again/i);

  await world.alice.says('task list failed:yes');
  expect(await world.alice.reads('1 task FAILED', 'Backup: 120')).not.toContain('successor');
  await world.alice.says('task list 120');
  // One row names it, on the card and again under Details.
  expect((await world.alice.reads('1 of 4 tasks FAILED')).match(/successor/g)).toHaveLength(2);
});
