import { describe, expect, test } from 'vitest';
import { startSimulator } from '../../../adapters/simulator/index.ts';
import { dailyScenarios, free } from '../../contract/proxmox/daily.ts';
import { Player, problems, readRecordings } from '../../contract/proxmox/replay.ts';
import { words } from '../../contract/proxmox/scenarios.ts';

describe('the simulator answers as the recorded Proxmox VE did in daily work', () => {
  for (const { pve, name, world, entry, steps } of dailyScenarios) {
    test(`${pve}: ${name}`, async () => {
      const recordings = readRecordings(`daily/${pve}`);
      const simulator = await startSimulator({ pve, world, asRecorded: true, taskMs: 6, speed: 0 });
      const player = new Player(simulator, entry);
      const found: string[] = [];
      try {
        for (const step of steps) {
          if (typeof step !== 'string') await step(simulator, player);
          else
            for (const each of words(step)) {
              const recording = recordings.get(each);
              if (!recording) throw new Error(`there is no recording ${each}`);
              const answer = await player.play(recording);
              found.push(...problems(recording, answer, { free: free[each] }).map((problem) => `${each}: ${problem}`));
            }
        }
      } finally {
        await player.close();
        await simulator.close();
      }
      expect(found).toEqual([]);
    });
  }
});
